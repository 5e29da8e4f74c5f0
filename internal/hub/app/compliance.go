package app

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/governance/compliance"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/governance/rules"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/blobstore"
)

// openAudit starts the streams and the retention of the audit log.
func (h *Hub) openAudit(context.Context) error {
	c := h.Config

	for _, address := range c.Audit.Streams {
		to, err := auditlog.ParseReceiver(address)
		if err != nil {
			return err
		}

		stream := &auditlog.Stream{
			Product:       auditlog.Product{URL: c.BaseURL, Version: c.Version},
			To:            to,
			Authorization: c.Audit.Authorization,
			HTTP:          OperatorClient(c, auditlog.SendTime),
			OpenFolder: func(ctx context.Context, address string) (auditlog.Folder, error) {
				return blobstore.OpenFolder(ctx, address, true)
			},
		}
		stream.Withheld = func(ctx context.Context, e core.Event) error { return h.announceWithheld(ctx, stream, e) }
		stream.AddJobs(h.Jobs)
		h.streams = append(h.streams, stream)
	}

	if c.Audit.Days > 0 {
		(&auditlog.Retention{Store: h.Store, Days: c.Audit.Days, Now: Now}).AddJobs(h.Jobs)
	}

	return nil
}

func (h *Hub) openCompliance(context.Context) error {
	h.Inventory = &inventory.Service{
		Store:      h.Store,
		Registry:   h.Registry,
		Notary:     h.Notary,
		Advisories: h.Advisories,
		Approved:   h.Approved,
		Now:        Now,
		Exposed:    h.announceExposure,
	}
	h.Inventory.AddJobs(h.Jobs)

	h.Rules = &rules.Service{Store: h.Store, Registry: h.Registry, Notary: h.Notary, Approved: h.Approved, Inventory: h.Inventory}

	h.Compliance = compliance.New(compliance.Config{
		Store:     h.Store,
		Registry:  h.Registry,
		Ownership: h.Ownership,
		Auth:      h.Auth,
		Notary:    h.Notary,
		Inventory: h.Inventory,
		Hosting:   h.Hosting,
		Status:    h.Status,
		BaseURL:   h.Config.BaseURL,
		Now:       Now,
	})
	h.Compliance.AddJobs(h.Jobs)

	return nil
}
