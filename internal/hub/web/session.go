package web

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

// The cookies of a sign-in: the access token of minutes, and the refresh token of days that gives the next one.
// Scripts cannot read them, and other sites cannot have them sent along with a form.
const (
	accessCookie = "mcphub_access"
	renewCookie  = "mcphub_renew"
)

type visitorKey struct{}

// visitorOf returns the account of the request, or an empty one.
func visitorOf(r *http.Request) core.Actor {
	a, _ := r.Context().Value(visitorKey{}).(core.Actor)
	return a
}

// hasSession reports whether the browser says it is signed in.
func hasSession(r *http.Request) bool {
	for _, name := range []string{accessCookie, renewCookie} {
		if c, err := r.Cookie(name); err == nil && c.Value != "" {
			return true
		}
	}

	return false
}

// identify finds out who is asking, renews a session whose access token is over, and forgets one that ended.
func (s *site) identify(w http.ResponseWriter, r *http.Request) *http.Request {
	if !hasSession(r) {
		return r
	}

	ctx, id := r.Context(), w.Header().Get("X-Request-Id")
	if c, err := r.Cookie(accessCookie); err == nil && c.Value != "" {
		if actor, err := s.Auth.Actor(ctx, "Bearer "+c.Value, id); err == nil {
			return r.WithContext(context.WithValue(ctx, visitorKey{}, actor))
		}
	}

	c, err := r.Cookie(renewCookie)
	if err != nil || c.Value == "" {
		return r
	}

	session, err := s.sessions.renew(c.Value, s.Now(), func() (*auth.Session, error) {
		return s.Auth.Refresh(context.WithoutCancel(ctx), c.Value, id) // a browser that goes away must not lose the login
	})
	if err != nil {
		if core.KindOf(err) == core.Unauthenticated {
			s.forget(w)
		}

		return r
	}

	actor, err := s.Auth.Actor(ctx, "Bearer "+session.Access, id)
	if err != nil {
		return r
	}

	s.remember(w, session)

	return r.WithContext(context.WithValue(ctx, visitorKey{}, actor))
}

func (s *site) remember(w http.ResponseWriter, session *auth.Session) {
	s.setCookie(w, accessCookie, session.Access, auth.AccessTTL)
	s.setCookie(w, renewCookie, session.Refresh, auth.RefreshTTL)
}

func (s *site) forget(w http.ResponseWriter) {
	s.setCookie(w, accessCookie, "", -1)
	s.setCookie(w, renewCookie, "", -1)
}

func (s *site) setCookie(w http.ResponseWriter, name, value string, ttl time.Duration) {
	age := int(ttl / time.Second)
	if ttl < 0 {
		age = -1
	}

	http.SetCookie(w, &http.Cookie{Name: name, Value: value, Path: s.Prefix + "/", MaxAge: age, HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: strings.HasPrefix(s.BaseURL, "https://")})
}

// attempt runs check, which verifies a secret, within the limits for failed attempts.
func (s *site) attempt(r *http.Request, user string, check func() error) error {
	return s.Auth.Try(r.Context(), auth.Attempt{Limiter: s.Limiter, Network: s.caller(r), User: user}, check)
}

// mayMail fails if the visitor or the address has caused too much email.
func (s *site) mayMail(r *http.Request, address string) error {
	return auth.Attempt{Limiter: s.Limiter, Network: s.caller(r), User: address}.MayMail(r.Context())
}

// caller is the address of who is asking.
func (s *site) caller(r *http.Request) string {
	if s.Client != nil {
		return s.Client(r)
	}

	if host, _, err := net.SplitHostPort(r.RemoteAddr); err == nil {
		return host
	}

	return r.RemoteAddr
}

// signedIn fails when the visitor is not signed in.
func signedIn(r *http.Request) (core.Actor, error) {
	a := visitorOf(r)
	if a.Anonymous() {
		return a, core.Errorf(core.Unauthenticated, "sign in to see this page").WithHint("sign in first")
	}

	return a, nil
}

// localPath returns the path to open after signing in. Addresses of other sites become the account page.
func localPath(next string) string {
	if u, err := url.Parse(next); err != nil || u.Host != "" || u.Scheme != "" || !strings.HasPrefix(u.Path, "/") || strings.HasPrefix(next, "//") || strings.Contains(next, `\`) {
		return "/account"
	}

	return next
}
