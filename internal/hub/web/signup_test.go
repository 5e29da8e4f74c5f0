package web_test

import (
	"context"
	"encoding/json"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/memcache"
	"github.com/mcphub/mcphub/internal/hub/web/signin"
	"github.com/pquerna/otp/totp"
)

// mailSite is a site whose email is kept, with a clock that only the test moves.
type mailSite struct {
	*site
	now  time.Time
	last map[string]string
}

func newMailSite(t *testing.T, o auth.Options) *mailSite {
	s := &mailSite{site: newSite(t), now: time.Now(), last: map[string]string{}}
	clock := func() time.Time { return s.now }

	var err error

	s.auth, err = auth.New(t.Context(), s.store, clock)
	must(t, err)

	o.BaseURL, o.Mailer = "https://hub.example.com", s
	must(t, s.auth.Configure(o))

	s.config.Auth, s.config.Now, s.config.Limiter = s.auth, clock, memcache.NewLimiter(1000, clock)
	s.config.Providers = []signin.Provider{{ID: "corp", Name: "Acme SSO"}}
	s.handler = newHandler(s.config)

	return s
}

func (s *mailSite) Mail(_ context.Context, address string, n core.Notice) {
	if address != "" {
		s.last[address] = n.Text
	}
}

func (s *mailSite) find(pattern, text string) string {
	s.t.Helper()

	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		s.t.Fatalf("no %s in %s", pattern, text)
	}

	return m[1]
}

func (s *mailSite) token(address string) string { return s.find(`token=([\w-]+)`, s.last[address]) }

// goes sends a form, or a GET for nil, and expects a redirect.
func (s *mailSite) goes(target string, form url.Values, to string) {
	s.t.Helper()

	method := "POST"
	if form == nil {
		method = "GET"
	}

	if w := s.send(method, target, form); w.Code != 303 || w.Header().Get("Location") != "/tools"+to {
		s.t.Fatalf("%s %s: %d to %q, want %s\n%s", method, target, w.Code, w.Header().Get("Location"), to, w.Body)
	}
}

func TestSignUpPages(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{SignUp: auth.SignUpOpen})
	has(t, "the sign-in page", s.page("GET", "/login", nil, 200), "/tools/signup?", "Sign in with a passkey", `href="/tools/login/with/corp?next=%2Faccount"`)
	s.page("GET", "/signup", nil, 200)
	has(t, "no address", s.page("POST", "/signup", url.Values{"email": {"nowhere"}}, 422), `id="email-error"`)

	request := url.Values{"email": {"new@example.com"}, "next": {"/account/keys"}}
	before := s.page("POST", "/signup", request, 200)
	token := s.token("new@example.com")

	has(t, "the link", s.page("GET", "/signup/finish?token="+token, nil, 200), "new@example.com")
	has(t, "a leaked password",
		s.page("POST", "/signup/finish", url.Values{"token": {token}, "name": {"newbie"}, "password": {"1234567890"}}, 422), "data breaches")
	s.goes("/signup/finish", url.Values{"token": {token}, "name": {"newbie"}, "password": {password}}, "/account/keys")
	has(t, "signed in", s.page("GET", "/account/profile", nil, 200), "new@example.com", "/tools/account/rename", "/tools/account/delete")
	s.page("GET", "/signup/finish?token="+token, nil, 410)
	s.goes("/logout", url.Values{}, "/")

	if s.page("POST", "/signup", request, 200) != before || strings.Contains(s.last["new@example.com"], "token") {
		t.Error("an address with an account must get the same page, and no link")
	}
}

func TestResetPages(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{})
	request := url.Values{"email": {"acme@example.com"}}
	unknown := s.page("POST", "/login/reset", request, 200)
	s.makeAccount("acme", core.RoleUser)

	if len(s.last) != 0 || s.page("POST", "/login/reset", request, 200) != unknown {
		t.Error("the answer shows whether the account exists")
	}

	token := s.token("acme@example.com")
	s.page("GET", "/login/reset/finish?token="+token, nil, 200)
	s.page("POST", "/login/reset/finish", url.Values{"token": {token}, "password": {"short"}}, 422)
	s.goes("/login/reset/finish", url.Values{"token": {token}, "password": {"another good one"}}, "/login?reset")
	s.goes("/account", nil, "/login?next=%2Faccount")
	s.goes("/login", url.Values{"user": {"acme"}, "password": {"another good one"}}, "/account")

	for range 3 {
		s.page("POST", "/login/reset", request, 200)
	}

	s.page("POST", "/login/reset", request, 429)

	for range 10 {
		s.page("GET", "/login/reset/finish?token="+token, nil, 410)
	}

	s.page("GET", "/login/reset/finish?token="+token, nil, 429)
}

