package ownership

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// teamTable has the name of each team by its ID.
func teamTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "team"}
}

// CreateTeam creates an empty team.
func (s *Service) CreateTeam(ctx context.Context, actor core.Actor, org, team string) error {
	o, err := s.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return err
	}

	return s.createTeam(ctx, actor, o.Account, team)
}

func (s *Service) createTeam(ctx context.Context, actor core.Actor, o *core.Account, team string) error {
	if name, err := core.ParseAccountName(team, true); err != nil || name != team {
		return core.Errorf(core.Invalid, "invalid team name %.60q: use 2 to %d characters from a-z, 0-9 and single hyphens", team, core.MaxScope)
	}

	teams, err := teamTable(s).List(ctx, o.ID)
	switch {
	case err != nil:
		return err
	case len(teams) >= maxTeams:
		return core.Errorf(core.Conflict, "%s has %d teams, which is the limit", o.Name, len(teams)).WithHint("delete one first")
	}

	return teamTable(s).Save(ctx, &core.Row[string]{
		Key:   core.TeamID(o.ID, team),
		Owner: o.ID,
		Value: team,
	}, s.event(actor, "team.created", o.ID, o.Name+"/"+team))
}

// team returns a team of an organization that the actor manages.
func (s *Service) team(ctx context.Context, actor core.Actor, org, team string) (*Organization, *core.Row[string], error) {
	o, err := s.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return nil, nil, err
	}

	row, err := teamTable(s).Get(ctx, core.TeamID(o.ID, team))
	if core.KindOf(err) == core.NotFound {
		return nil, nil, core.Errorf(core.NotFound, "%s has no team %.60q", o.Name, team)
	}

	return o, row, err
}

// DeleteTeam deletes a team, and ends its shares.
func (s *Service) DeleteTeam(ctx context.Context, actor core.Actor, org, team string) error {
	o, row, err := s.team(ctx, actor, org, team)
	if err != nil {
		return err
	}

	return s.Store.RemoveTeam(ctx, row.Key, s.event(actor, "team.deleted", o.ID, o.Name+"/"+team), teamTable(s).Deleting(row))
}

// SetTeamMember adds a member of the organization to a team, or removes them from it.
func (s *Service) SetTeamMember(ctx context.Context, actor core.Actor, org, team, member string, in bool) error {
	o, row, err := s.team(ctx, actor, org, team)
	if err != nil {
		return err
	}

	m, err := s.memberOf(ctx, o, member)
	if err != nil {
		return err
	}

	name := o.Name + "/" + team + ": " + m.Name
	if !in {
		return s.Store.RemoveMember(ctx, row.Key, m.AccountID, s.event(actor, "team.left", o.ID, name))
	}

	// Saving the team fails if it was deleted in the meantime.
	return s.Store.SetMember(ctx, core.Member{GroupID: row.Key, AccountID: m.AccountID}, s.event(actor, "team.joined", o.ID, name), teamTable(s).Saving(row))
}

// Affiliate makes the memberships that an identity provider gave an account equal to want. It leaves alone those that people
// made, and the last owner of an organization. It creates missing teams, but no organizations.
func (s *Service) Affiliate(ctx context.Context, accountID, source string, want []core.Affiliation) error {
	acc, err := s.Store.Account(ctx, accountID)
	if err != nil {
		return err
	}

	actor := core.System("provider " + source)

	groups, err := s.wantedGroups(ctx, actor, want)
	if err != nil {
		return err
	}

	if err := s.dropRemoved(ctx, acc, source, groups); err != nil {
		return err
	}

	have, err := s.Store.MembershipsOf(ctx, accountID)
	if err != nil {
		return err
	}

	for _, m := range have {
		if _, wanted := groups[m.GroupID]; wanted || m.Source != source {
			continue
		}

		err := s.Store.RemoveMember(ctx, m.GroupID, accountID, s.affiliationEvent(actor, acc, m, "removed"))
		if err == nil && m.Team() == "" {
			err = s.afterLeaving(ctx, actor, m)
		}

		if s.isFatal(ctx, err) {
			return err
		}
	}

	for id, m := range groups {
		if slices.ContainsFunc(have, func(h core.Member) bool { return h.GroupID == id && (h.Source != source || h.Role == m.Role) }) {
			continue
		}

		m.AccountID = accountID
		m.Source = source
		ev := s.affiliationEvent(actor, acc, m, "updated")

		if i := slices.IndexFunc(have, func(h core.Member) bool { return h.GroupID == id }); i >= 0 { // Without Before, the member is new.
			ev.Before = s.affiliationEvent(actor, acc, have[i], "removed").Before
		}

		if err := s.Store.SetMember(ctx, m, ev); s.isFatal(ctx, err) {
			return err
		}
	}

	return nil
}

