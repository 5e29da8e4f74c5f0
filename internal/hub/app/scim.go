package app

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
)

// OpenSCIM sets the field SCIM. New calls it, and a command calls it after Open to manage tokens.
func (h *Hub) OpenSCIM(context.Context) error {
	signIn := h.SSO
	if signIn == nil {
		providers, err := sso.ParseProviders(h.Config.Accounts.Providers)
		if err != nil {
			return err
		}

		signIn = sso.New(sso.Config{Providers: providers, Store: h.Store})
	}

	h.SCIM = scim.New(scim.Config{
		Store:     h.Store,
		Auth:      h.Auth,
		SSO:       signIn,
		Ownership: h.Ownership,
		BaseURL:   h.Config.BaseURL,
		Now:       Now,
		Log:       h.Log,
		Remind: func(ctx context.Context, r core.Reminder) error {
			return h.Scans.Alerts.Remind(ctx, alerts.Provisioning, r)
		},
	})
	signIn.Directory = h.SCIM
	h.Auth.Accounts.AddExport("provisioning", h.SCIM.Export)

	return nil
}