func TestSignUpInvitationPages(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{})
	s.makeAccount("acme", core.RoleUser)
	s.makeAccount("boss", core.RoleAdmin)
	s.signIn("acme")

	form := url.Values{"email": {"new@example.com"}}

	s.page("GET", "/admin/invitations", nil, 403)
	s.page("POST", "/admin/invitations", form, 403)
	s.page("POST", "/admin/invitations/revoke", form, 403)
	s.signIn("boss")
	has(t, "invited", s.page("POST", "/admin/invitations", form, 201), "1 open invitation", s.token("new@example.com"))
	s.page("GET", "/signup/finish?token="+s.token("new@example.com"), nil, 200)
	s.goes("/admin/invitations/revoke", form, "/admin/invitations")
	s.page("GET", "/signup/finish?token="+s.token("new@example.com"), nil, 410)
}

func TestSecondFactorPages(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{RequireMFA: true})
	s.makeAccount("boss", core.RoleAdmin)
	s.signIn("boss")
	s.page("GET", "/admin/invitations", nil, 403)
	has(t, "the policy", s.page("GET", "/account/security", nil, 200), "requires a second factor")

	s.now = s.now.Add(core.ConfirmWindow)
	s.goes("/account/security/totp", nil, "/login/confirm?next=%2Faccount%2Fsecurity%2Ftotp")
	s.page("POST", "/login/confirm", url.Values{"password": {"wrong"}}, 401)
	has(t, "a passkey is demanded", s.page("POST", "/login/confirm?passkey=1", url.Values{"password": {password}}, 401), "Add a passkey")
	s.goes("/login/confirm", url.Values{"password": {password}, "next": {"//example.org"}}, "/account")

	page := s.send("GET", "/account/security/totp", nil).Body.String()
	secret, state := s.find(`>([A-Z2-7]{32})<`, page), s.find(`name="state" value="([^"]+)"`, page)
	code := func() []string {
		s.now = s.now.Add(30 * time.Second)
		code, err := totp.GenerateCode(secret, s.now)
		must(t, err)

		return []string{code}
	}

	has(t, "a typo keeps the key", s.send("POST", "/account/security/totp", url.Values{"state": {state}, "code": {"1"}}).Body.String(), secret, `id="code-error"`)
	recovery := s.find(`((?:[a-z2-7]{4}-){3}[a-z2-7]{4})\n`, s.page("POST", "/account/security/totp", url.Values{"state": {state}, "code": code()}, 201))
	s.page("GET", "/admin/invitations", nil, 200)

	for _, proof := range [][]string{code(), {recovery}} {
		s.goes("/logout", url.Values{}, "/")
		s.goes("/login/second-factor", url.Values{"code": proof}, "/login?next=%2Faccount")
		s.goes("/login", url.Values{"user": {"boss"}, "password": {password}, "next": {"/start"}}, "/login/second-factor?next=%2Fstart")
		s.goes("/account", nil, "/login?next=%2Faccount")
		s.page("GET", "/login/second-factor", nil, 200)
		s.page("POST", "/login/second-factor", url.Values{"code": {"1"}}, 401)
		s.goes("/login/second-factor", url.Values{"code": proof, "next": {"/start"}}, "/start")
	}

	has(t, "one was used", s.page("GET", "/account/security", nil, 200), "9 unused codes", "1 active session")
	s.goes("/account/security/totp/remove", url.Values{}, "/account/security")
	s.signIn("boss")
}

func TestSessionPages(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{})
	s.makeAccount("acme", core.RoleUser)
	s.makeAccount("other", core.RoleUser)
	s.signIn("acme")

	start := func(name string, l core.Login) *auth.Session {
		a, err := s.store.Account(t.Context(), name)
		must(t, err)
		session, err := s.auth.Sessions.Start(core.WithClient(t.Context(), core.Client{Address: "192.0.2.7", UserAgent: "(X11; Linux) Firefox/140.0"}), a, l, nil, "")
		must(t, err)

		return session
	}
	active := func(session *auth.Session) bool {
		_, err := s.auth.Actor(t.Context(), "Bearer "+session.Access, "")
		return err == nil
	}

	one, two, application, foreign := start("acme", core.Login{}), start("acme",
		core.Login{}), start("acme", core.Login{Application: "app"}), start("other", core.Login{})

	has(t, "the list", s.page("GET", "/account/security", nil, 200), "3 active sessions", "This session", "Firefox on Linux", "192.0.2.7")
	s.goes("/account/security/sessions/end", url.Values{"id": {one.ID}}, "/account/security")
	s.goes("/account/security/sessions/end", url.Values{"id": {foreign.ID}}, "/account/security")

	if active(one) || !active(two) || !active(foreign) {
		t.Error("exactly the chosen own session must end")
	}

	s.goes("/account/security/sessions/end-others", url.Values{}, "/account/security")
	has(t, "still signed in", s.page("GET", "/account/security", nil, 200), "1 active session")

	if active(two) || !active(application) {
		t.Error("other sessions must end, and applications stay")
	}
}