// isFatal reports whether an error ends Affiliate. A conflict, such as removing the last owner of an organization, is only logged,
// so that this person can still sign in.
func (s *Service) isFatal(ctx context.Context, err error) bool {
	if core.KindOf(err) == core.Conflict {
		s.Log.WarnContext(ctx, "a group of the identity provider was not applied", "error", err)
		return false
	}

	return err != nil
}

func (s *Service) affiliationEvent(actor core.Actor, acc *core.Account, m core.Member, how string) core.Event {
	if m.Team() != "" {
		action := map[string]string{"updated": "team.joined", "removed": "team.left"}[how]
		return s.event(actor, action, m.OrganizationID(), m.Organization+"/"+m.Team()+": "+acc.Name)
	}

	ev := s.event(actor, "member."+how, m.OrganizationID(), m.Organization+": "+acc.Name)

	state := core.JSON(map[string]string{"role": string(m.Role)})
	if how == "removed" {
		ev.Before = state
	} else {
		ev.After = state
	}

	return ev
}

// wantedGroups returns a member for each organization and team by its ID. Of several roles, the strongest counts.
func (s *Service) wantedGroups(ctx context.Context, actor core.Actor, want []core.Affiliation) (map[string]core.Member, error) {
	groups := map[string]core.Member{}
	rank := func(r core.MemberRole) int {
		return slices.Index([]core.MemberRole{core.Reader, core.Auditor, core.Approver, core.Publisher, core.Maintainer, core.Owner}, r)
	}

	for _, a := range want {
		name, err := s.Registry.CurrentName(ctx, a.Organization)
		if err != nil {
			return nil, err
		}

		o, err := s.organizationAccount(ctx, name)
		if core.KindOf(err) == core.NotFound {
			s.Log.WarnContext(ctx, "a group of the identity provider maps to an organization that does not exist", "organization", a.Organization)
			continue
		}

		if err != nil {
			return nil, err
		}

		role := slices.MaxFunc([]core.MemberRole{core.Reader, groups[o.ID].Role, a.Role}, func(a, b core.MemberRole) int { return rank(a) - rank(b) })
		groups[o.ID] = core.Member{GroupID: o.ID, Role: role, Organization: o.Name}

		if a.Team == "" {
			continue
		}

		if err := s.ensureTeam(ctx, actor, o, a.Team); err != nil && core.KindOf(err) != core.Exists {
			return nil, err
		}

		id := core.TeamID(o.ID, a.Team)
		groups[id] = core.Member{GroupID: id, Organization: o.Name}
	}

	return groups, nil
}

func (s *Service) ensureTeam(ctx context.Context, actor core.Actor, org *core.Account, team string) error {
	if _, err := teamTable(s).Get(ctx, core.TeamID(org.ID, team)); core.KindOf(err) != core.NotFound {
		return err
	}

	return s.createTeam(ctx, actor, org, team)
}

// Adopt passes the memberships in some organizations and teams from one source to another, whose Affiliate can then remove them.
func (s *Service) Adopt(ctx context.Context, actor core.Actor, accountID, from, to string, which []core.Affiliation) error {
	if len(which) == 0 {
		return nil
	}

	groups, err := s.wantedGroups(ctx, actor, which)
	if err != nil {
		return err
	}

	have, err := s.Store.MembershipsOf(ctx, accountID)
	if err != nil {
		return err
	}

	for _, m := range have {
		if _, ok := groups[m.GroupID]; !ok || m.Source != from {
			continue
		}

		m.Source = to
		if err := s.Store.SetMember(ctx, m, s.event(actor, "access.changed", m.OrganizationID(), m.Organization+": "+m.Name)); err != nil {
			return err
		}
	}

	return nil
}
