package scim

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// groupNames returns the names of a user's groups, except for one group.
func (s *Service) groupNames(ctx context.Context, provider, userID, except string) (names []string, err error) {
	former, err := renameTable(s).GetOrNew(ctx, provider)
	if err != nil {
		return nil, err
	}

	rows, err := memberTable(s).List(ctx, userID)
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		if row.Value == except {
			continue
		}

		group, err := groupTable(s).GetOrNew(ctx, row.Value)
		if err != nil {
			return nil, err
		}

		names = append(names, former.Value.namesOf(group.Key, group.Value.Values)...)
	}

	return names, nil
}

func (s *Service) membersOf(ctx context.Context, groupID string) ([]*core.Row[string], error) {
	return core.Collect(memberTable(s).All(ctx, core.Query{Where: core.Columns{"group_id": groupID}}))
}

func memberKey(groupID, userID string) string { return groupID + " " + userID }

// memberChanges says what a draft does to the members of a group.
type memberChanges struct {
	added, removed, kept []string
	changes              []core.RecordChange
}

// planMembers compares a draft with the stored members. It reads the members that the draft does not mention only if the draft replaces
// them, or if all is set.
func (s *Service) planMembers(ctx context.Context, c caller, groupID string, d *draft, all bool) (m memberChanges, err error) {
	current := map[string]*core.Row[string]{}

	all = all || d.replaces
	if all {
		rows, err := s.membersOf(ctx, groupID)
		if err != nil {
			return m, err
		}

		for _, row := range rows {
			current[row.Owner] = row
		}
	}

	for id := range d.members {
		if current[id] != nil {
			continue
		}

		if current[id], err = memberTable(s).GetOrNew(ctx, memberKey(groupID, id)); err != nil {
			return m, err
		}
	}

	for _, id := range slices.Sorted(maps.Keys(current)) {
		row := current[id]
		in, mentioned := d.members[id]

		in = in || (!mentioned && !d.replaces)
		switch {
		case in && row.Revision > 0:
			m.kept = append(m.kept, id)
		case row.Revision > 0:
			m.removed = append(m.removed, id)
			m.changes = append(m.changes, memberTable(s).Deleting(row))
		case in:
			if _, err := s.find(ctx, c, userKind, id); core.KindOf(err) == core.NotFound {
				return m, refusal("invalidValue", "the member %.60q is not a provisioned user", id).WithHint("provision the user first; groups can't be members")
			} else if err != nil {
				return m, err
			}

			row.Owner = id
			row.Value = groupID
			m.added = append(m.added, id)
			m.changes = append(m.changes, memberTable(s).Saving(row))
		}
	}

	return m, nil
}

// saveGroup stores a group, and applies it to its members. Roles are removed before the change is stored and granted after it, so
// that a failure in between never leaves a user with a role that no group justifies.
func (s *Service) saveGroup(ctx context.Context, c caller, row *stored, d *draft) error {
	if err := s.checkUnique(ctx, c, groupKind, row.Key, d.values); err != nil {
		return err
	}

	renamed := !reflect.DeepEqual(row.Value.Values, d.values)

	m, err := s.planMembers(ctx, c, row.Key, d, renamed)
	if err != nil {
		return err
	}

	former, err := renameTable(s).GetOrNew(ctx, c.provider.ID)
	if err != nil {
		return err
	}

	known := former.Value
	before := known.namesOf(row.Key, row.Value.Values)

	if err := s.followRename(ctx, c, former, row, text(d.values["displayName"])); err != nil {
		return err
	}

	after := former.Value.namesOf(row.Key, d.values)
	if !slices.Equal(known, former.Value) {
		m.changes = append(m.changes, renameTable(s).Saving(former))
	}

	if err := s.regroup(ctx, c, row.Key, m.removed, before, nil); err != nil {
		return err
	}

	if renamed {
		if err := s.regroup(ctx, c, row.Key, m.kept, before, after); err != nil {
			return err
		}
	}

	if renamed || len(m.changes) > 0 {
		ev := c.Event("scim.group_created", row.Key, text(d.values["displayName"]))
		if row.Revision > 0 {
			ev.Action = "scim.group_updated"
			ev.Before = core.JSON(object{"group": row.Value.Values})
		}

		ev.After = core.JSON(object{"group": d.values, "added": m.added, "removed": m.removed})
		row.Value.Values = d.values
		row.Value.Modified = s.Now()

		if err := s.Store.WriteRecords(ctx, ev, append([]core.RecordChange{groupTable(s).Saving(row)}, m.changes...)...); err != nil {
			return err
		}
	}

	return s.regroup(ctx, c, row.Key, append(m.added, m.kept...), nil, after) // A repeated request completes one that failed here.
}