func TestEmailAndExportPages(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{})
	s.makeAccount("acme", core.RoleUser)
	s.signIn("acme")
	s.page("POST", "/account/email", url.Values{"email": {"new@example.org"}}, 200)
	s.page("GET", "/account/email/verify?token="+s.token("new@example.org"), nil, 200)
	s.goes("/account/email/verify", url.Values{"token": {s.token("new@example.org")}}, "/account/profile?verified")

	a, err := s.store.Account(t.Context(), "new@example.org")
	must(t, err)
	key, secret, err := s.auth.Keys.Issue(t.Context(), core.System("test"), a.ID, "deploy", []core.Scope{core.ScopeRead}, 0)
	must(t, err)

	w := s.send("GET", "/account/export", nil)
	if !json.Valid(w.Body.Bytes()) || w.Header().Get("Content-Disposition") != `attachment; filename="mcphub-acme.json"` {
		t.Fatal(w.Header(), w.Body)
	}

	has(t, "the export", w.Body.String(), `"email": "new@example.org"`, `"name": "deploy"`,
		`"method": "password"`, `"passkeys": []`, `"namespaces"`, auth.ActionEmailChanged)
	hasNot(t, "secrets", w.Body.String(), secret, key.Hash, "argon2", s.cookies["mcphub_renew"])

	stamp := regexp.MustCompile(`name="_stamp" value="([^"]*)"`).FindStringSubmatch(s.page("GET", "/account/email", nil, 200))[1]

	s.now = s.now.Add(core.ConfirmWindow)
	s.goes("/account/export", nil, "/login/confirm?next=%2Faccount%2Fexport")
	s.goes("/account/email", url.Values{"email": {"third@example.org"}, "_stamp": {stamp}}, "/login/confirm?next=%2Faccount%2Femail%3Fretry")
	s.goes("/login/confirm", url.Values{"password": {password}, "next": {"/account/email?retry"}}, "/account/email?retry")
	has(t, "the form after confirming", s.page("GET", "/account/email?retry", nil, 200), `value="third@example.org"`, "Check this form")
}

func TestLeakedPasswordAtSignIn(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{})
	hash, err := auth.HashPassword(t.Context(), "1234567890")
	must(t, err)
	must(t, s.store.CreateAccount(t.Context(), &core.Account{
		ID: core.NewID(), Name: "old", Email: "old@example.com", PasswordHash: hash, Role: core.RoleUser,
	}, core.Event{}))

	s.goes("/login", url.Values{"user": {"old"}, "password": {"1234567890"}, "next": {"/start"}}, "/account/password?leaked&next=%2Fstart")
	has(t, "the request", s.page("GET", "/account/password?leaked&next=%2Fstart", nil, 200), "known from data breaches", "Not now")
	s.goes("/account/password", url.Values{"old": {"1234567890"}, "password": {password}, "next": {"/start"}}, "/start")
}

func TestProvidersOnlyPages(t *testing.T) {
	t.Parallel()

	s := newMailSite(t, auth.Options{ProvidersOnly: true, SignUp: auth.SignUpOpen})
	page := s.page("GET", "/login", nil, 200)
	has(t, "providers", page, "Sign in with Acme SSO")
	hasNot(t, "other ways", page, `type="password"`, "passkey", "/signup", "/login/reset")

	for _, path := range []string{"/login", "/signup", "/signup/finish", "/login/reset", "/login/reset/finish"} {
		s.page("POST", path, url.Values{"user": {"boss"}, "password": {password}, "email": {"boss@example.com"}}, 403)
	}

	token, err := s.auth.Accounts.SetupToken(t.Context())
	must(t, err)
	s.page("POST", "/setup", url.Values{"token": {token}, "name": {"boss"}, "email": {"boss@example.com"}, "password": {password}}, 201)
	has(t, "confirming", s.page("GET", "/login/confirm?next=/start", nil, 200), "/tools/login/with/corp?next=%2Fstart&amp;confirm=1")
}
