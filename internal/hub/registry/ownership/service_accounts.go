package ownership

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Limits of service accounts.
const (
	maxServiceAccounts = 100
	maxServiceKeys     = 10
	maxKeyName         = 100
)

// serviceMark ends the name of a service account. No person can have it, so the name marks the account wherever it appears.
const serviceMark = "[bot]"

// IsServiceAccount reports whether a name is that of a service account.
func IsServiceAccount(name string) bool { return strings.HasSuffix(name, serviceMark) }

// ServiceAccount is a member that is a program. It does not depend on the person who created it.
type ServiceAccount struct {
	core.Member
	Keys []*core.Token
}

func (o *Organization) serviceAccounts() []core.Member {
	return slices.DeleteFunc(slices.Clone(o.Members), func(m core.Member) bool { return !IsServiceAccount(m.Name) })
}

// checkRoleOf keeps service accounts from managing access, and from being the only owner.
func checkRoleOf(name string, role core.MemberRole) error {
	if role == core.Owner && IsServiceAccount(name) {
		return core.Errorf(core.Invalid, "a service account can't be an owner").WithHint("use maintainer, publisher, reader, auditor, or approver")
	}

	return checkRole(role)
}

// ServiceAccounts returns the service accounts of an organization with their keys to an owner.
func (s *Service) ServiceAccounts(ctx context.Context, actor core.Actor, org *Organization) (all []ServiceAccount, _ error) {
	if err := registry.Permitted(actor, core.MayManage, org.Name); err != nil {
		return nil, err
	}

	for _, m := range org.serviceAccounts() {
		keys, err := s.Auth.Keys.ListOf(ctx, m.AccountID)
		if err != nil {
			return nil, err
		}

		all = append(all, ServiceAccount{m, keys})
	}

	return all, nil
}

// CreateServiceAccount creates the member ORGANIZATION-NAME[bot].
func (s *Service) CreateServiceAccount(ctx context.Context, actor core.Actor, org, name string, role core.MemberRole) (core.Member, error) {
	o, err := s.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return core.Member{}, err
	}

	if name, err = core.ParseAccountName(name, true); err != nil {
		return core.Member{}, err
	}

	a := &core.Account{ID: core.NewID(), Name: o.Name + "-" + name + serviceMark, Role: auth.RoleService, CreatedAt: s.Now()}
	if err := checkRoleOf(a.Name, role); err != nil {
		return core.Member{}, err
	}

	if len(o.serviceAccounts()) >= maxServiceAccounts {
		return core.Member{}, core.Errorf(core.Conflict, "%s has %d service accounts, which is the limit", o.Name, maxServiceAccounts).WithHint("delete one first")
	}

	ctx = context.WithoutCancel(ctx) // The account must not be left without its organization.

	err = s.Store.CreateAccount(ctx, a, s.event(actor, core.ActionAccountCreated, a.ID, a.Name)) //nolint:forbidigo // It extends its organization's name, and gets no namespace.
	if core.KindOf(err) == core.Exists {
		return core.Member{}, core.Errorf(core.Exists, "%s exists, or was deleted in the last hour", a.Name).WithHint("choose another name")
	} else if err != nil {
		return core.Member{}, err
	}

	m := core.Member{GroupID: o.ID, AccountID: a.ID, Role: role, Name: a.Name, Organization: o.Name, Since: a.CreatedAt}

	err = s.Store.SetMember(ctx, m, s.Registry.ChangeEvent(actor, "member.service_account_created", o.ID, o.Name+": "+a.Name, "role", nil, role))
	if err != nil {
		return core.Member{}, errors.Join(err, s.deleteServiceAccount(ctx, actor, m))
	}

	return m, nil
}

// serviceAccount returns a service account of an organization that the actor manages. The mark and the organization's name are optional.
func (s *Service) serviceAccount(ctx context.Context, actor core.Actor, org, name string) (*Organization, core.Member, error) {
	o, err := s.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return nil, core.Member{}, err
	}

	for _, full := range []string{name, o.Name + "-" + name + serviceMark, name + serviceMark} {
		if m, err := o.member(full); err == nil && IsServiceAccount(m.Name) {
			return o, m, nil
		}
	}

	return nil, core.Member{}, core.Errorf(core.NotFound, "%s has no service account %.100q", o.Name, name).WithHint("check the spelling")
}

// DeleteServiceAccount deletes a service account with its keys.
func (s *Service) DeleteServiceAccount(ctx context.Context, actor core.Actor, org, name string) error {
	_, m, err := s.serviceAccount(ctx, actor, org, name)
	if err != nil {
		return err
	}

	return s.deleteServiceAccount(ctx, actor, m)
}

