package oauth_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"golang.org/x/oauth2"
)

var param = oauth2.SetAuthURLParam

func TestAuthorizationCode(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "/hub", nil)
	c := f.register("none", "publish", "offline_access")
	c.RedirectURL = "https://notes.example.com/back?tenant=1"

	login, err := f.send("GET", authURL(c), "", nil, 303).Location()
	if err != nil || login.Path != "/hub/login" || f.BaseURL+login.Query().Get("next") != authURL(c) {
		t.Errorf("a visitor goes to %s: %v", login, err)
	}

	consent := f.page(authURL(c), "", 200, "Notes &lt;b&gt;", "Not verified", "Publish, deprecate", "notes.example.com", "<strong>ada</strong>")
	if csp := consent.Header.Get("Content-Security-Policy"); strings.Contains(csp, "form-action") || !strings.Contains(csp, "frame-ancestors 'none'") {
		t.Errorf("the consent page has the policy %s", csp)
	}

	f.send("POST", authURL(c), "decision=allow", http.Header{"Cookie": {f.cookie}, "Sec-Fetch-Site": {"cross-site"}}, 403)

	if q := f.decide(authURL(c), "deny"); q.Get("error") != "access_denied" || q.Has("code") {
		t.Errorf("a denial returns %v", q)
	}

	q := f.decide(authURL(c), "allow")
	if q.Get("state") != "st&te" || q.Get("iss") != f.BaseURL || q.Get("tenant") != "1" {
		t.Errorf("an approval returns %v", q)
	}

	code := q.Get("code")
	f.refused("invalid_grant")(f.exchange(c, code, param("code_verifier", oauth2.GenerateVerifier())))
	f.refused("invalid_grant")(f.exchange(c, code, param("redirect_uri", callback)))
	f.refused("invalid_grant")(f.exchange(f.config("mcpm"), code, param("redirect_uri", c.RedirectURL)))

	token, err := f.exchange(c, code)
	f.must(err)

	actor, err := f.Auth.Actor(t.Context(), "Bearer "+token.AccessToken, "")
	if err != nil || actor.Admin() || actor.InPerson() || actor.Login.Factor != core.SecondFactor || token.Extra("scope") != "read publish" {
		t.Errorf("%+v, scope %v: %v", actor, token.Extra("scope"), err)
	}

	f.me(token.AccessToken, 200, `"scopes":["publish"]`)
	f.refused("invalid_grant")(f.exchange(c, code, param("code_verifier", oauth2.GenerateVerifier())))
	f.sameSession(token)(f.exchange(c, code))
	f.pass(auth.RepeatWindow)
	f.refused("invalid_grant")(f.exchange(c, code))
	f.me(token.AccessToken, 401)

	late := f.decide(authURL(c), "allow").Get("code")
	f.pass(3 * time.Minute)
	f.refused("invalid_grant")(f.exchange(c, late))

	events, err := f.store.EventsAfter(t.Context(), 0, 100)
	f.must(err)

	for _, action := range []string{oauth.ActionRegistered, oauth.ActionDenied, oauth.ActionAuthorized, oauth.ActionRevoked} {
		if !slices.ContainsFunc(events, func(e core.Event) bool { return e.Action == action }) {
			t.Errorf("no event %s", action)
		}
	}
}

func TestCodeUsedInParallel(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c := f.register("none")
	code := f.decide(authURL(c), "allow").Get("code")

	var (
		wg     sync.WaitGroup
		tokens [6]*oauth2.Token
		errs   [6]error
	)

	for i := range tokens {
		wg.Go(func() { tokens[i], errs[i] = f.exchange(c, code) })
	}

	wg.Wait()

	for i := range tokens {
		f.sameSession(tokens[0])(tokens[i], errs[i])
	}
}

// sameSession returns a check that a repeated request got working tokens for the session of the first one.
func (f *fixture) sameSession(first *oauth2.Token) func(*oauth2.Token, error) {
	sessionOf := func(token *oauth2.Token) string {
		actor, err := f.Auth.Actor(f.Context(), "Bearer "+token.AccessToken, "")
		f.must(err)

		return actor.SessionID
	}

	return func(again *oauth2.Token, err error) {
		f.Helper()
		f.must(err)

		if sessionOf(again) != sessionOf(first) {
			f.Error("the repeated request got another session")
		}
	}
}

