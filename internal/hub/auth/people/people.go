// Package people is how administrators manage accounts. The site, the API, and mcphub admin all call it, so they can do the same.
package people

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Accounts
	core.Namespaces
	core.Members
	core.Sessions
}

// Service manages accounts. Every method fails with Forbidden unless the actor is an administrator. An account is given by its name, a
// former name, its email address, or its ID.
type Service struct {
	Store     Store
	Auth      *auth.Service
	SSO       *sso.Service
	Registry  *registry.Service
	Ownership *ownership.Service
	Now       func() time.Time
}

// Details is an account with all that gives it access.
type Details struct {
	*core.Account
	Factors     auth.Factors
	LastSignIn  time.Time
	Namespaces  []string
	Memberships []core.Member // Memberships includes teams.
	Identities  []sso.LinkedIdentity
	Sessions    []*core.Token // Sessions includes connected applications.
	Keys        []*core.Token
}

// List returns a page of accounts by name, and their number on all pages.
func (s *Service) List(ctx context.Context, actor core.Actor, q core.AccountQuery) ([]*core.Account, int, error) {
	return s.Registry.Oversight.Accounts(ctx, actor, q)
}

func (s *Service) find(ctx context.Context, actor core.Actor, ref string) (*core.Account, error) {
	if err := registry.MustAdminister(actor); err != nil {
		return nil, err
	}

	ref, err := s.Registry.CurrentName(ctx, registry.PlainName(ref))
	if err != nil {
		return nil, err
	}

	return s.Store.Account(ctx, ref)
}

// Namespaces returns the namespaces that an account owns. A service account has none, because its namespace only reserves its
// name.
func (s *Service) Namespaces(ctx context.Context, actor core.Actor, a *core.Account) ([]string, error) {
	if err := registry.MustAdminister(actor); err != nil {
		return nil, err
	}

	if a.Role == auth.RoleService {
		return nil, nil
	}

	return s.Store.NamespacesOf(ctx, a.ID)
}

// Details describes an account.
func (s *Service) Details(ctx context.Context, actor core.Actor, ref string) (*Details, error) {
	a, err := s.find(ctx, actor, ref)
	if err != nil {
		return nil, err
	}

	last, err := s.Registry.Oversight.LastSignIns(ctx, actor, []string{a.ID})
	if err != nil {
		return nil, err
	}

	d := &Details{Account: a, LastSignIn: last[a.ID]}

	if d.Factors, err = s.Auth.Factors.Of(ctx, a.ID); err != nil {
		return nil, err
	}

	if d.Namespaces, err = s.Namespaces(ctx, actor, a); err != nil {
		return nil, err
	}

	if d.Memberships, err = s.Store.MembershipsOf(ctx, a.ID); err != nil {
		return nil, err
	}

	if d.Identities, err = s.SSO.Identities(ctx, a.ID); err != nil {
		return nil, err
	}

	if d.Sessions, err = s.Store.SessionsOf(ctx, a.ID, s.Now()); err != nil {
		return nil, err
	}

	d.Keys, err = s.Auth.Keys.ListOf(ctx, a.ID)

	return d, err
}

// Create creates the account of a person, whose email address counts as verified.
func (s *Service) Create(ctx context.Context, actor core.Actor, n auth.NewAccount) (*core.Account, error) {
	if err := registry.MustAdminister(actor); err != nil {
		return nil, err
	}

	if n.Role != "" && n.Role != core.RoleUser && n.Role != core.RoleAdmin {
		return nil, core.Errorf(core.Invalid, "unknown role %.40q", n.Role).WithHint("use user or admin")
	}

	a, err := s.Auth.Accounts.Create(ctx, actor, n)
	if err != nil {
		return nil, err
	}

	return a, s.Ownership.ClaimNamespace(ctx, actor, a.Name, a.ID) // This approves a name that resembles a maker's.
}

