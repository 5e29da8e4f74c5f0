package account

import (
	"cmp"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *OrganizationPages) memberRoutes(mux view.Router) {
	s.Console(mux, view.Console{
		Path:       "/orgs/{org}/members",
		FormsAbove: true,
		Show:       s.inOrganization(s.members),
		Actions: map[string]view.ConsoleAction{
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
		},
	})
	s.Console(mux, view.Console{
		Path:       "/orgs/{org}/teams",
		FormsAbove: true,
		Show:       s.inOrganization(teams),
		Actions: map[string]view.ConsoleAction{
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
		},
	})
}

type membersView struct {
	Members view.Rows[core.Member]
	SignIns map[string]view.SignIn // Only owners get SignIns, Invited, and Outside.
	Invited view.Rows[ownership.Offer]
	Outside view.Rows[core.OutsideShare]
}

var memberListing = view.Listing[core.Member]{
	Noun:   "member",
	Search: "Name",
	Text:   func(m core.Member) string { return m.Name },
	Filters: []view.Filter[core.Member]{
		view.FilterBy("role", "Role", "Any role", func(m core.Member) string { return string(m.Role) }, view.Words(core.MemberRoles)...),
	},
}

var outsideListing = view.Listing[core.OutsideShare]{
	Name:   "outside",
	Noun:   "share",
	Search: "Person or server",
	Text:   func(h core.OutsideShare) string { return h.Holder + " " + shownTarget(h.Target) },
	Filters: []view.Filter[core.OutsideShare]{
		view.FilterBy("role", "Role", "Any role", func(h core.OutsideShare) string { return string(h.Role) }, view.Words(core.MemberRoles)...),
	},
}

func (s *OrganizationPages) members(c *view.ConsoleRequest, o *organizationView) (templ.Component, error) {
	c.Titled("Members", "")

	v := &membersView{Members: memberListing.Of(c.AccountView, o.Members)}
	if !o.Manages {
		return membersPage(c, o, v), nil
	}

	var ids []string
	for _, m := range v.Members.Items {
		ids = append(ids, m.AccountID)
	}

	last, err := s.Ownership.LastSignIns(c.Ctx, c.Actor, o.Organization, ids)
	if err != nil {
		return nil, err
	}

	if v.SignIns, err = s.SignIns(c.Ctx, ids, last); err != nil {
		return nil, err
	}

	for _, m := range v.Members.Items {
		account, err := s.Registry.AccountNamed(c.Ctx, m.Name)
		if err != nil {
			return nil, err
		}

		signIn := v.SignIns[m.AccountID]
		signIn.Disabled = account.Disabled
		v.SignIns[m.AccountID] = signIn
	}

	outside, err := s.Ownership.OutsideShares(c.Ctx, c.Actor, o.Organization)
	if err != nil {
		return nil, err
	}

	_, sent, err := s.Ownership.Offers(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	sent = slices.DeleteFunc(sent, func(offer ownership.Offer) bool {
		return offer.FromID != o.ID || offer.Kind != ownership.OfferMembership
	})
	v.Invited = offerList(c, "sent", sent)
	v.Outside = outsideListing.Of(c.AccountView, outside)

	return membersPage(c, o, v), nil
}

// teams shows all teams, or with ?team= the members of one.
func teams(c *view.ConsoleRequest, o *organizationView) (templ.Component, error) {
	c.Titled("Teams", "")

	name := c.URL.Query().Get("team")
	if name == "" {
		return teamsPage(c, o, view.Listing[ownership.Team]{
			Noun:   "team",
			First:  "Create one to share servers or approve them for some members.",
			Search: "Team or member",
			Text:   func(t ownership.Team) string { return t.Name + " " + strings.Join(t.Members, " ") },
			Filters: []view.Filter[ownership.Team]{
				view.FilterIf("members", "Members", func(t ownership.Team) bool { return len(t.Members) > 0 }, [3]string{"All teams", "With members", "Empty"}),
			},
		}.Of(c.AccountView, o.Teams)), nil
	}

	i := slices.IndexFunc(o.Teams, func(t ownership.Team) bool { return t.Name == name })
	if i < 0 {
		return nil, core.Errorf(core.NotFound, "%s has no team %.60q", o.Name, name).WithHint("it may have been deleted")
	}

	members := view.Listing[string]{Noun: "member", Search: "Name", Text: func(name string) string { return name }}

	return teamPage(c, o, o.Teams[i], members.Of(c.AccountView, o.Teams[i].Members)), nil
}

// maxChoices is the largest organization whose members fit into a menu.
const maxChoices = 100

// outside returns the members who are not in a team.
func (o *organizationView) outside(t ownership.Team) (names []string) {
	for _, m := range o.Members {
		if _, in := slices.BinarySearch(t.Members, m.Name); !in {
			names = append(names, m.Name)
		}
	}

	return names
}

func giverOf(h core.OutsideShare) string { return cmp.Or(h.GivenBy, "an unknown user") }
