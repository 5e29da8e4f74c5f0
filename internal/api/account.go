package api

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humagin"
	"github.com/mcphub/mcphub/internal/auth"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/wire"
)

// loginRate limits sign-ins from one address, and loginRateName those to one account from all addresses. The latter is
// higher, so that others cannot easily lock out the owner.
var (
	loginRate     = hub.Rate{Limit: 10, Window: time.Minute}
	loginRateName = hub.Rate{Limit: 100, Window: time.Minute}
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
		"Starts a session with a short-lived access token. Programs should use an API key instead.", http.StatusUnauthorized), s.login)
	register(s, api, op("refreshToken", "POST /api/v1/auth/token", "Refresh an access token",
		"Returns a new access token and a new refresh token. Using a refresh token twice ends the session.", http.StatusUnauthorized), s.refresh)
	register(s, api, op("logout", "POST /api/v1/auth/logout", "Sign out", "Ends the session of a refresh token."), s.logout)
	register(s, api, secured(op("getAccount", "GET /api/v1/me", "Get the current account",
		"Returns the account of the credential, with its namespaces and permissions.")), s.me)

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
	user := strings.ToLower(in.Body.User)
	for key, rate := range map[string]hub.Rate{"l:" + in.client: loginRate, "u:" + user: loginRateName} {
		if a := s.Limiter.Allow(ctx, key, rate); !a.OK {
			return nil, s.tooMany(ctx, "sign-in attempts", a)
		}
	}

	session, err := s.Auth.Login(ctx, in.Body.User, in.Body.Password, contextRequestID(ctx))
	if err != nil {
		return nil, err
	}

	return s.session(ctx, session)
}

// tooMany refuses a request that exceeds the limit of its operation.
func (s *server) tooMany(ctx context.Context, what string, a hub.Allowance) error {
	wait := max(1, seconds(a.Retry))
	err := hub.Errorf(hub.RateLimited, "too many %s", what).WithHint("try again in %d seconds", wait)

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

func account(a *hub.Account, actor hub.Actor) wire.Account {
	out := wire.Account{ID: a.ID, Name: a.Name, Email: a.Email, Role: a.Role, Scopes: orEmpty(actor.Scopes), CreatedAt: a.CreatedAt.UTC(), Namespaces: []string{}}
	for _, scope := range actor.Namespaces {
		out.Namespaces = append(out.Namespaces, strings.TrimSuffix(hub.Name(scope+"/x").String(), "/x"))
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
