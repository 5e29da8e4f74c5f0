package oauth

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// Access is the scope and the resource that a client asks for.
type Access struct {
	Scope    core.Scope `json:"scope,omitempty"`    // Scope is empty for mcpm, which can do all that the account can.
	Resource string     `json:"resource,omitempty"` // Resource is the only URL for which tokens are valid, or "" for all.
}

// Endpoint returns the name of the hosted endpoint that is the resource, or "".
func (a Access) Endpoint() core.Name {
	parts := strings.Split(a.Resource, "/")
	if len(parts) < 3 {
		return ""
	}

	return wire.EndpointAt(strings.Join(parts[:len(parts)-3], "/"), a.Resource)
}

// access reads the parameters scope and resource. Unknown scopes are ignored, since many clients add their own.
func (s *Service) access(c Client, params url.Values) (Access, error) {
	resource, err := s.resource(params)
	if err != nil {
		return Access{}, err
	}

	scopes := strings.Fields(params.Get("scope"))

	switch {
	case c.BuiltIn() && resource != "":
		return Access{}, refuse(InvalidTarget, "the client mcpm cannot be restricted to %s", resource).WithHint("register an application")
	case c.BuiltIn():
		return Access{}, nil
	case slices.Contains(scopes, string(core.ScopeAdmin)):
		return Access{}, refuse(InvalidScope, "applications cannot have the scope admin: use read or publish")
	case slices.Contains(scopes, string(core.ScopePublish)) && resource == "":
		return Access{Scope: core.ScopePublish}, nil
	}

	return Access{Scope: core.ScopeRead, Resource: resource}, nil
}

// resource reads the parameter of RFC 8707.
func (s *Service) resource(params url.Values) (string, error) {
	given := params.Get("resource")
	address, _, _ := strings.Cut(given, "?")
	is := func(known string) bool { return strings.EqualFold(strings.TrimSuffix(address, "/"), known) }

	switch {
	case given == "", is(s.BaseURL), is(s.BaseURL + "/api/v1"):
		return "", nil
	case is(s.MCP()):
		return s.MCP(), nil
	case wire.EndpointAt(s.BaseURL, strings.TrimSuffix(address, "/")) != "":
		return strings.TrimSuffix(address, "/"), nil
	}

	return "", refuse(InvalidTarget, "unknown resource %.100q: use %s or %s", given, s.MCP(), s.BaseURL)
}

// refuseDuplicates refuses parameters that occur twice, which programs could read differently.
func refuseDuplicates(params url.Values) error {
	for name, values := range params {
		if len(values) > 1 {
			return refuse(InvalidRequest, "the parameter %.50q occurs more than once", name)
		}
	}

	return nil
}

// MayGrant fails unless the user can give that access now. More than reading requires a recent sign-in; the cause of that error
// is auth.ErrConfirm.
func (s *Service) MayGrant(ctx context.Context, actor core.Actor, a Access) error {
	if err := requireInPerson(actor); err != nil {
		return err
	}

	if a.Scope == core.ScopeRead {
		return nil
	}

	_, err := s.Auth.Factors.ConfirmedAccount(ctx, actor)

	return err
}

func requireInPerson(actor core.Actor) error {
	if !actor.InPerson() || actor.SessionID == "" {
		return core.Errorf(core.Forbidden, "only the owner of an account can manage its applications").WithHint("sign out and sign in again")
	}

	return nil
}

// consent is a user's approval, until the client exchanges it for tokens.
type consent struct {
	Account string     `json:"account"`
	Session string     `json:"session"` // Session is the session in which the user approved.
	Login   core.Login `json:"login"`
}

func consentOf(actor core.Actor) *consent {
	return &consent{
		Account: actor.AccountID,
		Session: actor.SessionID,
		Login:   core.Login{Method: actor.Login.Method, Factor: actor.Login.Factor},
	}
}

func decisionEvent(actor core.Actor, action string, c Client, a Access) core.Event {
	ev := actor.Event(action, actor.AccountID, c.Name)
	ev.After = core.JSON(map[string]any{"client": c.ID, "access": a})

	return ev
}

// startSession begins the session that a user approved.
func (s *Service) startSession(ctx context.Context, c Client, a Access, by *consent, requestID string) (*auth.Session, error) {
	_, err := s.Store.Session(ctx, by.Session, s.Now())
	if core.KindOf(err) == core.NotFound {
		return nil, refuse(InvalidGrant, "the user has signed out since approving")
	}

	if err != nil {
		return nil, err
	}

	acc, err := s.Store.Account(ctx, by.Account)
	if err != nil {
		return nil, err
	}

	if err := s.extendClient(ctx, c); err != nil {
		return nil, err
	}

	// Any program can claim to be mcpm, so the sign-in is backdated: a session that counted as a recent confirmation could change how
	// the user signs in.
	l := by.Login
	l.At = s.Now().Add(-2 * core.ConfirmWindow)

	if c.BuiltIn() {
		return s.Auth.Sessions.Start(ctx, acc, l, nil, requestID)
	}

	l.Application = c.ID
	l.Resource = a.Resource

	return s.Auth.Sessions.Start(ctx, acc, l, []core.Scope{a.Scope}, requestID)
}

func (s *Service) notifyConnected(ctx context.Context, c Client, session *auth.Session) {
	page := "/account/connections"
	if c.BuiltIn() {
		page = "/account/security"
	}

	s.Auth.Notify(ctx, session.Account.ID, core.Notice{
		Subject: "An application was connected to your account",
		Text: "The application \"" + c.Name + "\" can now use your account, with the permission \"" + string(session.Scopes[0]) + "\".\n\n" +
			"If you did not authorize it, revoke its access: " + s.BaseURL + page,
	})
}
