package sso

import (
	"context"
	"errors"
	"net/mail"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// signIn returns the account of a provider's user, which it creates if that is allowed.
func (s *Service) signIn(ctx context.Context, p *Provider, user *profile, requestID string) (*core.Account, error) {
	row, err := identityTable(s).Get(ctx, p.key(user))
	if core.KindOf(err) == core.NotFound {
		row, err = s.firstSignIn(ctx, p, user, requestID)
	}

	if err != nil {
		return nil, err
	}

	acc, err := s.Store.Account(ctx, row.Owner)
	if err != nil {
		return nil, err
	}

	if err := s.rememberNames(ctx, p, row, user); err != nil {
		return nil, err
	}

	if err := s.readmit(ctx, p, acc, requestID); err != nil {
		return nil, err
	}

	if err := s.followEmail(ctx, p, row, acc, user, requestID); err != nil {
		return nil, err
	}

	return acc, s.applyGroups(ctx, p, row, acc, user, requestID)
}

func (s *Service) firstSignIn(ctx context.Context, p *Provider, user *profile, requestID string) (*core.Row[Identity], error) {
	if user.Unsure != nil {
		return nil, core.Errorf(core.Unavailable, "cannot ask %s whether your email address is verified", p.Name).
			WithHint("try again, or tell an administrator of this hub").WithCause(user.Unsure)
	}

	acc, err := s.existingAccount(ctx, p, user)
	if err != nil {
		return nil, err
	}

	if acc != nil {
		return s.link(ctx, core.Actor{AccountID: acc.ID, Name: acc.Name, RequestID: requestID}, p, user)
	}

	if !p.company {
		if user.Email == "" {
			return nil, core.Errorf(core.Forbidden, "your account at %s has no verified email address", p.Name).
				WithHint("verify it there and try again, or tell an administrator of this hub").
				WithCause(errors.New("no verified address; Entra ID must send the optional claims email and xms_edov, or the provider needs the option emails-verified"))
		}

		if err := s.Auth.Registration.MaySignUp(ctx, user.Email); err != nil {
			return nil, err
		}
	}

	if acc, err = s.Auth.Registration.CreateExternal(ctx, core.Actor{RequestID: requestID}, auth.Username(user.Username, user.Email, user.Name), user.Email); err != nil {
		return nil, err
	}

	return s.saveIdentity(ctx, core.Actor{AccountID: acc.ID, Name: acc.Name, RequestID: requestID}, p, user, nil, true)
}

// accountWithSameEmail returns the account with the user's address, or nil. A match is only enough if the operator trusts the provider or
// released the account, and both sides have verified the address: otherwise, either side could claim the other's account.
func (s *Service) accountWithSameEmail(ctx context.Context, p *Provider, user *profile) (*core.Account, error) {
	if !strings.Contains(user.Email, "@") { // The store would also find names and IDs.
		return nil, nil
	}

	acc, err := s.Store.Account(ctx, user.Email)
	if core.KindOf(err) == core.NotFound {
		return nil, nil
	}

	if err != nil {
		return nil, err
	}

	verified, err := s.Auth.Accounts.EmailVerified(ctx, acc)
	if err != nil {
		return nil, err
	}

	awaited, err := s.awaitsRelink(ctx, p, acc)
	if err != nil {
		return nil, err
	}

	// ToLower turns some other letters into those of ASCII, such as the Kelvin sign.
	same := len(user.Email) == len(acc.Email) && strings.EqualFold(user.Email, acc.Email)
	trusted := awaited || (p.trustEmail && !acc.Disabled)

	provesAddress := trusted && verified && same
	if !provesAddress || acc.Role == core.RoleOrganization {
		return nil, core.Errorf(core.Exists, "an account with the email address %s already exists", user.Email).
			WithHint("sign in to that account, and link %s under Connections", p.Name)
	}

	return acc, nil
}

// followEmail sets the user's verified address on an account that has none, since publishing needs one. An account that a
// company's provider created also follows later changes of the address, unless its user chose another.
func (s *Service) followEmail(ctx context.Context, p *Provider, row *core.Row[Identity], acc *core.Account, user *profile, requestID string) error {
	address := strings.ToLower(user.Email) // The length changes for lookalikes of ASCII letters, such as the Kelvin sign.
	if a, err := mail.ParseAddress(address); err != nil || a.Address != address || len(address) != len(user.Email) || len(address) > 254 {
		return nil
	}

	follows := acc.Email == "" || (p.company && row.Value.Created && strings.EqualFold(acc.Email, row.Value.Label))
	if follows && acc.Email != address {
		if err := s.setEmail(ctx, p, acc, address, requestID); err != nil {
			return err
		}
	}

	if acc.Email != address || row.Value.Label == user.Email {
		return nil
	}

	row.Value.Label = user.Email

	return identityTable(s).Save(ctx, row, core.Event{})
}

// setEmail changes the address of an account and notifies the previous one, unless another account has the address.
func (s *Service) setEmail(ctx context.Context, p *Provider, acc *core.Account, address, requestID string) error {
	verified, err := s.Auth.Accounts.EmailVerified(ctx, acc)
	if err != nil {
		return err
	}

	changed := *acc
	changed.Email = address
	ev := core.System(requestID).Event(auth.ActionEmailChanged, acc.ID, acc.Name)
	ev.Before = core.JSON(map[string]string{"email": acc.Email})
	ev.After = core.JSON(map[string]string{"email": address})

	err = s.Store.UpdateAccount(ctx, &changed, ev)
	if core.KindOf(err) == core.Exists {
		s.Log.WarnContext(ctx, "an account does not get the email address of its user, because another account has it", "account", acc.Name, "email", address,
			"fix", "if both are the same person, they can link the provider to the other account under Connections")

		return nil
	}

	if err != nil {
		return err
	}

	if verified {
		s.Auth.Mail(ctx, acc.Email, core.Notice{Subject: "Your email address was changed", Text: "Your address at " + p.Name + " has changed, so the account " +
			acc.Name + " now uses " + address + ".\n\nIf you did not expect this, contact an administrator of " + s.BaseURL + "."})
	}

	*acc = changed

	return nil
}

// confirm records in the actor's session that they have just signed in again.
func (s *Service) confirm(ctx context.Context, actor core.Actor, p *Provider, user *profile, proof core.Login) error {
	row, err := identityTable(s).Get(ctx, p.key(user))
	notTheirs := err == nil && (row.Owner != actor.AccountID || !actor.InPerson())
	if core.KindOf(err) == core.NotFound || notTheirs {
		return core.Errorf(core.Forbidden, "this account at %s is not linked to %s", p.Name, actor.Name).WithHint("sign in there with the linked account")
	}

	if err != nil {
		return err
	}

	if _, err := s.signIn(ctx, p, user, actor.RequestID); err != nil { // signIn also applies the user's current groups.
		return err
	}

	// The factor is replaced along with the time. Otherwise a weak sign-in would make an earlier strong one count as recent.
	l := actor.Login
	l.At = proof.At
	l.Factor = proof.Factor
	l.Recovery = false

	ev := actor.Event(auth.ActionSessionConfirmed, actor.AccountID, actor.Name)
	ev.Before = core.JSON(actor.Login)
	ev.After = core.JSON(l)

	if err := s.Store.WriteRecords(ctx, ev); err != nil {
		return err
	}

	return s.Store.UpdateSession(ctx, actor.SessionID, l)
}