func TestInvalidAuthorizations(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c := f.register("none")

	for _, uri := range []string{
		"https://notes.example.com/back", "https://notes.example.com:444/back?tenant=1", "https://notes.example.com/back?tenant=1&x", "https://other.example.com/",
		"http://localhost:4000/callback", "http://127.0.0.1:4000/callback/", "http://127.0.0.1:4000@example.com/callback", callback + "#x",
	} {
		if page := f.page(authURL(c, param("redirect_uri", uri)), "decision=allow", 400, "did not register"); strings.Contains(page.text, "Return to") {
			t.Errorf("the page links to %s", uri)
		}
	}

	f.page(authURL(c, param("client_id", "unknown")), "", 400, "not registered")
	f.page(authURL(c)+"&state=2", "", 400, "more than once")

	for change, code := range map[string]string{
		"code_challenge_method=plain": "invalid_request", "code_challenge=": "invalid_request", "response_type=token": "unsupported_response_type",
		"scope=read admin": "invalid_scope", "resource=https://other.example.com/mcp": "invalid_target",
	} {
		name, value, _ := strings.Cut(change, "=")
		f.page(authURL(c, param(name, value)), "decision=allow", 400, callback+"?error="+code)
	}
}

func TestMoreThanReadingNeedsARecentSignIn(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	f.pass(core.ConfirmWindow)
	f.token(f.register("none", "read"))

	for _, c := range []*oauth2.Config{f.register("none", "publish"), f.config("mcpm")} {
		if to := f.page(authURL(c), "decision=allow", 303).Header.Get("Location"); !strings.HasPrefix(to, "/login/confirm?next=") {
			t.Errorf("%s goes to %s", c.ClientID, to)
		}
	}
}

func TestRefreshRotation(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c := f.register("none")
	first := f.token(c)

	f.refused("invalid_grant")(f.refresh(f.register("none"), first))
	f.refused("invalid_grant")(f.refresh(f.config("mcpm"), first))
	f.send("POST", "/api/v1/auth/token", `{"refreshToken": "`+first.RefreshToken+`"}`, nil, 401)

	second, err := f.refresh(c, first)
	f.must(err)
	f.me(second.AccessToken, 200, `"scopes":["read"]`)

	f.sameSession(second)(f.refresh(c, first))
	f.pass(auth.RepeatWindow)
	f.refused("invalid_grant")(f.refresh(c, first))
	f.refused("invalid_grant")(f.refresh(c, second))
	f.me(second.AccessToken, 401)
}

func TestApplicationsCannotActAsTheUser(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c := f.register("none", "publish")
	token := f.token(c)

	f.send("POST", "/api/v1/keys", `{"name": "lasting"}`, bearer(token.AccessToken), 403)

	for _, f.cookie = range []string{"mcphub_access=" + token.AccessToken, "mcphub_renew=" + token.RefreshToken} {
		for _, path := range []string{"/account/keys", "/account/connections", authURL(c)} {
			if to := f.page(path, "", 303).Header.Get("Location"); !strings.HasPrefix(to, "/login?") {
				t.Errorf("%s goes to %s", path, to)
			}
		}
	}
}

func TestMcpmGetsASessionOfTheUser(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	token := f.token(f.config("mcpm"))

	actor, err := f.Auth.Actor(t.Context(), "Bearer "+token.AccessToken, "")
	if err != nil || !actor.Admin() || !actor.InPerson() || actor.Confirmed(core.OneFactor, f.Now()) {
		t.Errorf("%+v: %v", actor, err)
	}

	f.send("POST", "/api/v1/keys", `{"name": "ci"}`, bearer(token.AccessToken), 201)
	f.send("POST", "/api/v1/auth/token", `{"refreshToken": "`+token.RefreshToken+`"}`, nil, 200)
}

func TestRevocation(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c, other := f.register("none"), f.register("none")

	revoke := func(by *oauth2.Config, token string) {
		f.send("POST", "/oauth/revoke", url.Values{"client_id": {by.ClientID}, "token": {token}}.Encode(), nil, 200)
	}

	first, second := f.token(c), f.token(c)
	for _, token := range []string{first.AccessToken, first.RefreshToken, "unknown"} {
		revoke(other, token)
	}

	f.me(first.AccessToken, 200)
	revoke(c, first.RefreshToken)
	f.me(first.AccessToken, 401)
	f.me(second.AccessToken, 200)
	revoke(c, second.AccessToken)
	f.refused("invalid_grant")(f.refresh(c, second))
}

func TestConnectedApplications(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c := f.register("none")
	first, kept := f.token(c, param("scope", "publish")), f.token(f.register("none"))
	second := f.token(c)

	if page := f.page("/account/connections", "", 200, "Notes &lt;b&gt;", "Read and publish"); strings.Count(page.text, c.ClientID) != 1 {
		t.Errorf("the application is not listed once: %s", page.text)
	}

	f.page("/account/connections/revoke", "id="+c.ClientID, 303)
	f.me(first.AccessToken, 401)
	f.me(second.AccessToken, 401)
	f.me(kept.AccessToken, 200)
}
