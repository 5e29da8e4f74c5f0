package auth

import (
	"context"

	"github.com/mcphub/mcphub/internal/hub"
)

// Login checks a password and starts a session. All failures return the same error and take the same time, whether or
// not the account exists.
func (s *Service) Login(ctx context.Context, user, password, requestID string) (*Session, error) {
	acc, err := s.checkPassword(ctx, user, password)
	if err != nil {
		return nil, err
	}

	return s.StartSession(ctx, acc, hub.Login{Method: "password"}, nil, requestID)
}

// checkPassword returns the account with a username or email address if the password is correct.
func (s *Service) checkPassword(ctx context.Context, user, password string) (*hub.Account, error) {
	acc, err := s.store.Account(ctx, user)
	if err != nil && hub.KindOf(err) != hub.NotFound {
		return nil, err
	}

	hash := s.dummy
	if err == nil && acc.PasswordHash != "" {
		hash = acc.PasswordHash
	}

	ok, verr := VerifyPassword(ctx, hash, password)
	if verr != nil {
		return nil, verr
	}

	if !ok && s.looks.take(s.now()) {
		if ok, verr = VerifyPassword(ctx, hash, byteOrderMark+password); verr != nil {
			return nil, verr
		}

		if ok && err == nil && !acc.Disabled {
			return acc, s.storeAsTyped(ctx, acc, password)
		}
	}

	if err != nil || !ok || acc.Disabled || acc.PasswordHash == "" {
		return nil, hub.Errorf(hub.Unauthenticated, "incorrect username or password").WithHint("to reset the password, an administrator can run: mcphub admin user password NAME")
	}

	return acc, nil
}

// passwordScopes are the scopes of a password sign-in.
func passwordScopes(a *hub.Account) []hub.Scope {
	if a.Role == hub.RoleAdmin {
		return []hub.Scope{hub.ScopeAdmin}
	}

	return []hub.Scope{hub.ScopePublish}
}
