package moderation

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Role is what an account may do in moderation. Administrators are moderators.
type Role string

// Roles.
const (
	Moderator       Role = "moderator"
	TrustedReporter Role = "trusted reporter"
)

// Appointment is an account with a role.
type Appointment struct {
	Name string
	Role Role
}

func (s *Service) roles() core.Table[Role] {
	return core.Table[Role]{Store: s.Store, Kind: "moderation role"}
}

// roleOf returns the role that a request can use. Keys that are read-only or limited have none.
func (s *Service) roleOf(ctx context.Context, actor core.Actor) (Role, error) {
	if actor.Admin() {
		return Moderator, nil
	}

	if !actor.HasAccount() || !actor.Can(core.ScopePublish) || actor.Limit != nil && len(actor.Limit.Targets)+len(actor.Limit.Actions) > 0 {
		return "", nil
	}

	row, err := s.roles().Get(ctx, actor.AccountID)
	if core.KindOf(err) == core.NotFound {
		return "", nil
	}

	if err != nil {
		return "", err
	}

	return row.Value, nil
}

// Moderates reports whether the actor is a moderator.
func (s *Service) Moderates(ctx context.Context, actor core.Actor) (bool, error) {
	role, err := s.roleOf(ctx, actor)
	return role == Moderator && (actor.InPerson() || actor.Admin() || actor.KeyID != ""), err
}

func (s *Service) moderating(ctx context.Context, actor core.Actor) error {
	ok, err := s.Moderates(ctx, actor)
	if err == nil && !ok {
		return core.Errorf(core.Forbidden, "this requires a moderator").WithHint("ask an administrator of this hub")
	}

	return err
}

// Appoint gives an account a role, or none. It fails with Forbidden unless the actor is an administrator.
func (s *Service) Appoint(ctx context.Context, actor core.Actor, name string, role Role) error {
	if !actor.Admin() {
		return core.Errorf(core.Forbidden, "only administrators can appoint moderators")
	}

	if role != "" && role != Moderator && role != TrustedReporter {
		return core.Errorf(core.Invalid, "unknown role %.50q", role).WithHint("use %s or %s", Moderator, TrustedReporter)
	}

	account, err := s.Store.Account(ctx, strings.TrimPrefix(name, "@"))
	if err != nil {
		return err
	}

	row, err := s.roles().Get(ctx, account.ID)
	if core.KindOf(err) == core.NotFound {
		row, err = &core.Row[Role]{Key: account.ID, Owner: account.ID}, nil
	}

	if err != nil || row.Value == role {
		return err
	}

	ev := actor.Event("account.moderation_role_changed", account.ID, account.Name)
	ev.Before, ev.After = core.JSON(map[string]Role{"role": row.Value}), core.JSON(map[string]Role{"role": role})

	if row.Value = role; role == "" {
		return s.roles().Delete(ctx, row, ev)
	}

	return s.roles().Save(ctx, row, ev)
}

// Appointments lists the accounts with a role to an administrator.
func (s *Service) Appointments(ctx context.Context, actor core.Actor) (all []Appointment, err error) {
	if !actor.Admin() {
		return nil, core.Errorf(core.Forbidden, "this requires an administrator")
	}

	rows, err := s.roles().List(ctx, "")
	for _, row := range rows {
		account, err := s.Store.Account(ctx, row.Key)
		if err != nil {
			return nil, err
		}

		all = append(all, Appointment{account.Name, row.Value})
	}

	return all, err
}

// callModerators tells them of an urgent case. The others wait in the queue, so that strangers cannot fill mailboxes.
func (s *Service) callModerators(ctx context.Context, c *Case, what string) error {
	accounts, err := s.Store.Accounts(ctx)
	if err != nil {
		return err
	}

	rows, err := s.roles().List(ctx, "")

	moderators := map[string]bool{}
	for _, row := range rows {
		moderators[row.Key] = row.Value == Moderator
	}

	for _, a := range accounts {
		if !a.Disabled && (a.Role == core.RoleAdmin || moderators[a.ID]) {
			s.Notifier.Notify(ctx, a.ID, core.Notice{Subject: c.Label() + " needs a moderator", Text: what + "\n\n" + s.BaseURL + Path(c.ID)})
		}
	}

	return err
}
