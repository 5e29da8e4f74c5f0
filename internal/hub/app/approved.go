package app

import (
	"context"
	"errors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
)

// openApproved starts the lists of approved servers, which the notary sends with the rules.
func (h *Hub) openApproved(context.Context) error {
	h.Approved = &approved.Service{
		Store:     h.Store,
		Registry:  h.Registry,
		Ownership: h.Ownership,
		Notary:    h.Notary,
		Notifier:  h.Auth,
		Inbox:     h.Scans.Alerts.Keep,
		Rating:    h.Scans.Rating,
		BaseURL:   h.Scans.Alerts.BaseURL,
		Now:       Now,
	}
	h.Scans.Listed = func(ctx context.Context, v *core.Version, l findings.Listing) error {
		return errors.Join(h.Profiles.NoteListing(ctx, v, l), h.Changes.Scanned(ctx, v), h.Approved.Refresh(ctx, v.ServerID))
	}
	h.Approved.AddJobs(h.Jobs)
	h.Auth.Accounts.AddExport("serverRequests", h.Approved.PersonalData)
	h.Notary.Approver = h.Approved.For
	h.Scans.Exceptions.Notary = h.Notary

	return nil
}
