package ownership

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Limits of organizations.
const (
	maxOwned   = 50 // maxOwned limits the organizations of one owner, since each takes a name.
	maxMembers = 10_000
	maxTeams   = 500
)

// Organization is an organization as its members see it.
type Organization struct {
	*core.Account
	Namespaces []string
	Members    []core.Member // Members leaves out the memberships in teams.
	Teams      []Team
}

// Team is a group of members with which servers and namespaces can be shared.
type Team struct {
	Name    string
	Members []string
}

// memberOf is Organization.member for a name that may be a former one.
func (s *Service) memberOf(ctx context.Context, o *Organization, ref string) (core.Member, error) {
	ref, err := s.Registry.CurrentName(ctx, registry.PlainName(ref))
	if err != nil {
		return core.Member{}, err
	}

	return o.member(ref)
}

// member returns the member with a name or ID.
func (o *Organization) member(ref string) (core.Member, error) {
	ref = strings.ToLower(strings.TrimPrefix(ref, "@"))

	i := slices.IndexFunc(o.Members, func(m core.Member) bool { return m.Name == ref || m.AccountID == ref })
	if i < 0 {
		return core.Member{}, core.Errorf(core.NotFound, "%.60q is not a member of %s", ref, o.Name).WithHint("invite them first")
	}

	return o.Members[i], nil
}

// requireOwnerCredential returns an error unless a request comes from a user, with a credential that can change who owns what.
func requireOwnerCredential(actor core.Actor) error {
	switch {
	case actor.Anonymous():
		return core.Errorf(core.Unauthenticated, "you are not signed in").WithHint("sign in: mcpm login")
	case !actor.HasAccount() || actor.Role == auth.RoleService || !actor.CredentialAllows(core.MayManage, actor.Name):
		return core.Errorf(core.Forbidden, "this credential does not allow the action %q", core.MayManage).
			WithHint("sign in yourself, or create an API key with this action")
	}

	return nil
}

// CreateOrganization creates an organization with the actor as its owner.
func (s *Service) CreateOrganization(ctx context.Context, actor core.Actor, name string) (*core.Account, error) {
	if err := requireOwnerCredential(actor); err != nil {
		return nil, err
	}

	name, err := core.ParseAccountName(name, actor.Admin())
	if err != nil {
		return nil, err
	}

	if err := s.Registry.ConditionsMet(ctx, actor, core.MayManage, name); err != nil {
		return nil, err
	}

	if err := s.Registry.Names.CheckAccount(ctx, actor, name); err != nil {
		return nil, err
	}

	have, err := s.Store.MembershipsOf(ctx, actor.AccountID)
	if err != nil {
		return nil, err
	}

	if owned := slices.DeleteFunc(have, func(m core.Member) bool { return m.Role != core.Owner }); len(owned) >= maxOwned && !actor.Admin() {
		return nil, core.Errorf(core.Conflict, "you own %d organizations, which is the limit", len(owned)).WithHint("ask an administrator to create it")
	}

	org := &core.Account{ID: core.NewID(), Name: name, Role: core.RoleOrganization, CreatedAt: s.Now()}

	if err := s.Store.CreateOrganization(ctx, org, actor.AccountID, s.event(actor, "organization.created", org.ID, name)); err != nil { //nolint:forbidigo // Names.CheckAccount ran above.
		return nil, err
	}

	return org, s.Registry.Names.NameTaken(ctx, actor, name, org.ID)
}

// Memberships returns the organizations and teams of the actor.
func (s *Service) Memberships(ctx context.Context, actor core.Actor) ([]core.Member, error) {
	all, err := s.Store.MembershipsOf(ctx, actor.AccountID)
	return slices.DeleteFunc(all, func(m core.Member) bool { return !actor.CredentialAllows(core.MayRead, m.Organization) }), err
}

// Organization returns an organization for which the actor has a permission. Only members and administrators can read it.
func (s *Service) Organization(ctx context.Context, actor core.Actor, p core.Permission, name string) (*Organization, error) {
	name, err := s.Registry.CurrentName(ctx, registry.PlainName(name))
	if err != nil {
		return nil, err
	}

	if err := s.Registry.Authorize(ctx, actor, p, name); err != nil {
		return nil, err
	}

	o, err := s.organization(ctx, name)
	if err != nil {
		return nil, err
	}

	// A share of the namespace passes Authorize, but does not make the actor a member.
	if _, err := o.member(actor.AccountID); err != nil && actor.Role != core.RoleAdmin {
		return nil, core.Errorf(core.Forbidden, "you are not a member of %s", name).WithHint("ask an owner for an invitation")
	}

	return o, nil
}

