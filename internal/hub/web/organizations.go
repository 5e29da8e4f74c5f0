package web

import (
	"slices"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

func (s *site) organizationRoutes(mux router) {
	r := s.Registry

	s.console(mux, console{path: registry.OffersPath, show: s.organizations, actions: map[string]consoleAction{
		"create": {run: func(c *consoleRequest) error {
			org, err := r.CreateOrganization(c.ctx, c.actor, c.field("name"))
			if err == nil {
				c.next = "/orgs/" + org.Name
			}

			return err
		}},
		"accept":  {run: func(c *consoleRequest) error { return r.Answer(c.ctx, c.actor, c.field("id"), true) }},
		"decline": {run: func(c *consoleRequest) error { return r.Answer(c.ctx, c.actor, c.field("id"), false) }},
	}})

	s.console(mux, console{path: "/orgs/{org}", show: s.inOrganization(peoplePage), actions: s.peopleActions()})

	s.console(mux, console{path: "/orgs/{org}/settings", show: s.inOrganization(organizationSettingsPage), actions: map[string]consoleAction{
		"url": {confirm: true, run: func(c *consoleRequest) error {
			_, err := r.SetRegistryURL(c.ctx, c.actor, c.PathValue("org"), c.field("listing") != "", c.field("renew") != "")
			return err
		}},
		"rename": {confirm: true, run: func(c *consoleRequest) error {
			name, _ := core.ParseAccountName(c.field("name"), true) // RenameAccount reports the error
			c.next = "/orgs/" + name + "/settings?saved"

			return r.RenameAccount(c.ctx, c.actor, c.PathValue("org"), c.field("name"))
		}},
		"delete": {confirm: true, run: func(c *consoleRequest) error {
			c.next = registry.OffersPath + "?saved"
			return s.deleteAccount(c, c.PathValue("org"))
		}},
	}})

	s.console(mux, console{path: "/account/rename", show: simply("Change your username", renamePage), actions: map[string]consoleAction{
		"save": {confirm: true, run: func(c *consoleRequest) error { return r.RenameAccount(c.ctx, c.actor, c.actor.Name, c.field("name")) }},
	}})

	s.console(mux, console{path: "/account/delete", show: simply("Delete your account", deletePage), actions: map[string]consoleAction{
		"now": {confirm: true, run: func(c *consoleRequest) error {
			c.next = "/"
			return s.deleteAccount(c, c.actor.Name)
		}},
	}})
}

func (s *site) peopleActions() map[string]consoleAction {
	r := s.Registry

	return map[string]consoleAction{
		"invite": {confirm: true, run: func(c *consoleRequest) error {
			_, err := r.Invite(c.ctx, c.actor, c.PathValue("org"), c.field("who"), core.MemberRole(c.field("role")))
			return err
		}},
		"role": {confirm: true, run: func(c *consoleRequest) error {
			return r.SetRole(c.ctx, c.actor, c.PathValue("org"), c.field("member"), core.MemberRole(c.field("role")))
		}},
		"remove": {run: func(c *consoleRequest) error {
			if c.field("member") == c.actor.Name {
				c.next = registry.OffersPath + "?saved"
			}

			return r.RemoveMember(c.ctx, c.actor, c.PathValue("org"), c.field("member"))
		}},
		"create-team": {run: func(c *consoleRequest) error {
			return r.CreateTeam(c.ctx, c.actor, c.PathValue("org"), c.field("new-team"))
		}},
		"delete-team": {run: func(c *consoleRequest) error {
			return r.DeleteTeam(c.ctx, c.actor, c.PathValue("org"), c.field("team"))
		}},
		"join-team": {confirm: true, run: func(c *consoleRequest) error {
			return r.SetTeamMember(c.ctx, c.actor, c.PathValue("org"), c.field("team"), c.field("member"), true)
		}},
		"leave-team": {run: func(c *consoleRequest) error {
			return r.SetTeamMember(c.ctx, c.actor, c.PathValue("org"), c.field("team"), c.field("member"), false)
		}},
	}
}

// simply shows a console that needs no data.
func simply(title string, page func(*consoleRequest) templ.Component) func(*consoleRequest) (templ.Component, error) {
	return func(c *consoleRequest) (templ.Component, error) {
		c.titled(title, "")
		return page(c), nil
	}
}

func (s *site) deleteAccount(c *consoleRequest, name string) error {
	name, err := s.Registry.CurrentName(c.ctx, name)
	if err != nil {
		return err
	}

	if err := s.Registry.Authorize(c.ctx, c.actor, core.MayManage, name); err != nil {
		return err
	}

	if err := c.typedAgain(name); err != nil {
		return err
	}

	return s.Registry.DeleteAccount(c.ctx, c.actor, name)
}

func (s *site) organizations(c *consoleRequest) (templ.Component, error) {
	c.titled("Organizations", "organizations")

	memberships, err := s.Registry.Memberships(c.ctx, c.actor)
	if err != nil {
		return nil, err
	}

	received, sent, err := s.Registry.Offers(c.ctx, c.actor)

	return organizationsPage(c, slices.DeleteFunc(memberships, func(m core.Member) bool { return m.Team() != "" }), received, sent), err
}

// organizationView is an organization for one of its members.
type organizationView struct {
	*registry.Organization
	Manages bool
	Invited []registry.Offer
	Outside []core.OutsideShare
	URL     string
	Listing bool
	Tabs    []choice
}

// outside returns the members who are not in a team.
func (o *organizationView) outside(t registry.Team) (names []string) {
	for _, m := range o.Members {
		if _, in := slices.BinarySearch(t.Members, m.Name); !in {
			names = append(names, m.Name)
		}
	}

	return names
}

func (s *site) inOrganization(page func(*consoleRequest, *organizationView) templ.Component) func(*consoleRequest) (templ.Component, error) {
	return func(c *consoleRequest) (templ.Component, error) {
		org, err := s.Registry.Organization(c.ctx, c.actor, core.MayRead, c.PathValue("org"))
		if err != nil {
			return nil, err
		}

		c.titled(org.Name, "")

		o := &organizationView{Organization: org, Manages: c.may(core.MayManage, org.Name), Tabs: []choice{
			{Label: "People", URL: "/orgs/" + org.Name}, {Label: "Settings", URL: "/orgs/" + org.Name + "/settings"},
			{Label: "Policy", URL: "/orgs/" + org.Name + "/policy"},
		}}
		if c.may(core.MayAudit, org.Name) {
			o.Tabs = append(o.Tabs, choice{Label: "Audit log", URL: auditPath(org.Name)})
		}

		u, err := s.Registry.RegistryURL(c.ctx, c.actor, org.Name)
		if err != nil {
			return nil, err
		}

		if o.Listing = u.Listing; u.Secret != "" {
			o.URL = s.Registry.URLOf(u)
		}

		if o.Manages {
			if o.Outside, err = s.Registry.OutsideShares(c.ctx, c.actor, org); err != nil {
				return nil, err
			}
		}

		_, sent, err := s.Registry.Offers(c.ctx, c.actor)
		o.Invited = slices.DeleteFunc(sent, func(offer registry.Offer) bool {
			return offer.FromID != org.ID || offer.Kind != registry.OfferMembership
		})

		return page(c, o), err
	}
}

// offerWords describes an offer.
func offerWords(o registry.Offer) string {
	switch o.Kind {
	case registry.OfferMembership:
		return "Join " + o.What + " as " + string(o.Role)
	case registry.OfferServer:
		return "Transfer " + core.Name(o.What).String() + " to " + o.NewName.String()
	}

	return "Transfer the namespace " + shownScope(o.What)
}

// shownTarget returns a namespace or the name of a server as people write it.
func shownTarget(target string) string {
	if strings.Contains(target, "/") {
		return core.Name(target).String()
	}

	return shownScope(target)
}