func (s *Service) deleteServiceAccount(ctx context.Context, actor core.Actor, m core.Member) error {
	return s.Store.DeleteAccount(ctx, m.AccountID, s.Now(), s.event(actor, "member.service_account_deleted", m.GroupID, m.Organization+": "+m.Name))
}

// deleteServiceAccounts deletes the service accounts of an organization. Their keys could otherwise still read internal servers.
func (s *Service) deleteServiceAccounts(ctx context.Context, actor core.Actor, orgID string) error {
	members, err := s.Store.MembersOf(ctx, orgID)

	for _, m := range members {
		if m.Team() == "" && IsServiceAccount(m.Name) {
			if err := s.deleteServiceAccount(ctx, actor, m); err != nil {
				return err
			}
		}
	}

	return err
}

// CreateServiceKey creates a key that can do what the role of a service account allows, and returns its secret once. With 0 days,
// the key lasts as long as the organization accepts keys.
func (s *Service) CreateServiceKey(ctx context.Context, actor core.Actor, org, account, name string, days int) (*core.Token, string, error) {
	o, m, err := s.serviceAccount(ctx, actor, org, account)
	if err != nil {
		return nil, "", err
	}

	rules, err := s.Rules(ctx, actor, o)
	if err != nil {
		return nil, "", err
	}

	keys, err := s.Auth.Keys.ListOf(ctx, m.AccountID)
	most := maxKeyDays

	if rules.MaxKeyDays > 0 {
		most = rules.MaxKeyDays
		if days == 0 {
			days = most
		}
	}

	switch {
	case err != nil:
		return nil, "", err
	case !actor.InPerson() && !actor.Admin(): // A leaked key must not create others.
		return nil, "", core.Errorf(core.Forbidden, "API keys and applications can't create API keys").WithHint("sign in: mcpm login")
	case name == "" || utf8.RuneCountInString(name) > maxKeyName || strings.ContainsFunc(name, unicode.IsControl):
		return nil, "", core.Errorf(core.Invalid, "a key needs a name of 1 to %d visible characters", maxKeyName)
	case days < 0 || days > most:
		return nil, "", core.Errorf(core.Invalid, "keys of %s last between 1 and %d days, not %d", o.Name, most, days)
	case len(keys) >= maxServiceKeys:
		return nil, "", core.Errorf(core.Conflict, "%s has %d keys, which is the limit", m.Name, len(keys)).WithHint("revoke one first")
	}

	key, secret, err := s.Auth.Keys.Issue(ctx, actor, m.AccountID, name, []core.Scope{core.ScopePublish}, time.Duration(days)*24*time.Hour)
	if err != nil {
		return nil, "", err
	}

	s.Registry.Record(ctx, s.Registry.ChangeEvent(actor, "token.service_key_created", o.ID, o.Name+": "+m.Name, "key", nil, name))
	s.Registry.Notify(ctx, core.MayManage, o.Name, core.Notice{
		Subject: "New API key for " + m.Name, Text: actor.Name + " created the key " + key.Prefix + "... for the service account " + m.Name + ".",
	})

	return key, secret, nil
}

func (s *Service) RevokeServiceKey(ctx context.Context, actor core.Actor, org, account, id string) error {
	o, m, err := s.serviceAccount(ctx, actor, org, account)
	if err != nil {
		return err
	}

	keys, err := s.Auth.Keys.ListOf(ctx, m.AccountID)
	if err != nil {
		return err
	}

	i := slices.IndexFunc(keys, func(key *core.Token) bool { return key.ID == id })
	if i < 0 {
		return core.Errorf(core.NotFound, "%s has no key with the ID %.60q", m.Name, id).WithHint("it may have expired or been revoked")
	}

	return s.Auth.Keys.RevokeOf(ctx, m.AccountID, id,
		s.Registry.ChangeEvent(actor, "token.service_key_revoked", o.ID, o.Name+": "+m.Name, "key", keys[i].Name, nil))
}

// refuseForeignServiceAccount fails if an account is a service account of another organization than the one with this ID.
func (s *Service) refuseForeignServiceAccount(ctx context.Context, acc *core.Account, orgID string) error {
	if acc.Role != auth.RoleService {
		return nil
	}

	memberships, err := s.Store.MembershipsOf(ctx, acc.ID)
	if err != nil {
		return err
	}

	if slices.ContainsFunc(memberships, func(m core.Member) bool { return m.GroupID == orgID }) {
		return nil
	}

	return core.Errorf(core.Invalid, "%s is a service account, which only works for its own organization", acc.Name)
}
