package app

import (
	"context"

	"github.com/mcphub/mcphub/internal/hub/security/approved"
)

// openApproved starts the lists of approved servers, which the notary sends with policies and configurations.
func (h *Hub) openApproved(context.Context) error {
	h.Approved = &approved.Service{
		Store: h.Store, Registry: h.Registry, Ownership: h.Ownership, Notary: h.Notary, Notifier: h.Auth, Inbox: h.Scans.Alerts.Keep,
		BaseURL: h.Scans.Alerts.BaseURL, Now: Now,
	}
	h.Approved.AddJobs(h.Jobs)
	h.Auth.AddExport("serverRequests", h.Approved.PersonalData)
	h.Notary.Approver = h.Approved.For

	return nil
}
