package auth

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
)

func (s *Service) keyActor(ctx context.Context, secret, requestID string) (hub.Actor, error) {
	t, err := s.store.TokenByHash(ctx, hashSecret(secret), s.now())
	if hub.KindOf(err) == hub.NotFound || (err == nil && t.Kind != hub.TokenAPIKey) {
		return hub.Actor{}, hub.Errorf(hub.Unauthenticated, "the API key is invalid, revoked or expired").
			WithHint("create a new API key on your account page")
	}

	if err != nil {
		return hub.Actor{}, err
	}

	a, err := s.accountActor(ctx, t.AccountID, requestID)
	if err != nil {
		return hub.Actor{}, err
	}

	a.Scopes, a.KeyID, a.Limit, a.Build = t.Scopes, t.ID, t.Limit, t.Build
	if s.now().Sub(t.LastUsed) >= time.Minute {
		// Recording the last use is optional, so a database that cannot write neither fails nor stalls a read.
		short, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()

		_ = s.store.TouchToken(short, t.ID, s.now())
	}

	return a, nil
}

// NewKey creates an API key for the actor's account. Its scopes must be a subset of the actor's. The secret is only
// returned once. It fails with Forbidden for anonymous requests, and for keys without the admin scope, so that a leaked
// key cannot create others.
func (s *Service) NewKey(ctx context.Context, actor hub.Actor, name string, scopes []hub.Scope, ttl time.Duration) (*hub.Token, string, error) {
	if actor.Anonymous() || actor.AccountID == "anonymous" {
		return nil, "", hub.Errorf(hub.Unauthenticated, "API keys require an account").WithHint("sign in: mcpm login")
	}

	if actor.KeyID != "" && !actor.Admin() {
		return nil, "", hub.Errorf(hub.Forbidden, "API keys can't create other API keys").WithHint("sign in with your password: mcpm login")
	}

	if len(scopes) == 0 {
		scopes = []hub.Scope{hub.ScopeRead}
	}

	for _, scope := range scopes {
		if !slices.Contains(hub.Scopes, scope) {
			return nil, "", hub.Errorf(hub.Invalid, "unknown scope %q: use read, publish or admin", scope)
		}

		if !actor.Can(scope) {
			return nil, "", hub.Errorf(hub.Forbidden, "you can't grant the scope %q because you don't have it", scope)
		}
	}

	return s.IssueKey(ctx, actor, actor.AccountID, name, scopes, ttl)
}

// IssueKey creates a key for an account without checking permissions, which the caller must do.
func (s *Service) IssueKey(ctx context.Context, actor hub.Actor, accountID, name string, scopes []hub.Scope, ttl time.Duration) (*hub.Token, string, error) {
	secret := newSecret(KeyPrefix)
	now := s.now()

	t := &hub.Token{ID: hub.NewID(), AccountID: accountID, Kind: hub.TokenAPIKey, Name: name, Hash: hashSecret(secret),
		Prefix: secret[:len(KeyPrefix)+4], Scopes: scopes, CreatedAt: now}
	if ttl > 0 {
		t.ExpiresAt = now.Add(ttl)
	}

	ev := s.event(hub.ActionTokenCreated, actor.AccountID, actor.Name, t.ID, name, actor.RequestID)
	if err := s.store.CreateToken(ctx, t, ev); err != nil {
		return nil, "", err
	}

	return t, secret, nil
}

// Keys lists the API keys of the actor's account. Keys without the admin scope only see themselves.
func (s *Service) Keys(ctx context.Context, actor hub.Actor) ([]*hub.Token, error) {
	if actor.Anonymous() {
		return nil, hub.Errorf(hub.Unauthenticated, "API keys require an account").WithHint("sign in: mcpm login")
	}

	all, err := s.store.TokensOf(ctx, actor.AccountID, s.now())
	if err != nil || actor.KeyID == "" || actor.Admin() {
		return all, err
	}

	return slices.DeleteFunc(all, func(t *hub.Token) bool { return t.ID != actor.KeyID }), nil
}

// RevokeKey revokes one of the actor's keys. Keys without the admin scope can only revoke themselves, so that a leaked
// key cannot lock out its owner.
func (s *Service) RevokeKey(ctx context.Context, actor hub.Actor, id string) error {
	if actor.Anonymous() {
		return hub.Errorf(hub.Unauthenticated, "API keys require an account").WithHint("sign in: mcpm login")
	}

	if actor.KeyID != "" && actor.KeyID != id && !actor.Admin() {
		return hub.Errorf(hub.Forbidden, "API keys can only revoke themselves").WithHint("sign in with your password: mcpm login")
	}

	return s.store.RevokeToken(ctx, actor.AccountID, id, s.event(hub.ActionTokenRevoked, actor.AccountID, actor.Name, id, "", actor.RequestID))
}
