package app

import (
	"cmp"
	"context"

	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/governance/leavers"
)

func (h *Hub) openLeavers(context.Context) error {
	h.Leavers = &leavers.Service{
		Store:      h.Store,
		Registry:   h.Registry,
		Ownership:  h.Ownership,
		Notary:     h.Notary,
		SCIM:       h.SCIM,
		Federation: h.Federation,
		Alerts:     h.Scans.Alerts,
		Hosting:    h.Hosting,
		Now:        Now,
	}

	for _, address := range h.Config.Audit.Streams {
		to, err := auditlog.ParseReceiver(address)
		if err != nil {
			return err
		}

		h.Leavers.Streams = append(h.Leavers.Streams, cmp.Or(to.Host, "a directory"))
	}

	h.Leavers.AddJobs(h.Jobs)

	return nil
}
