package account

import (
	"context"
	"strconv"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *OrganizationPages) serviceAccountRoutes(mux view.Router) {
	s.Console(mux, view.Console{
		Path: "/orgs/{org}/credentials",
		Show: s.inOrganization(s.credentials),
		Actions: map[string]view.ConsoleAction{
			"rules": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
				days, err := c.Days("max-key-days")
				if err != nil {
					return err
				}

				return s.Ownership.SetRules(c.Ctx, c.Actor, c.PathValue("org"), auth.Rules{MaxKeyDays: days, RequireFactor: c.Field("second-factor") != ""})
			}},
			"create": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
				_, err := s.Ownership.CreateServiceAccount(c.Ctx, c.Actor, c.PathValue("org"), c.Field("name"), core.MemberRole(c.Field("role")))
				return err
			}},
			"delete": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
				return s.Ownership.DeleteServiceAccount(c.Ctx, c.Actor, c.PathValue("org"), c.Field("member"))
			}},
			"create-key": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
				days, err := c.Days("days")
				if err == nil {
					_, c.Secret, err = s.Ownership.CreateServiceKey(c.Ctx, c.Actor, c.PathValue("org"), c.Field("member"), c.Field("key-name"), days)
				}

				return err
			}},
			"revoke-key": {Run: func(c *view.ConsoleRequest) error {
				return s.Ownership.RevokeServiceKey(c.Ctx, c.Actor, c.PathValue("org"), c.Field("member"), c.Field("id"))
			}},
		},
	})
}

type serviceKey struct {
	*core.Token
	Holder string
}

type credentialsView struct {
	Rules    auth.Rules
	Names    []string // Names has all service accounts.
	Accounts view.Rows[ownership.ServiceAccount]
	Keys     view.Rows[serviceKey]
	Without  view.Rows[core.Member]
}

func (v *credentialsView) maxKeyDays() string {
	if v.Rules.MaxKeyDays == 0 {
		return ""
	}

	return strconv.Itoa(v.Rules.MaxKeyDays)
}

func (s *OrganizationPages) credentials(c *view.ConsoleRequest, o *organizationView) (templ.Component, error) {
	c.Titled("Credentials", "")

	accounts, err := s.Ownership.ServiceAccounts(c.Ctx, c.Actor, o.Organization)
	if err != nil {
		return nil, err
	}

	without, err := s.Ownership.WithoutFactor(c.Ctx, c.Actor, o.Organization)
	if err != nil {
		return nil, err
	}

	v := new(credentialsView)
	if v.Rules, err = s.Ownership.Rules(c.Ctx, c.Actor, o.Organization); err != nil {
		return nil, err
	}

	var keys []serviceKey

	for _, a := range accounts {
		v.Names = append(v.Names, a.Name)

		for _, key := range a.Keys {
			key.ExpiresAt = ownership.EndOf(key, v.Rules) // The key only has access to this organization, so its rule ends the key.
			keys = append(keys, serviceKey{key, a.Name})
		}
	}

	v.Accounts = view.Listing[ownership.ServiceAccount]{
		Noun: "service account", First: "Create one for a pipeline, and then a key for it.",
		Search: "Name", Text: func(a ownership.ServiceAccount) string { return a.Name },
	}.Of(c.AccountView, accounts)
	v.Keys = view.Listing[serviceKey]{
		Name: "keys", Noun: "key", Search: "Key or account", Text: func(k serviceKey) string { return k.Name + " " + k.Holder },
	}.Of(c.AccountView, keys)
	v.Without = view.Listing[core.Member]{
		Name:   "without",
		Noun:   "person",
		Plural: "people",
		Search: "Name",
		Text:   memberListing.Text,
	}.Of(c.AccountView, without)

	return credentialsPage(c, v), nil
}

// missingFactor names the namespaces that are closed to a person until they use a second factor.
func (s *OrganizationPages) missingFactor(ctx context.Context, who Subject) (items []Item, _ error) {
	barriers, err := s.Auth.Policy.Barriers(ctx, who.Actor)
	if err != nil {
		return nil, err
	}

	for _, b := range barriers {
		items = append(items, Item{
			Kind:   "account",
			Text:   registry.ShownTarget(b.Namespace) + " requires a second factor",
			Detail: "You have no access to it until you sign in with one.",
			Action: "Add",
			Path:   "/account/security",
			Urgent: true,
		})
	}

	return items, nil
}
