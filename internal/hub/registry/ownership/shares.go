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

	return s.announceShare(ctx, actor, t, core.Share{Holder: holder, HolderID: id, Role: role})
}

// announceShare notifies the owners of a changed share, and the people who get a role from it.
func (s *Service) announceShare(ctx context.Context, actor core.Actor, t shared, share core.Share) error {
	target := strings.TrimPrefix(t.name, "@")
	notice := core.Notice{Subject: "Access to " + t.name + " has changed"}

	if share.Role == "" {
		notice.Text = actor.Name + " took away the access of " + share.Holder + " to " + t.name + "."
		s.Registry.Notify(ctx, core.MayManage, target, notice)

		return nil
	}

	holders, err := s.accountsOf(ctx, t.ownerID, share)
	if err != nil {
		return err
	}

	path := "/account/servers"
	if strings.Contains(target, "/") {
		path = "/servers/" + t.name
	}

	notice.Text = actor.Name + " gave " + share.Holder + " the role " + string(share.Role) + " for " + t.name + ".\n\n" + s.BaseURL + path
	s.Registry.Notify(ctx, core.MayManage, target, notice, holders...)

	return nil
}

// accountsOf returns the ID of the person who holds a share, or those of the team's members.
func (s *Service) accountsOf(ctx context.Context, organizationID string, share core.Share) ([]string, error) {
	if !strings.Contains(share.Holder, "/") {
		return []string{share.HolderID}, nil
	}

	members, err := s.Store.MembersOf(ctx, organizationID)
	if err != nil {
		return nil, err
	}

	var ids []string

	for _, m := range members {
		if m.GroupID == share.HolderID {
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
