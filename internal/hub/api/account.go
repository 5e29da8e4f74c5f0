package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humagin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// accountOperation declares an operation about accounts, whose input is small.
func accountOperation(id, route, summary, description string, failures ...int) huma.Operation {
	o := operation("account", id, route, summary, description, failures...)
	o.MaxBodyBytes = 16 << 10

	return o
}

func (s *server) accountRoutes(api huma.API) {
	op := accountOperation

	register(s, api, op("login", "POST /api/v1/auth/login", "Sign in with a password",
		"Starts a session with a short-lived access token. An account with a second factor must also send a code. "+
			"Programs should use an API key instead.", http.StatusUnauthorized, http.StatusForbidden), s.login)
	register(s, api, op("refreshToken", "POST /api/v1/auth/token", "Refresh an access token",
		"Returns a new access token and a new refresh token. Using a refresh token twice ends the session.", http.StatusUnauthorized), s.refresh)
	register(s, api, op("logout", "POST /api/v1/auth/logout", "Sign out", "Ends the session of a refresh token."), s.logout)
	register(s, api, secured(op("getAccount", "GET /api/v1/me", "Get the current account",
		"Returns the account of the credential, with its namespaces and permissions.")), s.me)

	s.peopleRoutes(api)

	if s.ImageUsage != nil {
		register(s, api, secured(op("getImageUsage", "GET /api/v1/namespaces/{namespace}/images", "Get the container image storage of a namespace",
			"Returns how much of its quota a namespace uses. Requires permission to publish to it.")), s.imageUsage)
	}
}

type loginIn struct {
	Body   wire.Login
	client string
}

// Resolve stores the client's address.
func (in *loginIn) Resolve(ctx huma.Context) []error {
	in.client = humagin.Unwrap(ctx).GetString(keyClient)
	return nil
}

func (s *server) login(ctx context.Context, in *loginIn) (*jsonOut[wire.Session], error) {
	var session *auth.Session

	err := s.Auth.Try(ctx, auth.Attempt{Limiter: s.Limiter, Network: in.client, User: in.Body.User}, func() (err error) {
		session, err = s.Auth.LoginWithCode(ctx, in.Body.User, in.Body.Password, in.Body.Code, contextRequestID(ctx))
		return err
	})
	if e, ok := errors.AsType[*core.Error](err); ok && e.Kind == core.RateLimited {
		return nil, s.tooMany(ctx, "sign-in attempts", core.Allowance{Retry: e.RetryAfter})
	}

	if err != nil {
		return nil, err
	}

	out, err := s.session(ctx, session)
	if err == nil && s.Auth.Leaked(ctx, in.Body.Password) {
		out.Body.Warning = "your password is known from data breaches; change it at " + s.BaseURL + "/account"
	}

	return out, err
}

// tooMany refuses a request that exceeds the limit of its operation.
func (s *server) tooMany(ctx context.Context, what string, a core.Allowance) error {
	wait := max(1, seconds(a.Retry))
	err := core.Errorf(core.RateLimited, "too many %s", what).WithHint("try again in %d seconds", wait)

	return huma.ErrorWithHeaders(s.fail(ctx, contextRequestID(ctx), err), http.Header{"Retry-After": {strconv.Itoa(wait)}})
}

type refreshIn struct{ Body wire.Refresh }

func (s *server) refresh(ctx context.Context, in *refreshIn) (*jsonOut[wire.Session], error) {
	session, err := s.Auth.Refresh(ctx, in.Body.RefreshToken, contextRequestID(ctx))
	if err != nil {
		return nil, err
	}

	return s.session(ctx, session)
}

func (s *server) session(ctx context.Context, session *auth.Session) (*jsonOut[wire.Session], error) {
	actor, err := s.Auth.Actor(ctx, "Bearer "+session.Access, contextRequestID(ctx))
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.Session]{Body: wire.Session{AccessToken: session.Access, ExpiresAt: session.Expires.UTC(),
		RefreshToken: session.Refresh, Account: account(session.Account, actor)}}, nil
}

func account(a *core.Account, actor core.Actor) wire.Account {
	out := wire.Account{ID: a.ID, Name: a.Name, Email: a.Email, Role: a.Role, Scopes: orEmpty(actor.Scopes), CreatedAt: a.CreatedAt.UTC(), Namespaces: []string{}}

	for _, g := range actor.AllGrants() {
		scope := strings.TrimSuffix(core.Name(g.Target+"/x").String(), "/x")
		if g.Role.Allows(core.MayPublish) && !strings.Contains(g.Target, "/") && !slices.Contains(out.Namespaces, scope) {
			out.Namespaces = append(out.Namespaces, scope)
		}
	}

	return out
}

func (s *server) logout(ctx context.Context, in *refreshIn) (*struct{}, error) {
	return nil, s.Auth.Logout(ctx, in.Body.RefreshToken, contextRequestID(ctx))
}

func (s *server) me(ctx context.Context, _ *struct{}) (*jsonOut[wire.Account], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	a, err := s.Auth.Account(ctx, actor)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.Account]{Body: account(a, actor)}, nil
}

type namespaceIn struct {
	Namespace string `path:"namespace" maxLength:"200" example:"acme" doc:"Name of the namespace."`
}

func (s *server) imageUsage(ctx context.Context, in *namespaceIn) (*jsonOut[wire.ImageUsage], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	u, err := s.ImageUsage(ctx, actor, in.Namespace)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.ImageUsage]{Body: *u}, nil
}
