package auth

import (
	"context"
	"errors"

	"github.com/mcphub/mcphub/internal/core"
)

// Rights answers what this package cannot know about an account's names and invitations.
type Rights interface {
	// CheckName fails with Invalid if a new account could pass for a known maker.
	CheckName(ctx context.Context, actor core.Actor, name string) error

	// Invited reports whether an organization's invitation for an email address is still in force.
	Invited(ctx context.Context, address string) (bool, error)
}

// SetRights makes signing up ask r. Call it before the first request.
func (s *Service) SetRights(r Rights) { s.rights = r }

// SetGuestCheck sets the check for each use of a guest's token. It fails with Forbidden if the right to the token has ended.
// Call it before the first request.
func (s *Service) SetGuestCheck(check func(ctx context.Context, guestID string, grants []core.Grant) error) {
	s.guestCheck = check
}

// ActorOf returns an account with the roles that it has today, to check something that it started earlier. The credential was
// checked then, so the actor has the strongest one. It fails with Unauthenticated if the account is disabled or gone.
func (s *Service) ActorOf(ctx context.Context, accountID string) (core.Actor, error) {
	a, err := s.accountActor(ctx, accountID, "")
	a.Scopes, a.Login.Factor = core.Scopes, core.PasskeyFactor

	return a, err
}

// GuestInForce fails with Forbidden if what admitted a guest to some targets has ended.
func (s *Service) GuestInForce(ctx context.Context, guestID string, grants []core.Grant) error {
	if s.guestCheck == nil {
		return nil
	}

	return s.guestCheck(ctx, guestID, grants)
}

// RevokeAll revokes the API keys, sessions, and connected applications of an account. The caller checks permissions.
func (s *Service) RevokeAll(ctx context.Context, actor core.Actor, accountID, reason string) error {
	keys, err := s.store.TokensOf(ctx, accountID, s.now())
	if err != nil {
		return err
	}

	for _, key := range keys {
		ev := actor.Event(core.ActionTokenRevoked, key.ID, key.Name)
		ev.Reason = reason

		if err := s.store.RevokeToken(ctx, accountID, key.ID, ev); err != nil && core.KindOf(err) != core.NotFound {
			return err
		}
	}

	return s.endSessions(ctx, actor, accountID, func(*core.Token) bool { return true })
}

// checkName is Rights.CheckName for a visitor, as an error about the field of a form.
func (s *Service) checkName(ctx context.Context, name string) error {
	if s.rights == nil {
		return nil
	}

	err := s.rights.CheckName(ctx, core.Actor{}, name)
	if e, ok := errors.AsType[*core.Error](err); ok && e.Kind == core.Invalid {
		return invalid("name", "%s", e.Message).WithHint("%s", e.Hint)
	}

	return err
}

// administers reports whether an account, or the hub itself, is still an administrator.
func (s *Service) administers(ctx context.Context, accountID string) (bool, error) {
	if accountID == core.System("").AccountID {
		return true, nil
	}

	a, err := s.ActorOf(ctx, accountID)
	if core.KindOf(err) == core.Unauthenticated {
		return false, nil
	}

	return err == nil && a.Admin(), err
}

// inForce reports whether the sender of an invitation to sign up could still send it.
func (s *Service) inForce(ctx context.Context, row *core.Row[Invitation]) (bool, error) {
	if row.Value.ByAdmin {
		return s.administers(ctx, row.Owner)
	}

	if s.rights != nil {
		return s.rights.Invited(ctx, row.Key)
	}

	_, err := s.ActorOf(ctx, row.Owner)
	if core.KindOf(err) == core.Unauthenticated {
		return false, nil
	}

	return err == nil, err
}

// invitation returns the invitation of an address, and whether it is in force. The row may not be stored yet.
func (s *Service) invitation(ctx context.Context, address string) (*core.Row[Invitation], bool, error) {
	row, err := s.invitations().Get(ctx, address)
	if core.KindOf(err) == core.NotFound {
		return &core.Row[Invitation]{Key: address}, false, nil
	}

	if err != nil {
		return nil, false, err
	}

	ok, err := s.inForce(ctx, row)

	return row, ok, err
}
