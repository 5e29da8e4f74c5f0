package account

import (
	"slices"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/ownership"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *Pages) organizationRoutes(mux view.Router) {
	s.Console(mux, view.Console{Path: ownership.OffersPath, Show: s.organizations, Actions: map[string]view.ConsoleAction{
		"create": {Run: func(c *view.ConsoleRequest) error {
			org, err := s.Ownership.CreateOrganization(c.Ctx, c.Actor, c.Field("name"))
			if err == nil {
				c.Next = "/orgs/" + org.Name
			}

			return err
		}},
		"accept":  {Run: func(c *view.ConsoleRequest) error { return s.Ownership.Answer(c.Ctx, c.Actor, c.Field("id"), true) }},
		"decline": {Run: func(c *view.ConsoleRequest) error { return s.Ownership.Answer(c.Ctx, c.Actor, c.Field("id"), false) }},
	}})

	s.Console(mux, view.Console{Path: "/orgs/{org}", Show: s.inOrganization(peoplePage), Actions: s.peopleActions()})

	s.Console(mux, view.Console{Path: "/orgs/{org}/settings", Show: s.inOrganization(organizationSettingsPage), Actions: map[string]view.ConsoleAction{
		"url": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			_, err := s.Ownership.SetRegistryURL(c.Ctx, c.Actor, c.PathValue("org"), c.Field("listing") != "", c.Field("renew") != "")
			return err
		}},
		"rename": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			name, _ := core.ParseAccountName(c.Field("name"), true) // RenameAccount reports the error.
			c.Next = "/orgs/" + name + "/settings?saved"

			return s.Ownership.RenameAccount(c.Ctx, c.Actor, c.PathValue("org"), c.Field("name"))
		}},
		"delete": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			c.Next = ownership.OffersPath + "?saved"
			return s.deleteAccount(c, c.PathValue("org"))
		}},
	}})

	s.Console(mux, view.Console{Path: "/account/rename", Show: simply("Change your username", renamePage), Actions: map[string]view.ConsoleAction{
		"save": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.RenameAccount(c.Ctx, c.Actor, c.Actor.Name, c.Field("name"))
		}},
	}})

	s.Console(mux, view.Console{Path: "/account/delete", Show: simply("Delete your account", deletePage), Actions: map[string]view.ConsoleAction{
		"now": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			c.Next = "/"
			return s.deleteAccount(c, c.Actor.Name)
		}},
	}})
}

func (s *Pages) peopleActions() map[string]view.ConsoleAction {
	return map[string]view.ConsoleAction{
		"invite": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			_, err := s.Ownership.Invite(c.Ctx, c.Actor, c.PathValue("org"), c.Field("who"), core.MemberRole(c.Field("role")))
			return err
		}},
		"role": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.SetRole(c.Ctx, c.Actor, c.PathValue("org"), c.Field("member"), core.MemberRole(c.Field("role")))
		}},
		"remove": {Run: func(c *view.ConsoleRequest) error {
			if c.Field("member") == c.Actor.Name {
				c.Next = ownership.OffersPath + "?saved"
			}

			return s.Ownership.RemoveMember(c.Ctx, c.Actor, c.PathValue("org"), c.Field("member"))
		}},
		"create-team": {Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.CreateTeam(c.Ctx, c.Actor, c.PathValue("org"), c.Field("new-team"))
		}},
		"delete-team": {Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.DeleteTeam(c.Ctx, c.Actor, c.PathValue("org"), c.Field("team"))
		}},
		"join-team": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.SetTeamMember(c.Ctx, c.Actor, c.PathValue("org"), c.Field("team"), c.Field("member"), true)
		}},
		"leave-team": {Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.SetTeamMember(c.Ctx, c.Actor, c.PathValue("org"), c.Field("team"), c.Field("member"), false)
		}},
	}
}

// simply shows a console that needs no data.
func simply(title string, page func(*view.ConsoleRequest) templ.Component) func(*view.ConsoleRequest) (templ.Component, error) {
	return func(c *view.ConsoleRequest) (templ.Component, error) {
		c.Titled(title, "")
		return page(c), nil
	}
}

