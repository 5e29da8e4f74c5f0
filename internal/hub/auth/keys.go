package auth

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Keys issues, checks, and revokes the credentials of programs: API keys, and tokens for the container registry.
type Keys struct {
	auth   *Service
	store  Store
	signer *signer
	now    func() time.Time
}

func (s *Keys) keyActor(ctx context.Context, secret, requestID string) (lookup, error) {
	if hasBadChecksum(secret) {
		return lookup{}, core.Errorf(core.Unauthenticated, "the checksum of the API key is wrong").WithHint("copy the key again")
	}

	t, err := s.store.TokenByHash(ctx, hashSecret(secret), s.now())
	noKey := err == nil && t.Kind != core.TokenAPIKey && t.Kind != core.TokenGuest
	if core.KindOf(err) == core.NotFound || noKey {
		return lookup{}, core.Errorf(core.Unauthenticated, "the API key is invalid, revoked or expired").
			WithHint("create a new API key on your account page")
	}

	if err != nil {
		return lookup{}, err
	}

	a, err := s.actorOfToken(ctx, t, requestID)
	if err != nil {
		return lookup{}, err
	}

	if s.now().Sub(t.LastUsed) >= time.Minute {
		// Recording the last use is optional, so a database that cannot write neither fails nor stalls a read.
		short, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()

		_ = s.store.TouchToken(short, t.ID, s.now())
	}

	return lookup{Actor: a, Until: t.ExpiresAt, uncacheable: t.Guest != nil}, nil
}

// actorOfToken returns the actor of a valid API key or guest token.
func (s *Keys) actorOfToken(ctx context.Context, t *core.Token, requestID string) (a core.Actor, err error) {
	if address := core.ClientOf(ctx).Address; !allowsAddress(t.Limit, address) {
		return a, core.Errorf(core.Unauthenticated, "this API key can't be used from the address %q", address).
			WithHint("create an API key that allows this address")
	}

	if t.Guest != nil {
		if err := s.auth.GuestInForce(ctx, t.Guest.ID, t.Guest.Grants); core.KindOf(err) == core.Forbidden {
			return a, core.Errorf(core.Unauthenticated, "this token has ended: %v", err).WithHint("ask an owner of the server")
		} else if err != nil {
			return a, err
		}

		a = core.Actor{AccountID: t.Guest.ID, Name: t.Name, Role: core.RoleUser, Grants: t.Guest.Grants, RequestID: requestID}
	} else if a, err = s.auth.accountActor(ctx, t.AccountID, requestID); err != nil {
		return core.Actor{}, err
	}

	a.Scopes = t.Scopes
	a.KeyID = t.ID
	a.Limit = t.Limit
	a.Build = t.Build

	if t.Guest == nil && t.Limit != nil && len(t.Limit.Targets) > 0 {
		limit := *t.Limit
		if limit.Targets, err = s.store.CurrentNames(ctx, limit.Targets...); err != nil {
			return core.Actor{}, err
		}

		a.Limit = &limit
	}

	// Organization rules do not apply to a guest. Its token lasts minutes, and GuestInForce has checked the owner who admitted it.
	if t.Guest != nil {
		return a, nil
	}

	return s.auth.Policy.applyOrganizationRules(ctx, a, s.auth.Policy.credentialOf(ctx, a, t))
}

// KeyRequest describes a new API key.
type KeyRequest struct {
	Name   string
	Scopes []core.Scope  // Scopes defaults to what the actions of Limit need, or to read.
	TTL    time.Duration // TTL is 0 for a key that never expires.
	Limit  core.Limit
}

// New is Create for a key without limits.
func (s *Keys) New(ctx context.Context, actor core.Actor, name string, scopes []core.Scope, ttl time.Duration) (*core.Token, string, error) {
	return s.Create(ctx, actor, KeyRequest{Name: name, Scopes: scopes, TTL: ttl})
}

