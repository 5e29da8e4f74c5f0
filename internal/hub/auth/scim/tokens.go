package scim

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
)

const (
	tokenPrefix = "mcphp_"
	actorPrefix = "scim:"
	maxTokens   = 50
)

// Token is a credential that works for SCIM and for nothing else. It has no account, so it outlasts the administrator who created it.
type Token struct {
	ID       string    `json:"id"`
	Provider string    `json:"provider"`
	Expires  time.Time `json:"expiresAt,omitzero"`

	Creator core.Creator `json:"creator,omitzero"`
}

func (s *Service) provider(id string) *sso.Provider {
	if i := slices.IndexFunc(s.SSO.Providers, func(p *sso.Provider) bool { return p.ID == id }); i >= 0 {
		return s.SSO.Providers[i]
	}

	return nil
}

// CreateToken returns the secret of a new token for a provider. With a ttl of 0, the token does not expire.
func (s *Service) CreateToken(ctx context.Context, actor core.Actor, provider string, ttl time.Duration) (string, error) {
	all, err := s.Tokens(ctx, actor)
	if err != nil {
		return "", err
	}

	p := s.provider(provider)
	switch {
	case p == nil:
		return "", core.Errorf(core.NotFound, "this hub has no sign-in provider %.50q", provider).WithHint("use an id from the setting sso-providers")
	case !p.TrustsEmail():
		return "", core.Errorf(core.Invalid, "users of %s could not sign in to their provisioned accounts", p.Name).
			WithHint("add the option trust-email to the provider in sso-providers")
	case len(all) >= maxTokens:
		return "", core.Errorf(core.Conflict, "this hub has %d SCIM tokens, which is the limit", len(all)).WithHint("revoke one first")
	}

	secret := tokenPrefix + rand.Text() + rand.Text()
	t := Token{ID: core.NewID(), Provider: provider, Creator: actor.AsCreator()}
	if ttl > 0 {
		t.Expires = s.Now().Add(ttl)
	}

	ev := actor.Event("scim.token_created", t.ID, provider)
	ev.After = core.JSON(t)

	return secret, tokenTable(s).Save(ctx, &core.Row[Token]{
		Key:       digest.SHA256([]byte(secret)),
		Value:     t,
		ExpiresAt: t.Expires,
	}, ev)
}

// Tokens lists the tokens for an administrator, the oldest first.
func (s *Service) Tokens(ctx context.Context, actor core.Actor) ([]*core.Row[Token], error) {
	if !actor.Admin() {
		return nil, core.Errorf(core.Forbidden, "only administrators can manage SCIM tokens")
	}

	rows, err := core.Collect(tokenTable(s).All(ctx, core.Query{}))
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		if err := row.Value.Creator.Complete(ctx, s.Store, row.Value.ID); err != nil {
			return nil, err
		}
	}

	return rows, nil
}

// RevokeToken ends a token. Its users and groups stay.
func (s *Service) RevokeToken(ctx context.Context, actor core.Actor, id string) error {
	all, err := s.Tokens(ctx, actor)
	if err != nil {
		return err
	}

	for _, row := range all {
		if row.Value.ID == id {
			return tokenTable(s).Delete(ctx, row, actor.Event("scim.token_revoked", id, row.Value.Provider))
		}
	}

	return core.Errorf(core.NotFound, "no SCIM token has the ID %.60q", id).WithHint("list the tokens: mcphub admin scim list")
}

func tokenRequiredError() error {
	return core.Errorf(core.Unauthenticated, "this request needs a valid SCIM token; sessions and API keys do not work here").
		WithHint("create one on the server: mcphub admin scim token PROVIDER")
}

// Actor returns the actor for an Authorization header with a SCIM token. It has no role and no scope.
func (s *Service) Actor(ctx context.Context, header, requestID string) (core.Actor, error) {
	scheme, secret, _ := strings.Cut(header, " ")
	secret = strings.TrimSpace(secret)
	if !strings.EqualFold(scheme, "Bearer") || !strings.HasPrefix(secret, tokenPrefix) {
		return core.Actor{}, tokenRequiredError()
	}

	row, err := tokenTable(s).Get(ctx, digest.SHA256([]byte(secret)))
	if core.KindOf(err) == core.NotFound {
		return core.Actor{}, tokenRequiredError()
	}

	if err != nil {
		return core.Actor{}, err
	}

	name := actorPrefix + row.Value.Provider

	return core.Actor{AccountID: name, Name: name, KeyID: row.Value.ID, RequestID: requestID}, nil
}

// authorize accepts only the result of Actor, and only while the hub has the provider of the token.
func (s *Service) authorize(actor core.Actor) (caller, error) {
	id, ok := strings.CutPrefix(actor.AccountID, actorPrefix)

	p := s.provider(id)
	if !ok || p == nil {
		return caller{}, tokenRequiredError()
	}

	return caller{actor, p}, nil
}