// Change has the new role and state of an account. An empty field keeps its value.
type Change struct {
	Role     core.Role
	Disabled *bool
}

// Change changes another account. Disabling it ends its sessions and revokes its keys.
func (s *Service) Change(ctx context.Context, actor core.Actor, ref string, c Change) (*core.Account, error) {
	a, err := s.find(ctx, actor, ref)
	if err != nil {
		return nil, err
	}

	disabled := a.Disabled
	if c.Disabled != nil {
		disabled = *c.Disabled
	}

	switch {
	case c.Role != "" && a.Role == auth.RoleService:
		return nil, core.Errorf(core.Invalid, "%s is a service account, which has no role on the hub", a.Name).WithHint("change its role in its organization")
	case c.Role != "":
		err = s.Registry.Oversight.SetStanding(ctx, actor, a.Name, c.Role, disabled)
		a.Role = c.Role
		a.Disabled = disabled
	case a.ID == actor.AccountID:
		return nil, ownAccountError("disable or enable")
	case c.Disabled != nil:
		err = s.Auth.Accounts.SetDisabled(ctx, actor, a, disabled)
	}

	if err == nil && disabled {
		err = s.Ownership.AfterDeactivation(ctx, actor, a.ID)
	}

	return a, err
}

// ownAccountError is the error for a change to one's own account, which could lock out the last administrator.
func ownAccountError(verb string) error {
	return core.Errorf(core.Conflict, "you can't %s your own account here", verb).WithHint("ask another administrator")
}

const revokedByAdministrator = "revoked by an administrator"

// RevokeAll ends the sessions of an account, disconnects its applications, and revokes its keys.
func (s *Service) RevokeAll(ctx context.Context, actor core.Actor, ref string) (*core.Account, error) {
	a, err := s.find(ctx, actor, ref)
	if err != nil {
		return nil, err
	}

	return a, s.Auth.RevokeAll(ctx, actor, a.ID, revokedByAdministrator)
}

// Revoke ends one session or revokes one key of an account.
func (s *Service) Revoke(ctx context.Context, actor core.Actor, ref, id string) (*core.Account, error) {
	a, err := s.find(ctx, actor, ref)
	if err != nil {
		return nil, err
	}

	return a, s.Auth.RevokeOne(ctx, actor, a.ID, id, revokedByAdministrator)
}

// ResetFactors removes the second factors of another account, and ends its sessions. Administrators cannot reset their own,
// because that would bypass their passkey.
func (s *Service) ResetFactors(ctx context.Context, actor core.Actor, ref string) (*core.Account, error) {
	a, err := s.find(ctx, actor, ref)
	if err != nil {
		return nil, err
	}

	if a.ID == actor.AccountID {
		return nil, ownAccountError("reset")
	}

	return a, s.Auth.Factors.ResetMFA(ctx, actor, a)
}

// Unlink removes the user of an identity provider from another account. It calls sso.Service.Release, or sso.Service.Retire with
// newPerson.
func (s *Service) Unlink(ctx context.Context, actor core.Actor, ref, issuer string, newPerson bool) (*core.Account, error) {
	a, err := s.find(ctx, actor, ref)

	switch {
	case err != nil:
		return nil, err
	case a.ID == actor.AccountID:
		return nil, ownAccountError("unlink")
	case !newPerson:
		return a, s.SSO.Release(ctx, actor, a, issuer)
	}

	if err := s.SSO.Retire(ctx, actor, a, issuer); err != nil {
		return nil, err
	}

	return a, s.Ownership.AfterDeactivation(ctx, actor, a.ID)
}

// Delete deletes an account that is no administrator, and not the last owner of an organization. Its published versions stay.
func (s *Service) Delete(ctx context.Context, actor core.Actor, ref string) (*core.Account, error) {
	a, err := s.find(ctx, actor, ref)
	if err != nil {
		return nil, err
	}

	return a, s.Ownership.DeleteAccount(ctx, actor, a.Name)
}
