package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humagin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// Accounts serves sign-in, sign-out, and the current account.
type Accounts struct {
	Auth       *auth.Service
	BaseURL    string
	ImageUsage func(ctx context.Context, actor core.Actor, namespace string) (*wire.ImageUsage, error)
	Limiter    core.Limiter
}

// accountOperation declares an operation about accounts, whose input is small.
func accountOperation(id, route, summary, description string, failures ...int) huma.Operation {
	o := operation("account", id, route, summary, description, failures...)
	o.MaxBodyBytes = 16 << 10

	return o
}

func (h *Accounts) routes(api *router) {
	op := accountOperation

	register(api, op("login", "POST /api/v1/auth/login", "Sign in with a password",
		"Starts a session with a short-lived access token. An account with a second factor must also send a code. "+
			"Programs should use an API key instead.", http.StatusUnauthorized, http.StatusForbidden), h.login)
	register(api, op("refreshToken", "POST /api/v1/auth/token", "Refresh an access token",
		"Returns a new access token and the next refresh token. For a minute, a repeated request gets the same refresh token, unless that was used. "+
			"Any other second use ends the session.", http.StatusUnauthorized), h.refresh)
	register(api, op("logout", "POST /api/v1/auth/logout", "Sign out", "Ends the session of a refresh token."), h.logout)
	register(api, secured(op("getAccount", "GET /api/v1/me", "Get the current account",
		"Returns the account of the credential, with its namespaces and permissions.")), h.me)

	if h.ImageUsage != nil {
		register(api, secured(op("getImageUsage", "GET /api/v1/namespaces/{namespace}/images", "Get the container image storage of a namespace",
			"Returns how much of its quota a namespace uses. Requires permission to publish to it.")), h.imageUsage)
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

func (h *Accounts) login(ctx context.Context, in *loginIn) (*jsonOut[wire.Session], error) {
	var session *auth.Session

	err := h.Auth.Sessions.Try(ctx, auth.Attempt{Limiter: h.Limiter, Network: in.client, User: in.Body.User}, func() (err error) {
		session, err = h.Auth.Sessions.LoginWithCode(ctx, in.Body.User, in.Body.Password, in.Body.Code, contextRequestID(ctx))
		return err
	})
	if e, ok := errors.AsType[*core.Error](err); ok && e.Kind == core.RateLimited {
		return nil, tooMany(ctx, "sign-in attempts", core.Allowance{Retry: e.RetryAfter})
	}

	if err != nil {
		return nil, err
	}

	out, err := h.session(ctx, session)
	if err == nil && h.Auth.Accounts.Leaked(ctx, in.Body.Password) {
		out.Body.Warning = "your password is known from data breaches; change it at " + h.BaseURL + "/account"
	}

	return out, err
}

type refreshIn struct{ Body wire.Refresh }

type repeatableRefreshIn struct {
	Key  string `header:"Idempotency-Key" maxLength:"100" example:"NGGAQ4R2T7XKZ5W3B6YHM2CJDE" doc:"A random text. With the same one, the request can also be repeated later."`
	Body wire.Refresh
}

func (h *Accounts) refresh(ctx context.Context, in *repeatableRefreshIn) (*jsonOut[wire.Session], error) {
	session, err := h.Auth.Sessions.RefreshOnce(ctx, in.Body.RefreshToken, in.Key)
	if err != nil {
		return nil, err
	}

	return h.session(ctx, session)
}

func (h *Accounts) session(ctx context.Context, session *auth.Session) (*jsonOut[wire.Session], error) {
	actor, err := h.Auth.Actor(ctx, "Bearer "+session.Access, contextRequestID(ctx))
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.Session]{Body: wire.Session{
		AccessToken:  session.Access,
		ExpiresAt:    session.Expires.UTC(),
		RefreshToken: session.Refresh,
		Account:      account(session.Account, actor),
	}}, nil
}

func account(a *core.Account, actor core.Actor) wire.Account {
	out := wire.Account{
		ID:         a.ID,
		Name:       a.Name,
		Email:      a.Email,
		Role:       a.Role,
		Scopes:     orEmpty(actor.Scopes),
		CreatedAt:  a.CreatedAt.UTC(),
		Namespaces: []string{},
	}

	for _, g := range actor.AllGrants() {
		scope := strings.TrimSuffix(core.Name(g.Target+"/x").String(), "/x")
		if g.Role.Allows(core.MayPublish) && !strings.Contains(g.Target, "/") && !slices.Contains(out.Namespaces, scope) {
			out.Namespaces = append(out.Namespaces, scope)
		}
	}

	return out
}

func (h *Accounts) logout(ctx context.Context, in *refreshIn) (*struct{}, error) {
	return nil, h.Auth.Sessions.Logout(ctx, in.Body.RefreshToken, contextRequestID(ctx))
}

func (h *Accounts) me(ctx context.Context, _ *struct{}) (*jsonOut[wire.Account], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	a, err := h.Auth.Account(ctx, actor)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.Account]{Body: account(a, actor)}, nil
}

type namespaceIn struct {
	Namespace string `path:"namespace" maxLength:"200" example:"acme" doc:"Name of the namespace."`
}

func (h *Accounts) imageUsage(ctx context.Context, in *namespaceIn) (*jsonOut[wire.ImageUsage], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	u, err := h.ImageUsage(ctx, actor, in.Namespace)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.ImageUsage]{Body: *u}, nil
}
