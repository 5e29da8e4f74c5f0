package auth

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// RepeatWindow is how long a request for tokens can be repeated. Two machines of an application, two tabs of a browser, and a retry
// after a lost answer all send the same single-use secret twice.
const RepeatWindow = time.Minute

// Refresh exchanges a refresh token for the next one. Within RepeatWindow, a repeated request gets the same next token, unless that
// was used. Any other second use means that the token was copied, and ends the session.
func (s *Sessions) Refresh(ctx context.Context, refresh, requestID string) (*Session, error) {
	return s.RefreshOnce(ctx, refresh, "")
}

// RefreshOnce is Refresh with an idempotency key, which may be empty. A request with the same key can also be repeated after
// RepeatWindow: a thief who copied the token earlier does not know that key.
func (s *Sessions) RefreshOnce(ctx context.Context, refresh, key string) (*Session, error) {
	attempt := ""
	if key != "" {
		attempt = hashSecret(key)
	}

	session, err := s.rotate(ctx, refresh, attempt)
	if core.KindOf(err) != core.NotFound {
		return session, err
	}

	session, err = s.repeat(ctx, s.successorOf(refresh), attempt)
	if core.KindOf(err) != core.NotFound {
		return session, err
	}

	// Spending a used token ends its session. A client that disconnects must not prevent that.
	_, err = s.store.Spend(context.WithoutCancel(ctx), hashSecret(refresh), s.now())
	if err != nil && core.KindOf(err) != core.NotFound && core.KindOf(err) != core.Conflict {
		return nil, err
	}

	return nil, invalidRefreshError().WithCause(err)
}

func invalidRefreshError() *core.Error {
	return core.Errorf(core.Unauthenticated, "the refresh token is invalid, expired or already used").WithHint("sign in again: mcpm login")
}

// successorOf derives the next refresh token with the hub's key. So all hubs on a database give a repeated request the same
// answer, and none has to store it.
func (s *Sessions) successorOf(refresh string) string {
	mac := hmac.New(sha256.New, s.signer.key.Seed())
	mac.Write([]byte("next refresh token " + refresh))

	return refreshPrefix + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// rotate replaces an unused refresh token by its successor. It fails with NotFound if there is no such token.
func (s *Sessions) rotate(ctx context.Context, refresh, attempt string) (*Session, error) {
	t, err := s.store.TokenByHash(ctx, hashSecret(refresh), s.now())
	if err != nil {
		return nil, err
	}

	acc, err := s.holderOf(ctx, t)
	if err != nil {
		return nil, err
	}

	if t.Login.Application == "" { // The role may have changed.
		t.Scopes = s.auth.Policy.sessionScopes(acc, t.Login)
	}

	successor := s.successorOf(refresh)
	next := s.refreshToken(successor, t)
	next.Attempt = attempt

	if err := s.store.Rotate(ctx, t.Hash, next, s.now()); err != nil {
		return nil, err
	}

	return s.sessionOf(acc, next, successor)
}

// Repeat returns a refresh token that was just issued once more, with a new access token. It fails with NotFound after
// RepeatWindow, and if the token was used or its session has ended.
func (s *Sessions) Repeat(ctx context.Context, refresh string) (*Session, error) {
	return s.repeat(ctx, refresh, "")
}

func (s *Sessions) repeat(ctx context.Context, refresh, attempt string) (*Session, error) {
	t, err := s.store.TokenByHash(ctx, hashSecret(refresh), s.now())
	if err != nil {
		return nil, err
	}

	sameAttempt := attempt != "" && attempt == t.Attempt
	if !sameAttempt && s.now().Sub(t.CreatedAt) >= RepeatWindow {
		return nil, core.Errorf(core.NotFound, "the request can no longer be repeated")
	}

	acc, err := s.holderOf(ctx, t)
	if err != nil {
		return nil, err
	}

	return s.sessionOf(acc, t, refresh)
}

// holderOf returns the account of a refresh token if its session may continue.
func (s *Sessions) holderOf(ctx context.Context, t *core.Token) (*core.Account, error) {
	if t.Kind != core.TokenRefresh {
		return nil, invalidRefreshError()
	}

	acc, err := s.store.Account(ctx, t.AccountID)
	if err != nil && core.KindOf(err) != core.NotFound {
		return nil, err
	}

	if acc == nil || acc.Disabled {
		return nil, core.Errorf(core.Unauthenticated, "this account is disabled or was deleted").WithCause(err)
	}

	local := t.Login.Application == "" && slices.Contains([]string{"", MethodPassword, MethodPasskey}, t.Login.Method)
	if local && s.auth.options.ProvidersOnly {
		return nil, core.Errorf(core.Unauthenticated, "this hub now only supports single sign-on").WithHint("sign in again: mcpm login")
	}

	return acc, nil
}
