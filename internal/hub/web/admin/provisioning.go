package admin

import (
	"time"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *Pages) provisioningRoutes(mux view.Router) {
	s.Console(mux, view.Console{Path: "/admin/provisioning", Show: s.provisioning, Actions: map[string]view.ConsoleAction{
		"create": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			if err := registry.MustAdminister(c.Actor); err != nil {
				return err
			}

			days, err := c.Days("days")
			if err == nil {
				c.Secret, err = s.SCIM.CreateToken(c.Ctx, c.Actor, c.Field("provider"), time.Duration(days)*24*time.Hour)
			}

			return err
		}},
		"revoke": {Run: func(c *view.ConsoleRequest) error { return s.SCIM.RevokeToken(c.Ctx, c.Actor, c.Field("id")) }},
	}})
}

func (s *Pages) provisioning(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Provisioning", "")

	tokens, err := s.SCIM.Tokens(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	var providers, counts []string

	for _, p := range s.SCIM.SSO.Providers {
		users, groups, err := s.SCIM.Count(c.Ctx, c.Actor, p.ID)
		if err != nil {
			return nil, err
		}

		providers = append(providers, p.ID)
		counts = append(counts, p.ID+" has provisioned "+core.Plural(users, "user")+" and "+core.Plural(groups, "group")+".")
	}

	unprovisioned, err := s.SCIM.Unprovisioned(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	missed := view.Listing[*core.Account]{
		Name:   "unprovisioned",
		Noun:   "account",
		Search: "Name or address",
		Text:   func(a *core.Account) string { return a.Name + " " + a.Email },
	}.Of(c.AccountView, unprovisioned)

	return provisioningPage(c, providers, counts, s.BaseURL+scim.Prefix, view.Listing[*core.Row[scim.Token]]{
		Noun:   "token",
		First:  "Create one, and give it to your identity provider.",
		Search: "Provider or ID",
		Text:   func(t *core.Row[scim.Token]) string { return t.Value.Provider + " " + t.Value.ID },
	}.Of(c.AccountView, tokens), missed), nil
}
