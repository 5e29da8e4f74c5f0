package oauth

import (
	"context"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// A token for a client or a resource is the session's token, encrypted for that client or resource. The API's refresh route,
// cookies, and docker login do not decrypt it, so they refuse it without a check of their own.
const (
	refreshPrefix  = "mcphor_"
	resourcePrefix = "mcphoa_"
)

// Tokens is the response of the token endpoint.
type Tokens struct {
	Access    string `json:"access_token"`
	Type      string `json:"token_type"`
	ExpiresIn int    `json:"expires_in"`
	Refresh   string `json:"refresh_token,omitempty"`
	Scope     string `json:"scope"`
}

// Token answers a request to the token endpoint.
func (s *Service) Token(ctx context.Context, cred Credentials, form url.Values, requestID string) (*Tokens, error) {
	if err := refuseDuplicates(form); err != nil {
		return nil, err
	}

	if form.Get("grant_type") == grantAssertion && s.takesAssertions() {
		return s.redeemAssertion(ctx, cred, form, requestID)
	}

	c, err := s.authenticate(ctx, cred)
	if err != nil {
		return nil, err
	}

	var session *auth.Session

	ctx = context.WithoutCancel(ctx) // The exchange finishes even if the client disconnects, so that a code is never half used.

	grant := form.Get("grant_type")
	switch grant {
	case grantCode:
		session, err = s.redeemCode(ctx, c, form, requestID)
	case grantDevice:
		session, err = s.redeemDevice(ctx, c, form, requestID)
	case grantRefresh:
		session, err = s.refresh(ctx, c, form, requestID)
	default:
		err = refuse(UnsupportedGrant, "grant_type %.50q is not supported: use %s", grant, strings.Join(grantTypes, ", "))
	}

	if err != nil {
		return nil, asInvalidGrant(err)
	}

	return s.tokens(c, session), nil
}

func asInvalidGrant(err error) error {
	if core.KindOf(err) == core.Unauthenticated {
		return refuse(InvalidGrant, "%v", err)
	}

	return err
}

func (s *Service) tokens(c Client, session *auth.Session) *Tokens {
	t := &Tokens{
		Access:    session.Access,
		Type:      "Bearer",
		ExpiresIn: int(session.Expires.Sub(s.Now()).Seconds()),
		Refresh:   session.Refresh,
	}

	for _, scope := range core.Scopes {
		if (core.Actor{Scopes: session.Scopes}).Can(scope) {
			t.Scope = strings.TrimSpace(t.Scope + " " + string(scope))
		}
	}

	if !c.BuiltIn() {
		t.Refresh = refreshPrefix + s.Auth.Encrypt(refreshPrefix+c.ID, t.Refresh)
	}

	if session.Login.Resource != "" { // All resources share one key. ActorAt compares the resource of the session.
		t.Access = resourcePrefix + s.Auth.Encrypt(resourcePrefix+s.MCP(), t.Access)
	}

	return t
}

// unwrap returns the session's token if a token was encrypted for an owner, and otherwise the token as it is.
func (s *Service) unwrap(prefix, owner, token string) (string, bool) {
	if encrypted, found := strings.CutPrefix(token, prefix); found {
		if inner, ok := s.Auth.Decrypt(prefix+owner, encrypted); ok {
			return inner, true
		}
	}

	return token, false
}

// refreshTokenOf returns the session's refresh token, and whether it is one of the client.
func (s *Service) refreshTokenOf(c Client, token string) (string, bool) {
	if c.BuiltIn() {
		return token, true
	}

	return s.unwrap(refreshPrefix, c.ID, token)
}

func (s *Service) refresh(ctx context.Context, c Client, form url.Values, requestID string) (*auth.Session, error) {
	token, ok := s.refreshTokenOf(c, form.Get("refresh_token"))
	if !ok {
		return nil, refuse(InvalidGrant, "the refresh token is invalid, or belongs to another application")
	}

	if _, err := s.resource(form); err != nil {
		return nil, err
	}

	session, err := s.Auth.Sessions.Refresh(ctx, token, requestID)
	if err != nil {
		return nil, err
	}

	// An error is ignored: the old token is spent, so the client must get the new one. The next refresh extends the client.
	_ = s.extendClient(ctx, c)

	return session, nil
}

// ActorAt is auth.Service.Actor for requests to an MCP server of the hub. It also accepts tokens that are only valid there.
func (s *Service) ActorAt(ctx context.Context, resource, header, requestID string) (core.Actor, error) {
	actor, err := s.actorAtAny(ctx, header, requestID)
	if err != nil {
		return core.Actor{}, err
	}

	if only := actor.Login.Resource; only != "" && only != resource {
		return core.Actor{}, core.Errorf(core.Unauthenticated, "this token is only valid for %s", only)
	}

	return actor, nil
}

func (s *Service) actorAtAny(ctx context.Context, header, requestID string) (core.Actor, error) {
	scheme, token, _ := strings.Cut(header, " ")
	token, _ = s.unwrap(resourcePrefix, s.MCP(), strings.TrimSpace(token))

	return s.Auth.Actor(ctx, scheme+" "+token, requestID)
}

// Revoke ends the session of a client's access or refresh token (RFC 7009). Other tokens are ignored.
func (s *Service) Revoke(ctx context.Context, cred Credentials, form url.Values, requestID string) error {
	c, err := s.authenticate(ctx, cred)
	if err != nil {
		return err
	}

	token := form.Get("token")
	if token == "" {
		return refuse(InvalidRequest, "the parameter token is missing")
	}

	actor, err := s.actorAtAny(ctx, "Bearer "+token, requestID)

	switch {
	case err == nil && actor.SessionID != "" && (actor.Login.Application == c.ID || (c.BuiltIn() && actor.InPerson())):
		return s.endSession(ctx, actor, actor.SessionID, "revoked by the application")
	case core.KindOf(err) != core.Unauthenticated:
		return err
	}

	if refresh, ok := s.refreshTokenOf(c, token); ok {
		return s.Auth.Sessions.Logout(ctx, refresh, requestID)
	}

	return nil
}