func (s *Service) organization(ctx context.Context, name string) (*Organization, error) {
	acc, err := s.organizationAccount(ctx, name)
	if err != nil {
		return nil, err
	}

	o := &Organization{Account: acc}
	if o.Namespaces, err = s.Store.NamespacesOf(ctx, acc.ID); err != nil {
		return nil, err
	}

	teams, err := teamTable(s).List(ctx, acc.ID)
	if err != nil {
		return nil, err
	}

	members, err := s.Store.MembersOf(ctx, acc.ID)
	if err != nil {
		return nil, err
	}

	inTeam := map[string][]string{}

	for _, m := range members {
		if m.Team() == "" {
			o.Members = append(o.Members, m)
		} else {
			inTeam[m.Team()] = append(inTeam[m.Team()], m.Name)
		}
	}

	for _, t := range teams {
		o.Teams = append(o.Teams, Team{Name: t.Value, Members: inTeam[t.Value]})
	}

	slices.SortFunc(o.Teams, func(a, b Team) int { return strings.Compare(a.Name, b.Name) })

	return o, nil
}

func checkRole(role core.MemberRole) error {
	if !slices.Contains(core.MemberRoles, role) {
		return core.Errorf(core.Invalid, "unknown role %.40q", role).WithHint("use owner, maintainer, publisher, reader, auditor, or approver")
	}

	return nil
}

// SetRole changes the role of a member.
func (s *Service) SetRole(ctx context.Context, actor core.Actor, org, member string, role core.MemberRole) error {
	o, err := s.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return err
	}

	if err := checkRole(role); err != nil {
		return err
	}

	m, err := s.memberOf(ctx, o, member)
	if err != nil {
		return err
	}

	if m.Role == role {
		return nil
	}

	if err := checkRoleOf(m.Name, role); err != nil {
		return err
	}

	ev := s.Registry.ChangeEvent(actor, "member.updated", o.ID, o.Name+": "+m.Name, "role", m.Role, role)

	m.Role = role
	m.Source = "" // The role was set by hand, so an identity provider no longer controls it.
	if err := s.Store.SetMember(ctx, m, ev); err != nil {
		return err
	}

	s.notify(ctx, m.AccountID, "Your role in "+o.Name+" has changed", actor.Name+" changed your role in the organization "+o.Name+" to "+string(role)+".")

	return nil
}

// RemoveMember removes a member from an organization. Everyone can remove themselves.
func (s *Service) RemoveMember(ctx context.Context, actor core.Actor, org, member string) error {
	p := core.MayManage
	if actor.InPerson() && strings.EqualFold(strings.TrimPrefix(member, "@"), actor.Name) {
		p = core.MayRead
	}

	o, err := s.Organization(ctx, actor, p, org)
	if err != nil {
		return err
	}

	m, err := s.memberOf(ctx, o, member)
	if err != nil {
		return err
	}

	if IsServiceAccount(m.Name) { // A service account cannot exist without its organization, so it is deleted.
		return s.deleteServiceAccount(ctx, actor, m)
	}

	if err := s.Store.RemoveMember(ctx, o.ID, m.AccountID,
		s.Registry.ChangeEvent(actor, "member.removed", o.ID, o.Name+": "+m.Name, "role", m.Role, nil)); err != nil {
		return err
	}

	s.notify(ctx, m.AccountID, "You are no longer a member of "+o.Name, actor.Name+" removed you from the organization "+o.Name+".")

	return s.afterRemoval(context.WithoutCancel(ctx), actor, m)
}

// notify sends a notice to a person.
func (s *Service) notify(ctx context.Context, accountID, subject, text string) {
	if s.Notifier != nil {
		s.Notifier.Notify(ctx, accountID, core.Notice{Subject: subject, Text: text})
	}
}

// organizationAccount finds an organization without reading its members.
func (s *Service) organizationAccount(ctx context.Context, name string) (*core.Account, error) {
	acc, err := s.Store.Account(ctx, name)
	noSuchOrganization := err == nil && (acc.Role != core.RoleOrganization || acc.Name != name)
	if core.KindOf(err) == core.NotFound || noSuchOrganization {
		return nil, core.Errorf(core.NotFound, "organization %.60q not found", name)
	}

	return acc, err
}