func (s *Pages) deleteAccount(c *view.ConsoleRequest, name string) error {
	name, err := s.Registry.CurrentName(c.Ctx, name)
	if err != nil {
		return err
	}

	if err := s.Registry.Authorize(c.Ctx, c.Actor, core.MayManage, name); err != nil {
		return err
	}

	if err := c.TypedAgain(name); err != nil {
		return err
	}

	return s.Ownership.DeleteAccount(c.Ctx, c.Actor, name)
}

func (s *Pages) organizations(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Organizations", "organizations")

	memberships, err := s.Ownership.Memberships(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	received, sent, err := s.Ownership.Offers(c.Ctx, c.Actor)

	return organizationsPage(c, slices.DeleteFunc(memberships, func(m core.Member) bool { return m.Team() != "" }), received, sent), err
}

// organizationView is an organization for one of its members.
type organizationView struct {
	*ownership.Organization
	Manages bool
	Invited []ownership.Offer
	Outside []core.OutsideShare
	URL     string
	Listing bool
	Tabs    []view.Choice
}

// outside returns the members who are not in a team.
func (o *organizationView) outside(t ownership.Team) (names []string) {
	for _, m := range o.Members {
		if _, in := slices.BinarySearch(t.Members, m.Name); !in {
			names = append(names, m.Name)
		}
	}

	return names
}

func (s *Pages) inOrganization(page func(*view.ConsoleRequest, *organizationView) templ.Component) func(*view.ConsoleRequest) (templ.Component, error) {
	return func(c *view.ConsoleRequest) (templ.Component, error) {
		org, err := s.Ownership.Organization(c.Ctx, c.Actor, core.MayRead, c.PathValue("org"))
		if err != nil {
			return nil, err
		}

		c.Titled(org.Name, "")

		o := &organizationView{Organization: org, Manages: c.May(core.MayManage, org.Name), Tabs: []view.Choice{
			{Label: "People", URL: "/orgs/" + org.Name}, {Label: "Settings", URL: "/orgs/" + org.Name + "/settings"},
			{Label: "Machines", URL: "/orgs/" + org.Name + "/configuration"}, {Label: "Exceptions", URL: "/orgs/" + org.Name + "/exceptions"},
			{Label: "Policy", URL: "/orgs/" + org.Name + "/policy"}, {Label: "Status", URL: "/orgs/" + org.Name + "/status"},
		}}
		if c.May(core.MayAudit, org.Name) {
			o.Tabs = append(o.Tabs, view.Choice{Label: "Audit log", URL: auditPath(org.Name)})
		}

		u, err := s.Ownership.RegistryURL(c.Ctx, c.Actor, org.Name)
		if err != nil {
			return nil, err
		}

		o.Listing = u.Listing

		if u.Secret != "" {
			o.URL = s.Ownership.URLOf(u)
		}

		if o.Manages {
			if o.Outside, err = s.Ownership.OutsideShares(c.Ctx, c.Actor, org); err != nil {
				return nil, err
			}
		}

		_, sent, err := s.Ownership.Offers(c.Ctx, c.Actor)
		o.Invited = slices.DeleteFunc(sent, func(offer ownership.Offer) bool {
			return offer.FromID != org.ID || offer.Kind != ownership.OfferMembership
		})

		return page(c, o), err
	}
}

// offerWords describes an offer.
func offerWords(o ownership.Offer) string {
	switch o.Kind {
	case ownership.OfferMembership:
		return "Join " + o.What + " as " + string(o.Role)
	case ownership.OfferServer:
		return "Transfer " + core.Name(o.What).String() + " to " + o.NewName.String()
	}

	return "Transfer the namespace " + view.ShownScope(o.What)
}

// shownTarget returns a namespace or the name of a server as people write it.
func shownTarget(target string) string {
	if strings.Contains(target, "/") {
		return core.Name(target).String()
	}

	return view.ShownScope(target)
}
