package core

import (
	"context"
	"slices"
	"strings"
	"time"
)

// Actor is the user or machine behind a request. It is the first argument of all methods that change data or return
// restricted data.
type Actor struct {
	AccountID  string // AccountID is "" when not signed in.
	Name       string // Name is an account name, "system" or "".
	Role       Role
	Scopes     []Scope  // Scopes are those of the credential, not of the account.
	Namespaces []string // Namespaces lists the namespaces that the account owns itself.
	Grants     []Grant  // Grants are the roles from organizations, teams, and shares.
	KeyID      string   // KeyID is the API key or job token of the request. It is "" for a session.
	Limit      *Limit   // Limit restricts the API key, or is nil.
	Build      *Build   // Build is the CI job that got the token. It is nil for none.
	SessionID  string   // SessionID is "" for keys.
	Login      Login    // Login records how the session began.
	RequestID  string
}

// System is the actor of background jobs, imports and commands on the server.
func System(requestID string) Actor {
	return Actor{AccountID: "system", Name: "system", Role: RoleAdmin, Scopes: Scopes, RequestID: requestID}
}

// Anonymous reports whether the actor is not signed in.
func (a Actor) Anonymous() bool { return a.AccountID == "" }

// HasAccount reports whether the actor is a user of this hub, and not a CI job or someone who only proved a namespace.
func (a Actor) HasAccount() bool {
	if a.Anonymous() || a.AccountID == "anonymous" {
		return false
	}

	guest := strings.HasPrefix(a.AccountID, GuestPrefix)

	return !guest && a.Build == nil
}

// InPerson reports whether the request is from a user's own session, and not from a key or a connected application.
func (a Actor) InPerson() bool { return a.HasAccount() && a.KeyID == "" && a.Login.Application == "" }

// ConfirmWindow says how long a sign-in counts as proof that the user is present.
const ConfirmWindow = 10 * time.Minute

// Confirmed reports whether the user has just proved who they are, with at least that factor.
func (a Actor) Confirmed(least Factor, now time.Time) bool {
	return a.InPerson() && a.Login.Factor >= least && now.Sub(a.Login.At) < ConfirmWindow
}

// Can reports whether the actor's credential has the scope.
func (a Actor) Can(scope Scope) bool {
	have := slices.Index(Scopes, scope)
	for _, s := range a.Scopes {
		if slices.Index(Scopes, s) >= have && have >= 0 {
			return true
		}
	}

	return false
}

// Admin reports whether the actor is an administrator with a credential of scope admin, without limits.
func (a Actor) Admin() bool {
	limited := a.Limit != nil && len(a.Limit.Targets)+len(a.Limit.Actions) > 0

	return a.Role == RoleAdmin && a.Can(ScopeAdmin) && !limited
}

// Owns reports whether a namespace belongs to the actor's account itself. Domains have no case.
func (a Actor) Owns(namespace string) bool {
	return slices.ContainsFunc(a.Namespaces, func(own string) bool { return strings.EqualFold(own, namespace) })
}

// May reports whether both the roles and the credential of the actor allow something for a target: a namespace, or the name
// of a server.
func (a Actor) May(p Permission, target string) bool {
	return a.CredentialAllows(p, target) && a.RolesAllow(p, target)
}

// RolesAllow is like May, but ignores the credential.
func (a Actor) RolesAllow(p Permission, target string) bool {
	if a.Role == RoleAdmin && a.Can(ScopeAdmin) {
		return true
	}

	return slices.ContainsFunc(a.AllGrants(), func(g Grant) bool { return g.Role.Allows(p) && Covers(g.Target, target) })
}

// CredentialAllows is like May, but ignores the roles. Keys and applications cannot change who has access or approve servers, unless they were
// made for it.
func (a Actor) CredentialAllows(p Permission, target string) bool {
	if !a.Can(p.Scope()) || !a.Limit.Allows(p, target) {
		return false
	}

	if p != MayManage && p != MayApprove {
		return true
	}

	madeForIt := a.Limit != nil && len(a.Limit.Actions) > 0 // The limit has allowed the permission above.

	return a.InPerson() || a.Can(ScopeAdmin) || madeForIt
}

// AllGrants returns Grants and the actor's own namespaces.
func (a Actor) AllGrants() []Grant {
	all := make([]Grant, 0, len(a.Namespaces)+len(a.Grants))
	for _, own := range a.Namespaces {
		all = append(all, Grant{Target: own, Role: Owner})
	}

	return append(all, a.Grants...)
}

// Event returns a new event by the actor. The store adds the time and the address.
func (a Actor) Event(action, subject, name string) Event {
	return Event{Actor: a.AccountID, ActorName: a.Name, Action: action, Subject: subject, Name: name, RequestID: a.RequestID}
}

// Client says where a request comes from.
type Client struct {
	Address   string // Address is the IP address, behind trusted proxies.
	Network   string // Network is the address, or its /64 network for IPv6; for rate limits.
	UserAgent string
}

type clientKey struct{}

// WithClient returns the context of a request by a client.
func WithClient(ctx context.Context, c Client) context.Context {
	return context.WithValue(ctx, clientKey{}, c)
}

// ClientOf returns the client of a request, or an empty one for the hub's own work.
func ClientOf(ctx context.Context) Client {
	c, _ := ctx.Value(clientKey{}).(Client)
	return c
}