// Create creates an API key for the actor's account. Its scopes must be a subset of the actor's. The secret is only
// returned once. It fails with Forbidden for applications, and for keys that have limits or lack the admin scope, so that
// a leaked key cannot create others.
func (s *Keys) Create(ctx context.Context, actor core.Actor, r KeyRequest) (*core.Token, string, error) {
	switch {
	case actor.Anonymous() || actor.AccountID == "anonymous":
		return nil, "", core.Errorf(core.Unauthenticated, "API keys require an account").WithHint("sign in: mcpm login")
	case actor.KeyID != "" && (!actor.Admin() || actor.Limit != nil):
		return nil, "", core.Errorf(core.Forbidden, "API keys can't create other API keys").WithHint("sign in with your password: mcpm login")
	case actor.Login.Application != "" && !actor.Admin():
		return nil, "", core.Errorf(core.Forbidden, "connected applications can't create API keys").WithHint("create the key on your account page")
	}

	limit, err := parseLimit(r.Limit)
	if err != nil {
		return nil, "", err
	}

	scopes, err := keyScopes(actor, r)
	if err != nil {
		return nil, "", err
	}

	if err := s.auth.Policy.requirePasskeyForKey(ctx, actor, scopes); err != nil {
		return nil, "", err
	}

	if err := s.auth.Policy.checkKeyLife(ctx, actor, limit, r.TTL); err != nil {
		return nil, "", err
	}

	t := &core.Token{AccountID: actor.AccountID, Name: r.Name, Scopes: scopes, TokenDetails: core.TokenDetails{Limit: limit}}

	return s.issueKey(ctx, actor, t, r.TTL)
}

func keyScopes(actor core.Actor, r KeyRequest) ([]core.Scope, error) {
	needed := core.ScopeRead
	if slices.ContainsFunc(r.Limit.Actions, func(p core.Permission) bool { return p.Scope() == core.ScopePublish }) {
		needed = core.ScopePublish
	}

	scopes := r.Scopes
	if len(scopes) == 0 {
		scopes = []core.Scope{needed}
	}

	for _, scope := range scopes {
		if !slices.Contains(core.Scopes, scope) {
			return nil, core.Errorf(core.Invalid, "unknown scope %q: use read, publish or admin", scope)
		}

		if !actor.Can(scope) {
			return nil, core.Errorf(core.Forbidden, "you can't grant the scope %q because you don't have it", scope)
		}
	}

	if !(core.Actor{Scopes: scopes}).Can(needed) {
		return nil, core.Errorf(core.Invalid, "the actions of this key need the scope %q", needed)
	}

	return scopes, nil
}

// Issue creates a key for an account without checking permissions, which the caller must do.
func (s *Keys) Issue(ctx context.Context, actor core.Actor, accountID, name string, scopes []core.Scope, ttl time.Duration) (*core.Token, string, error) {
	return s.issueKey(ctx, actor, &core.Token{AccountID: accountID, Name: name, Scopes: scopes}, ttl)
}

func (s *Keys) issueKey(ctx context.Context, actor core.Actor, t *core.Token, ttl time.Duration) (*core.Token, string, error) {
	t.Kind = core.TokenAPIKey
	t.Creator = actor.AsCreator()

	secret, err := s.storeKey(ctx, actor, t, ttl)
	if err != nil {
		return nil, "", err
	}

	s.auth.Notify(ctx, t.AccountID, core.Notice{Subject: "New API key", Text: fmt.Sprintf(
		"The API key %q (%s...) was created for your account.\n\nIf you did not expect this, "+
			"revoke it on your account page and change your password.", t.Name, t.Prefix)})

	return t, secret, nil
}

// IssueGuestToken creates a token for a caller without an account, whose rights the caller has established. It can only
// do the given actions.
func (s *Keys) IssueGuestToken(
	ctx context.Context, name string, g core.Guest, actions []core.Permission, build *core.Build, ttl time.Duration, requestID string,
) (*core.Token, string, error) {
	limit := &core.Limit{Actions: actions}
	for _, grant := range g.Grants {
		limit.Targets = append(limit.Targets, grant.Target)
	}

	t := &core.Token{
		AccountID:    g.ID,
		Kind:         core.TokenGuest,
		Name:         name,
		Scopes:       []core.Scope{core.ScopePublish},
		LastUsed:     s.now(),
		TokenDetails: core.TokenDetails{Limit: limit, Build: build, Guest: &g},
	}
	secret, err := s.storeKey(ctx, core.Actor{AccountID: g.ID, Name: name, RequestID: requestID}, t, ttl)

	return t, secret, err
}

