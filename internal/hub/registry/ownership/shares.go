package ownership

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// maxShares is the number of people and teams with which one server or namespace can be shared.
const maxShares = 500

// shared is a server or namespace that the actor manages.
type shared struct {
	key     string // key is a core.Share.Target.
	name    string
	ownerID string
}

func (s *Service) shared(ctx context.Context, actor core.Actor, target string) (shared, error) {
	if !strings.Contains(target, "/") {
		n, err := s.Registry.ManagedNamespace(ctx, actor, core.MayManage, target)
		if err != nil {
			return shared{}, err
		}

		return shared{n.Scope, registry.ShownTarget(n.Scope), n.AccountID}, nil
	}

	srv, err := s.Registry.Managed(ctx, actor, core.MayManage, target)
	if err != nil {
		return shared{}, err
	}

	n, err := s.Store.Namespace(ctx, strings.ToLower(srv.Name.Scope()))
	if err != nil {
		return shared{}, err
	}

	return shared{srv.ID, srv.Name.String(), n.AccountID}, nil
}

// Shares returns with whom a namespace or a server is shared.
func (s *Service) Shares(ctx context.Context, actor core.Actor, target string) ([]core.Share, error) {
	t, err := s.shared(ctx, actor, target)
	if err != nil {
		return nil, err
	}

	return s.Store.SharesOf(ctx, t.key)
}

// OutsideShares returns to an owner what an organization shares with people who are not its members.
func (s *Service) OutsideShares(ctx context.Context, actor core.Actor, org *Organization) ([]core.OutsideShare, error) {
	if err := registry.Permitted(actor, core.MayManage, org.Name); err != nil {
		return nil, err
	}

	return s.Store.OutsideShares(ctx, org.ID)
}

// Share gives a person ("ada") or a team of the owner ("acme/backend") a role for a namespace or a server. Without a role, it
// takes it away.
func (s *Service) Share(ctx context.Context, actor core.Actor, target, holder string, role core.MemberRole) error {
	t, err := s.shared(ctx, actor, target)
	if err != nil {
		return err
	}

	if role == core.Owner {
		return core.Errorf(core.Invalid, "the role owner can't be shared").WithHint("transfer %s to an organization, which can have several owners", t.name)
	}

	if err := checkRole(role); err != nil && role != "" {
		return err
	}

	holder = strings.ToLower(strings.TrimPrefix(strings.TrimSpace(holder), "@"))

	id, err := s.holderID(ctx, t, holder)
	if err != nil {
		return err
	}

	have, err := s.Store.SharesOf(ctx, t.key)
	if err != nil {
		return err
	}

	var before core.MemberRole

	if i := slices.IndexFunc(have, func(h core.Share) bool { return h.HolderID == id }); i >= 0 {
		before = have[i].Role
	} else if len(have) >= maxShares {
		return core.Errorf(core.Conflict, "%s is shared %d times, which is the limit", t.name, len(have)).WithHint("share it with a team")
	}

	// An unchanged role is only skipped for teams. For a person it is saved anyway: sharing again makes the actor the giver, and
	// removing must also delete a share that has lapsed.
	if before == role && strings.Contains(holder, "/") {
		return nil
	}

	if err := s.Store.SetShare(ctx, core.Share{Target: t.key, HolderID: id, Role: role},
		s.Registry.ChangeEvent(actor, "share.updated", t.key, t.name+": "+holder, "role", before, role)); err != nil {
		return err
	}

	if before == role {
		return nil
	}

	text := actor.Name + " gave " + holder + " the role " + string(role) + " for " + t.name + "."
	if role == "" {
		text = actor.Name + " took away the access of " + holder + " to " + t.name + "."
	}

	affected := []string{id}
	if strings.Contains(holder, "/") {
		if affected, err = s.teamAccounts(ctx, t.ownerID, id); err != nil {
			return err
		}
	}

	notice := core.Notice{Subject: "Access to " + t.name + " has changed", Text: text}
	s.Registry.Notify(ctx, core.MayManage, strings.TrimPrefix(t.name, "@"), notice, affected...)

	return nil
}

// teamAccounts returns the IDs of the accounts in a team.
func (s *Service) teamAccounts(ctx context.Context, organizationID, teamID string) ([]string, error) {
	members, err := s.Store.MembersOf(ctx, organizationID)
	if err != nil {
		return nil, err
	}

	var ids []string

	for _, m := range members {
		if m.GroupID == teamID {
			ids = append(ids, m.AccountID)
		}
	}

	return ids, nil
}

func (s *Service) holderID(ctx context.Context, t shared, holder string) (string, error) {
	name, team, isTeam := strings.Cut(holder, "/")

	acc, err := s.Registry.AccountNamed(ctx, name)
	if err != nil {
		return "", err
	}

	if !isTeam && acc.Role != core.RoleOrganization {
		return acc.ID, s.refuseForeignServiceAccount(ctx, acc, t.ownerID)
	}

	if !isTeam || acc.ID != t.ownerID { // The teams of others are not public.
		return "", core.Errorf(core.Invalid, "%s can be shared with people, and with teams of its own organization", t.name).
			WithHint("use a username, or ORGANIZATION/TEAM")
	}

	row, err := teamTable(s).Get(ctx, core.TeamID(acc.ID, team))
	if err != nil {
		return "", err
	}

	return row.Key, nil
}
