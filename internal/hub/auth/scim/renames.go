package scim

import (
	"context"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// rename says that a group still counts under a former name, which the provider's options use.
type rename struct {
	Group   string `json:"group"` // Group is an ID.
	Former  string `json:"former"`
	Current string `json:"current"`
}

type renames []rename

// renameTable has the ID of a provider as key. A row has at most one entry for each name in the provider's options.
func renameTable(s *Service) core.Table[renames] {
	return core.Table[renames]{Store: s.Store, Kind: "renamed SCIM groups"}
}

// namesOf returns the names by which a provider's options can refer to a group. Entra ID sends the object ID as externalId.
func (all renames) namesOf(groupID string, values object) []string {
	names := []string{text(values["displayName"]), text(values["externalId"])}

	for _, r := range all {
		if r.Group == groupID {
			names = append(names, r.Former)
		}
	}

	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// FormerNames implements sso.Directory.
func (s *Service) FormerNames(ctx context.Context, provider string, groups []string) (names []string, _ error) {
	row, err := renameTable(s).GetOrNew(ctx, provider)
	if err != nil {
		return nil, err
	}

	for _, r := range row.Value {
		if slices.Contains(groups, r.Current) {
			names = append(names, r.Former)
		}
	}

	return names, nil
}

// followRename changes the renames for a group that gets a name, and notifies the administrators. The caller stores them.
func (s *Service) followRename(ctx context.Context, c caller, row *core.Row[renames], group *stored, name string) error {
	old := text(group.Value.Values["displayName"])
	if old == name {
		return nil
	}

	var kept renames

	for _, r := range append(slices.Clone(row.Value), rename{Group: group.Key, Former: old}) {
		var err error

		switch {
		case !c.provider.Maps(r.Former) || (r.Group == group.Key && r.Former == name):
		case r.Former == name:
			err = s.takeName(ctx, c, r)
		case r.Group != group.Key:
			kept = append(kept, r)
		case c.provider.Maps(name):
			err = s.announceRename(ctx, c, r.Former, name, "The options also use the new name, so its members now have only the roles of that name.")
		default:
			r.Current = name
			kept = append(kept, r)
			err = s.announceRename(ctx, c, r.Former, name, "Its members keep their roles until another group gets the former name. Change the name in sso-providers.")
		}

		if err != nil {
			return err
		}
	}

	row.Value = kept

	return nil
}

// takeName takes the roles of a former name from the members of a renamed group, because another group now has that name.
func (s *Service) takeName(ctx context.Context, c caller, r rename) error {
	group, err := groupTable(s).GetOrNew(ctx, r.Group)
	if err != nil {
		return err
	}

	if group.Revision == 0 {
		return nil
	}

	m, err := s.planMembers(ctx, c, r.Group, &draft{}, true)
	if err != nil {
		return err
	}

	if err := s.regroup(ctx, c, r.Group, m.kept, []string{r.Former}, renames{}.namesOf(r.Group, group.Value.Values)); err != nil {
		return err
	}

	return s.announceRename(ctx, c, r.Former, r.Current, "Another group now has the former name, so the roles have passed to its members.")
}

func (s *Service) announceRename(ctx context.Context, c caller, former, current, effect string) error {
	return s.Remind(ctx, core.Reminder{
		ID:    core.NewID(),
		To:    core.Audience{Admins: true},
		Title: fmt.Sprintf("The group %.80q at %s was renamed to %.80q", former, c.provider.Name, current),
		Text:  "The options of this provider use the former name. " + effect,
		Path:  "/admin/provisioning",
	})
}
