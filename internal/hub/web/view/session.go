package view

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// Session cookies: a short-lived access token, and a refresh token that renews it. Scripts cannot read them, and browsers do not
// send them with forms from other sites.
const (
	AccessCookie = "mcphub_access"
	RenewCookie  = "mcphub_renew"
)

type visitorKey struct{}

// Visitor returns the account of the request, or an empty one.
func Visitor(r *http.Request) core.Actor {
	a, _ := r.Context().Value(visitorKey{}).(core.Actor)
	return a
}

// hasSession reports whether the request has a session cookie.
func hasSession(r *http.Request) bool {
	for _, name := range []string{AccessCookie, RenewCookie} {
		if c, err := r.Cookie(name); err == nil && c.Value != "" {
			return true
		}
	}

	return false
}

// identify adds the visitor to a request. It renews a session whose access token has expired, and removes the cookies of an ended
// one.
func (s *Site) identify(w http.ResponseWriter, r *http.Request) *http.Request {
	if !hasSession(r) || Visitor(r).InPerson() { // InSession has identified the visitor of a hub that requires sign-in.
		return r
	}

	ctx := r.Context()
	id := w.Header().Get("X-Request-Id")
	if c, err := r.Cookie(AccessCookie); err == nil && c.Value != "" {
		if actor, err := s.Auth.Actor(ctx, "Bearer "+c.Value, id); err == nil {
			return r.WithContext(context.WithValue(ctx, visitorKey{}, actor))
		}
	}

	c, err := r.Cookie(RenewCookie)
	if err != nil || c.Value == "" {
		return r
	}

	session, err := s.Auth.Sessions.Refresh(ctx, c.Value, id)
	if err != nil {
		if core.KindOf(err) == core.Unauthenticated {
			s.Forget(w)
		}

		return r
	}

	actor, err := s.Auth.Actor(ctx, "Bearer "+session.Access, id)
	if err != nil {
		return r
	}

	s.Remember(w, session)

	return r.WithContext(context.WithValue(ctx, visitorKey{}, actor))
}

// InSession reports whether the cookies of a request have a user's own session. The request that it returns has that visitor.
func (s *Site) InSession(w http.ResponseWriter, r *http.Request) (*http.Request, bool) {
	r = s.identify(w, r)
	return r, Visitor(r).InPerson()
}

func (s *Site) Remember(w http.ResponseWriter, session *auth.Session) {
	s.SetCookie(w, AccessCookie, session.Access, auth.AccessTTL)
	s.SetCookie(w, RenewCookie, session.Refresh, auth.RefreshTTL)
}

func (s *Site) Forget(w http.ResponseWriter) {
	s.SetCookie(w, AccessCookie, "", -1)
	s.SetCookie(w, RenewCookie, "", -1)
}

func (s *Site) SetCookie(w http.ResponseWriter, name, value string, ttl time.Duration) {
	age := int(ttl / time.Second)
	if ttl < 0 {
		age = -1
	}

	http.SetCookie(w, &http.Cookie{
		Name:     name,
		Value:    value,
		Path:     s.Prefix + "/",
		MaxAge:   age,
		HttpOnly: true,
		SameSite: http.SameSiteLaxMode,
		Secure:   strings.HasPrefix(s.BaseURL, "https://"),
	})
}

// Attempt runs check, which verifies a secret, within the limits for failed attempts.
func (s *Site) Attempt(r *http.Request, user string, check func() error) error {
	return s.Auth.Sessions.Try(r.Context(), auth.Attempt{Limiter: s.Limiter, Network: s.Caller(r), User: user}, check)
}

// MayMail fails if the visitor or the address has caused too much email.
func (s *Site) MayMail(r *http.Request, address string) error {
	return auth.Attempt{Limiter: s.Limiter, Network: s.Caller(r), User: address}.MayMail(r.Context())
}

// Caller returns the address of the visitor.
func (s *Site) Caller(r *http.Request) string {
	if s.Client != nil {
		return s.Client(r)
	}

	if host, _, err := net.SplitHostPort(r.RemoteAddr); err == nil {
		return host
	}

	return r.RemoteAddr
}

// SignedIn fails when the visitor is not signed in.
func SignedIn(r *http.Request) (core.Actor, error) {
	a := Visitor(r)
	if a.Anonymous() {
		return a, core.Errorf(core.Unauthenticated, "sign in to see this page").WithHint("sign in first")
	}

	return a, nil
}

// LocalPath returns the path to open after signing in. Addresses of other sites become the account page.
func LocalPath(next string) string {
	if u, err := url.Parse(next); err != nil || u.Host != "" || u.Scheme != "" ||
		!strings.HasPrefix(u.Path, "/") || strings.HasPrefix(next, "//") || strings.Contains(next, `\`) {
		return "/account"
	}

	return next
}
