package auth

import (
	"context"
	"errors"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Accounts creates accounts, and looks after their passwords, addresses, and personal data.
type Accounts struct {
	auth  *Service
	store Store
	now   func() time.Time

	setup   sync.Mutex // setup is held while the first administrator is created.
	exports []export
}

// NewAccount has the data for a new account.
type NewAccount struct {
	Name, Email, Password string
	Role                  core.Role
	NoPassword            bool // NoPassword is for a user who sets one with a reset link, or uses single sign-on.
}

// Create validates and stores a new account. The caller checks permissions.
func (s *Accounts) Create(ctx context.Context, actor core.Actor, n NewAccount) (*core.Account, error) {
	a, err := s.prepare(ctx, n)
	if err != nil {
		return nil, err
	}

	return a, s.store.CreateAccount(ctx, a, s.auth.event(core.ActionAccountCreated, actor.AccountID, actor.Name, a.ID, a.Name, actor.RequestID)) //nolint:forbidigo // Administrators may choose any name.
}

// prepare validates the data for a new account. Its error has an issue for each invalid field.
func (s *Accounts) prepare(ctx context.Context, n NewAccount) (*core.Account, error) {
	name, nameErr := validName(n)

	var (
		hash string
		err  error
	)

	if !n.NoPassword {
		hash, err = s.newPasswordHash(ctx, n.Password)
	}

	if err != nil && core.KindOf(err) != core.Invalid {
		return nil, err
	}

	if err := joinFieldErrors(nameErr, validEmail(n.Email), err); err != nil {
		return nil, err
	}

	if n.Role == "" {
		n.Role = core.RoleUser
	}

	return &core.Account{
		ID:           core.NewID(),
		Name:         name,
		Email:        strings.ToLower(n.Email),
		PasswordHash: hash,
		Role:         n.Role,
		CreatedAt:    s.now(),
	}, nil
}

func validName(n NewAccount) (string, error) {
	name, err := core.ParseAccountName(n.Name, true)
	if err != nil {
		return "", fieldError("name", "invalid username %q: use 2 to %d characters from a-z, 0-9 and single hyphens", n.Name, core.MaxScope)
	}

	if _, err := core.ParseAccountName(name, n.Role == core.RoleAdmin); err != nil {
		return "", fieldError("name", "the username %q is reserved", name).WithHint("choose another username")
	}

	return name, nil
}

func validEmail(email string) error {
	addr, err := mail.ParseAddress(email)
	if err != nil || addr.Address != email || len(email) > 254 {
		return fieldError("email", "%q is not a valid email address", email)
	}

	return nil
}

// fieldError is an error about one field of a form.
func fieldError(field, format string, args ...any) *core.Error {
	e := core.Errorf(core.Invalid, format, args...)
	return e.WithIssues([]core.Issue{{Path: field, Message: e.Message, Severity: core.SeverityError}})
}

// joinFieldErrors returns the first error, with the issues of all.
func joinFieldErrors(errs ...error) error {
	var all *core.Error

	for _, err := range errs {
		e := new(core.Error)
		if !errors.As(err, &e) {
			continue
		}

		if all == nil {
			first := *e
			all = &first

			continue
		}

		all.Issues = append(slices.Clip(all.Issues), e.Issues...)
	}

	if all == nil {
		return nil
	}

	return all
}

// ActionPasswordReset is the event of a password that was set with a link.
const ActionPasswordReset = "account.password_reset"

// SetPassword sets an account's password and ends its sessions.
func (s *Accounts) SetPassword(ctx context.Context, actor core.Actor, a *core.Account, password string) error {
	hash, err := s.newPasswordHash(ctx, password)
	if err != nil {
		return err
	}

	if err := s.storePassword(ctx, a, hash, actor.Event(core.ActionAccountUpdated, a.ID, a.Name)); err != nil {
		return err
	}

	s.auth.sendSecurityAlert(ctx, a, "Your password was changed", "The password of your account was changed. All other sessions have ended.")

	return nil
}

// storePassword reads the account again, so that it does not undo what changed while the password was hashed.
func (s *Accounts) storePassword(ctx context.Context, a *core.Account, hash string, ev core.Event) error {
	current, err := s.store.Account(ctx, a.ID)
	if err != nil {
		return err
	}

	*a = *current
	a.PasswordHash = hash
	ev.After = core.JSON(map[string]string{"password": "changed"})

	return s.store.UpdateAccount(ctx, a, ev)
}

// ChangePassword changes the actor's password, ends all sessions, and starts a new one. It fails with Invalid if old is
// incorrect or the new password violates the rules. It fails with Forbidden for API keys and applications, so that a leaked
// token cannot take over the account. Accounts with a second factor or without a password need a recent confirmation.
func (s *Accounts) ChangePassword(ctx context.Context, actor core.Actor, old, password string) (*Session, error) {
	if actor.KeyID != "" {
		return nil, core.Errorf(core.Forbidden, "API keys can't change the password").WithHint("sign in with your password")
	}

	a, err := s.PasswordOwner(ctx, actor)
	if err != nil {
		return nil, err
	}

	if a.PasswordHash != "" {
		_, err = s.auth.Sessions.CheckPassword(ctx, a.ID, old)
	}

	if core.KindOf(err) == core.Unauthenticated {
		return nil, fieldError("old", "the current password is incorrect").WithCause(errWrongSecret)
	}

	if err != nil {
		return nil, err
	}

	if err := s.SetPassword(ctx, actor, a, password); err != nil {
		return nil, err
	}

	// The new session keeps the old Login, because a password must not count as a fresh proof of the second factor.
	return s.auth.Sessions.Start(ctx, a, actor.Login, nil, actor.RequestID)
}

// PasswordOwner returns the account of an actor who may use ChangePassword now.
func (s *Accounts) PasswordOwner(ctx context.Context, actor core.Actor) (*core.Account, error) {
	a, err := s.auth.Factors.ownAccount(ctx, actor)
	if err != nil {
		return nil, err
	}

	if err := s.auth.checkLocalSignIn(); err != nil {
		return nil, err
	}

	hasFactor, err := s.auth.Sessions.lacksFactor(ctx, a, core.Login{})
	if err == nil && (hasFactor || a.PasswordHash == "") {
		return s.auth.Factors.ConfirmedAccount(ctx, actor)
	}

	return a, err
}

// SetDisabled disables or enables an account. Disabling it revokes all its sessions and keys.
func (s *Accounts) SetDisabled(ctx context.Context, actor core.Actor, a *core.Account, disabled bool) error {
	ev := actor.Event(core.ActionAccountUpdated, a.ID, a.Name)
	ev.Before = core.JSON(map[string]bool{"disabled": a.Disabled})
	ev.After = core.JSON(map[string]bool{"disabled": disabled})

	changed := a.Disabled != disabled
	a.Disabled = disabled

	if err := s.store.UpdateAccount(ctx, a, ev); err != nil {
		return err
	}

	if !changed {
		return nil
	}

	if disabled {
		s.auth.sendSecurityAlert(ctx, a, "Your account was disabled", "An administrator disabled your account and revoked its sessions and API keys.")
	} else {
		s.auth.sendSecurityAlert(ctx, a, "Your account was enabled", "An administrator enabled your account again.")
	}

	return nil
}

// SetupToken returns a one-time secret to create the first administrator, or "" if there is one.
func (s *Accounts) SetupToken(ctx context.Context) (string, error) {
	needed, err := s.NeedsAdmin(ctx)
	if err != nil {
		return "", err
	}

	if !needed {
		return "", nil
	}

	secret := newSecret(setupPrefix)
	now := s.now()

	return secret, s.store.CreateToken(ctx, &core.Token{
		ID:        core.NewID(),
		Kind:      core.TokenSetup,
		Name:      "first administrator",
		Hash:      hashSecret(secret),
		Prefix:    secret[:10],
		CreatedAt: now,
		ExpiresAt: now.Add(SetupTTL),
	}, core.Event{})
}

// CheckSetup returns a Gone error unless secret is valid for creating the first administrator.
func (s *Accounts) CheckSetup(ctx context.Context, secret string) error {
	needed, err := s.NeedsAdmin(ctx)
	if err != nil {
		return err
	}

	if !needed {
		return setupLinkGoneError()
	}

	t, err := s.store.TokenByHash(ctx, hashSecret(secret), s.now())
	if core.KindOf(err) == core.NotFound || (err == nil && t.Kind != core.TokenSetup) {
		return setupLinkGoneError()
	}

	return err
}

func setupLinkGoneError() error {
	return core.Errorf(core.Gone, "this setup link was already used or has expired, or the hub already has an administrator").
		WithHint("create an administrator on the server: mcphub admin user add NAME --email ADDRESS --admin")
}

// Setup creates the first administrator. It uses up the link before it stores the account, so that the link cannot be
// used twice at the same time, but after validation, so that invalid input does not use it up. It runs once at a time:
// each start of the hub creates a new link.
func (s *Accounts) Setup(ctx context.Context, secret string, n NewAccount, requestID string) (*core.Account, error) {
	if err := s.CheckSetup(ctx, secret); err != nil {
		return nil, err
	}

	n.Role = core.RoleAdmin

	a, err := s.prepare(ctx, n)
	if err != nil {
		return nil, err
	}

	s.setup.Lock()
	defer s.setup.Unlock()

	if err := s.CheckSetup(ctx, secret); err != nil {
		return nil, err
	}

	for _, ref := range []string{a.Name, a.Email} {
		_, err := s.store.Account(ctx, ref)
		if err == nil {
			return nil, core.Errorf(core.Exists, "an account with the username or email address %q already exists", ref).WithHint("choose another one")
		}

		if core.KindOf(err) != core.NotFound {
			return nil, err
		}
	}

	_, err = s.store.Spend(ctx, hashSecret(secret), s.now())
	if k := core.KindOf(err); k == core.Conflict || k == core.NotFound {
		return nil, setupLinkGoneError() // Another hub on this database used the link first.
	}

	if err != nil {
		return nil, err
	}

	return a, s.store.CreateAccount(ctx, a, s.auth.event(core.ActionAccountCreated, "", "setup link", a.ID, a.Name, requestID)) //nolint:forbidigo // It creates the first administrator.
}

// NeedsAdmin reports whether the hub has no enabled administrator.
func (s *Accounts) NeedsAdmin(ctx context.Context) (bool, error) {
	n, err := s.store.CountAccounts(ctx, core.AccountQuery{Role: core.RoleAdmin, Enabled: true})
	return err == nil && n == 0, err
}