func (s *Service) deleteGroup(ctx context.Context, c caller, row *stored) error {
	m, err := s.planMembers(ctx, c, row.Key, &draft{replaces: true}, true)
	if err != nil {
		return err
	}

	former, err := renameTable(s).GetOrNew(ctx, c.provider.ID)
	if err != nil {
		return err
	}

	if err := s.regroup(ctx, c, row.Key, m.removed, former.Value.namesOf(row.Key, row.Value.Values), nil); err != nil {
		return err
	}

	ev := c.Event("scim.group_deleted", row.Key, text(row.Value.Values["displayName"]))
	ev.Before = core.JSON(object{"group": row.Value.Values, "members": m.removed})

	former.Value = slices.DeleteFunc(former.Value, func(r rename) bool { return r.Group == row.Key })

	return s.Store.WriteRecords(ctx, ev, groupTable(s).Deleting(row), renameTable(s).Saving(former))
}

// regroup updates the roles of users for whom a group had the names before, and now has the names after.
func (s *Service) regroup(ctx context.Context, c caller, groupID string, users, before, after []string) error {
	if admin, roles := c.provider.Grants(slices.Concat(before, after)); !admin && len(roles) == 0 {
		return nil
	}

	for _, id := range users {
		others, err := s.groupNames(ctx, c.provider.ID, id, groupID)
		if err != nil {
			return err
		}

		if err := s.grant(ctx, c, id, append(others, after...), before); err != nil {
			return err
		}
	}

	return nil
}

// grant gives a user the roles of their groups, and removes those that only the groups in left gave. SCIM memberships have their
// own source, so that a sign-in without a groups claim does not remove them.
func (s *Service) grant(ctx context.Context, c caller, id string, groups, left []string) error {
	admin, want := c.provider.Grants(groups)
	wasAdmin, had := c.provider.Grants(left)

	if admin || wasAdmin {
		if err := s.setRole(ctx, c, id, admin); err != nil {
			return err
		}
	}

	if err := s.Ownership.Adopt(ctx, c.Actor, id, c.provider.ID, c.AccountID, had); err != nil {
		return err
	}

	return s.Ownership.Affiliate(ctx, id, c.AccountID, want)
}

func (s *Service) setRole(ctx context.Context, c caller, id string, admin bool) error {
	role := core.RoleUser
	if admin {
		role = core.RoleAdmin
	}

	acc, err := s.Store.Account(ctx, id)
	if err != nil {
		return err
	}

	if acc.Role == role {
		return nil
	}

	ev := c.Event(core.ActionAccountUpdated, acc.ID, acc.Name)
	ev.Before = core.JSON(object{"role": acc.Role})
	ev.After = core.JSON(object{"role": role})
	ev.Reason = "groups at " + c.provider.Name
	acc.Role = role

	if err := s.Store.UpdateAccount(ctx, acc, ev); err != nil {
		return err
	}

	// UpdateAccount also wrote back the disabled flag that was read above. If the user was deactivated in between, that is repeated
	// here.
	row, err := userTable(s).GetOrNew(ctx, id)
	if err != nil {
		return err
	}

	if row.Value.Values["active"] != false {
		return nil
	}

	return s.deactivate(ctx, c, id)
}