// storeKey completes and stores a token, and returns its secret.
func (s *Keys) storeKey(ctx context.Context, actor core.Actor, t *core.Token, ttl time.Duration) (string, error) {
	secret := newKeySecret()

	t.ID = core.NewID()
	t.Hash = hashSecret(secret)
	t.Prefix = secret[:len(KeyPrefix)+4]
	t.CreatedAt = s.now()
	if ttl > 0 {
		t.ExpiresAt = t.CreatedAt.Add(ttl)
	}

	ev := s.auth.event(core.ActionTokenCreated, actor.AccountID, actor.Name, t.ID, t.Name, actor.RequestID)

	if actor.AccountID != t.AccountID {
		owner, err := s.store.Account(ctx, t.AccountID)
		if err != nil {
			return "", err
		}

		ev.Reason = "for " + owner.Name
	}

	ev.After = core.JSON(struct {
		Account string       `json:"account"`
		Scopes  []core.Scope `json:"scopes"`
		Expires time.Time    `json:"expiresAt,omitzero"`
		Limit   *core.Limit  `json:"limit,omitempty"`
		Build   *core.Build  `json:"build,omitempty"`
	}{t.AccountID, t.Scopes, t.ExpiresAt, t.Limit, t.Build})

	if err := s.store.CreateToken(ctx, t, ev); err != nil {
		return "", err
	}

	return secret, nil
}

// RevokeLeaked revokes a key that was found in a public place, and notifies its owner. It ignores unknown keys.
func (s *Keys) RevokeLeaked(ctx context.Context, secret, place, requestID string) error {
	if !strings.HasPrefix(secret, KeyPrefix) || hasBadChecksum(secret) {
		return nil
	}

	t, err := s.store.TokenByHash(ctx, hashSecret(secret), s.now())
	if err == nil {
		err = s.auth.revoke(ctx, core.System(requestID), t, "reported by a secret scanner: "+place)
	}

	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}

	if t.Guest != nil {
		return nil
	}

	s.auth.Notify(ctx, t.AccountID, core.Notice{Subject: "Leaked API key revoked", Text: fmt.Sprintf(
		"A secret scanner found your API key %q (%s...), so it was revoked.\n\nFound at: %s\n\nCheck the "+
			"recent versions of your servers, and create a new key on your account page.",
		t.Name, t.Prefix, place)})

	return nil
}

// List lists the API keys of the actor's account. Keys without the admin scope only see themselves.
func (s *Keys) List(ctx context.Context, actor core.Actor) ([]*core.Token, error) {
	if actor.Anonymous() {
		return nil, core.Errorf(core.Unauthenticated, "API keys require an account").WithHint("sign in: mcpm login")
	}

	all, err := s.ListOf(ctx, actor.AccountID)
	if err != nil {
		return all, err
	}

	if actor.KeyID == "" || actor.Admin() {
		return all, nil
	}

	return slices.DeleteFunc(all, func(t *core.Token) bool { return t.ID != actor.KeyID }), nil
}

// Revoke revokes one of the actor's keys. Keys without the admin scope can only revoke themselves, so that a leaked
// key cannot lock out its owner.
func (s *Keys) Revoke(ctx context.Context, actor core.Actor, id string) error {
	if actor.Anonymous() {
		return core.Errorf(core.Unauthenticated, "API keys require an account").WithHint("sign in: mcpm login")
	}

	if actor.KeyID != "" && actor.KeyID != id && !actor.Admin() {
		return core.Errorf(core.Forbidden, "API keys can only revoke themselves").WithHint("sign in with your password: mcpm login")
	}

	return s.store.RevokeToken(ctx, actor.AccountID, id, s.auth.event(core.ActionTokenRevoked, actor.AccountID, actor.Name, id, "", actor.RequestID))
}

// ListOf lists the API keys of an account. The caller checks permissions.
func (s *Keys) ListOf(ctx context.Context, accountID string) ([]*core.Token, error) {
	keys, err := s.store.TokensOf(ctx, accountID, s.now())
	if err != nil {
		return nil, err
	}

	for _, key := range keys {
		if err := key.Creator.Complete(ctx, s.store, key.ID); err != nil {
			return nil, err
		}
	}

	return keys, nil
}

// RevokeOf revokes a key of an account, and appends ev. The caller checks permissions.
func (s *Keys) RevokeOf(ctx context.Context, accountID, id string, ev core.Event) error {
	return s.store.RevokeToken(ctx, accountID, id, ev)
}
