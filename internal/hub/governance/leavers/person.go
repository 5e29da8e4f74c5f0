package leavers

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// history is what memberships and accounts no longer show about a person.
type history struct {
	Name   string           `json:"name"`
	Places map[string]place `json:"places"` // Places has the key of an authority.
}

// place is the past of a person in an organization, or on the hub. Owners and administrators manage theirs.
type place struct {
	LeftAt       time.Time `json:"leftAt,omitzero"`
	Manages      bool      `json:"manages,omitempty"`
	ManagedUntil time.Time `json:"managedUntil,omitzero"`
}

// historyTable has the ID of an account as key. A row has no owner, because keys outlast the account that created them.
func historyTable(s *Service) core.Table[history] {
	return core.Table[history]{Store: s.Store, Kind: "history of a person"}
}

type person struct {
	*core.Account // For a deleted account, it has only the ID and the name, and is disabled.

	deleted       bool
	memberships   []core.Member
	places        map[string]place
	organizations []string // organizations has the IDs of all in which the person may have left something.
}

// findPerson returns nil for an unknown name or ID.
func (s *Service) findPerson(ctx context.Context, ref string) (*person, error) {
	ref, err := s.Registry.CurrentName(ctx, registry.PlainName(ref))
	if err != nil {
		return nil, err
	}

	p := &person{}

	p.Account, err = s.Store.Account(ctx, ref)
	if core.KindOf(err) == core.NotFound {
		p.Account = &core.Account{ID: ref, Disabled: true}
		p.deleted = true
	} else if err != nil {
		return nil, err
	}

	past, err := historyTable(s).GetOrNew(ctx, p.ID)
	if err != nil {
		return nil, err
	}

	if p.deleted && past.Revision == 0 {
		return nil, nil
	}

	if p.deleted {
		p.Name = past.Value.Name
	}

	p.places = past.Value.Places

	p.memberships, err = s.Store.MembershipsOf(ctx, p.ID)
	if err != nil {
		return nil, err
	}

	return p, s.findOrganizations(ctx, p)
}

func (s *Service) findOrganizations(ctx context.Context, p *person) error {
	ids := slices.Collect(maps.Keys(p.places))

	for _, m := range p.memberships {
		ids = append(ids, m.OrganizationID())
	}

	// Administrators can create keys in organizations of which they are no members.
	created, err := s.subjectsOf(ctx, p, actionServiceKey)
	if err != nil {
		return err
	}

	ids = slices.DeleteFunc(append(ids, created...), func(id string) bool { return id == notary.Operator().Key })
	p.organizations = slices.Compact(slices.Sorted(slices.Values(ids)))

	return nil
}

const actionServiceKey = "token.service_key_created"

// subjectsOf returns the subjects of a person's events with an action.
func (s *Service) subjectsOf(ctx context.Context, p *person, action string) (ids []string, _ error) {
	q := core.EventQuery{OfAccount: p.ID, Text: action, Limit: registry.MaxEvents}

	for {
		events, err := s.Store.SearchEvents(ctx, q)
		if err != nil {
			return nil, err
		}

		for _, ev := range events {
			if ev.Action == action && !slices.Contains(ids, ev.Subject) {
				ids = append(ids, ev.Subject)
			}
		}

		if len(events) < q.Limit {
			return ids, nil
		}

		q.Before = events[len(events)-1].Seq
	}
}

// roleIn returns the role in an organization, or "".
func (p *person) roleIn(a notary.Authority) core.MemberRole {
	for _, m := range p.memberships {
		if m.GroupID == a.Key {
			return m.Role
		}
	}

	return ""
}

func (p *person) manages(a notary.Authority) bool {
	if a.Namespace == "" {
		return p.Role == core.RoleAdmin
	}

	return p.roleIn(a) == core.Owner
}

// managedAfter reports whether the person could see the secrets of a place after a time.
func (p *person) managedAfter(a notary.Authority, t time.Time) bool {
	until := p.places[a.Key].ManagedUntil
	return !until.Before(t) || (p.manages(a) && (!p.Disabled || until.IsZero()))
}

func (p *person) hasLeft(a notary.Authority) bool {
	return p.Disabled || (a.Namespace != "" && p.roleIn(a) == "" && !p.places[a.Key].LeftAt.IsZero())
}

// pageIn returns the path of the person's page.
func (p *person) pageIn(a notary.Authority) string {
	switch {
	case a.Namespace != "" && p.deleted:
		return "/orgs/" + a.Namespace + "/members/" + p.ID
	case a.Namespace != "":
		return "/orgs/" + a.Namespace + "/members/" + p.Name
	case p.deleted:
		return "/admin"
	}

	return "/admin/people/" + p.Name
}
