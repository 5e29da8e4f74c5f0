package app_test

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

// openToVisitors repeats the list of the gate on purpose: opening a route takes a change in both places. Endpoints and runners check
// credentials of their own.
var openToVisitors = regexp.MustCompile(`^(/(login|signup|connect|runner|oauth|scim/v2|\.well-known|api/v1/auth|v0/auth|v0\.1/auth|api/v1/enrollment)(/.*)?|` +
	`/(logout|setup|authorize|device|unsubscribe|v2/token|api/v1/trust|api/v1/mcpm|api/v1/mcpm/:file|install\.sh|install\.ps1|` +
	`favicon\.ico|logo|terms|privacy|healthz|readyz|v0\.1/version))$`)

// TestRequireSignIn walks all routes; TestEveryRouteHasARule keeps the list complete. Those with an account go first, so that
// whatever is cached for them would show.
func TestRequireSignIn(t *testing.T) {
	t.Parallel()

	c := newCompany(t, "--require-sign-in")
	c.indexed()

	closed := 0

	for _, r := range readRoutes(t) {
		if r.rule == "anyone" && (r.method == "GET" || r.method == "MCP") {
			w := c.prepare(r, c.credential("outsider"), "acme/open")()
			if caching := w.Header().Get("Cache-Control"); w.Code == http.StatusUnauthorized || !regexp.MustCompile(`^(private|no-store)`).MatchString(caching) {
				t.Errorf("%s with an account: %d, Cache-Control: %s", r, w.Code, caching)
			}
		}

		for _, credential := range []string{"", "mcph_nonsense"} {
			if credential != "" && strings.HasPrefix(r.path, "/v2/") { // An anonymous token stands for it.
				continue
			}

			w := c.prepare(r, credential, "acme/open")()
			gated := w.Code == http.StatusUnauthorized && (w.Header().Get(wire.SignInHeader) != "" || (strings.HasPrefix(r.path, "/v2/") && r.path != "/v2/token"))

			if gated == openToVisitors.MatchString(r.path) || strings.Contains(w.Header().Get("Cache-Control"), "public") {
				t.Errorf("%s without an account: %d, Cache-Control: %s: %.200s", r, w.Code, w.Header().Get("Cache-Control"), w.Body)
			}

			if gated && credential == "" {
				closed++
			}
		}
	}

	t.Logf("%d requests were refused", closed)

	for _, target := range []string{"/no-such-page", "/v2/acme/open/tags/list", "/login/../servers", "/login/%2e%2e/servers", "/assets/../servers/@acme/open",
		"/login%2F..%2Fservers", "/api/v1/auth/../servers", "/r/wrong/v0.1/servers", "/feeds/inbox.atom"} {
		if w := c.send("", "GET", target, ""); w.Code < 400 || strings.Contains(w.Body.String(), "Runs queries") {
			t.Errorf("%s: %d", target, w.Code)
		}
	}
}

func TestRequireSignInKeepsTheWaysIn(t *testing.T) {
	t.Parallel()

	c := newCompany(t, "--require-sign-in")

	if w := c.send("", "GET", "/search?q=a", "", "Accept", "text/html"); w.Header().Get("Location") != "/login?next="+url.QueryEscape("/search?q=a") {
		t.Errorf("a browser gets %d %v", w.Code, w.Header())
	}

	page := c.send("", "GET", "/login", "").Body.String()
	if style := regexp.MustCompile(`/assets/[^"]*css`).FindString(page); c.send("", "GET", style, "").Code != 200 || strings.Contains(page, `href="/servers"`) {
		t.Errorf("the sign-in page lacks its style, or has useless links: %s", page)
	}

	for target, want := range map[string]string{"/mcp": "resource_metadata=", "/v2/acme/open/manifests/v1": `scope="repository:acme/open:pull"`} {
		if got := c.send("", "GET", target, "").Header().Get("WWW-Authenticate"); !strings.Contains(got, want) {
			t.Errorf("%s challenges with %q", target, got)
		}
	}

	u, err := c.Ownership.SetRegistryURL(t.Context(), c.owner, "acme", true, false)
	must(t, err)
	must(t, c.Scans.Alerts.SetFeed(t.Context(), c.owner, true))

	var settings struct{ Feed string }

	c.api(c.credential("owner"), "GET /api/v1/notifications/settings", "", 200, &settings)

	feed := strings.TrimPrefix(settings.Feed, c.Config.BaseURL)
	secrets := []string{ownership.RegistryURLPrefix + u.Secret + "/v0.1/servers", feed}

	for _, target := range secrets {
		if w := c.send("", "GET", target, ""); w.Code != 200 || strings.Contains(w.Header().Get("Cache-Control"), "public") {
			t.Errorf("%s: %d %v", target, w.Code, w.Header())
		}
	}

	for _, target := range []string{"/feed.atom", "/log/checkpoint", "/metrics", "/servers/@acme/open/badge/version.svg"} {
		if w := c.send("", "GET", target, "", "Authorization", "Bearer "+c.key); w.Code != 200 {
			t.Errorf("%s with a key: %d", target, w.Code)
		}
	}

	session, err := c.Auth.Sessions.Start(t.Context(), c.people["reader"], core.Login{Method: "password"}, nil, "")
	must(t, err)

	if w := c.send("", "GET", "/servers", "", "Cookie", "mcphub_renew="+session.Refresh); w.Code != 200 || len(w.Header()["Set-Cookie"]) != 2 {
		t.Errorf("renewing a session: %d %v", w.Code, w.Header())
	}

	c.api(c.credential("admin"), "PATCH /api/v1/users/owner", `{"disabled":true}`, 200, nil)
	c.page("", "GET "+secrets[0], "", 404)

	for _, flag := range []string{"--allow-anonymous-publish", "--publisher-logins"} {
		if _, err := config.Parse("--require-sign-in", flag); err == nil || !strings.Contains(err.Error(), "require-sign-in") {
			t.Errorf("%s: %v", flag, err)
		}
	}
}

func TestBrand(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "logo.svg"), []byte(`<svg xmlns="http://www.w3.org/2000/svg"/>`), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "terms.md"), []byte("# Rules\n\nBe **kind**.<script>x()</script>"), 0o600))

	c := newCompany(t, "--require-sign-in", "--hub-name=Acme & Söhne", "--hub-logo="+filepath.Join(dir, "logo.svg"), "--hub-contact=help@acme.example",
		"--terms="+filepath.Join(dir, "terms.md"), "--privacy=https://acme.example/privacy")

	link, err := c.Auth.Registration.Invite(t.Context(), core.System(""), "new@example.com", "")
	must(t, err)

	frame := []string{"· Acme &amp; Söhne</title>", `<img src="/logo?v=`, `href="mailto:help@acme.example"`, `href="/terms"`, `href="https://acme.example/privacy"`}

	c.page("", "GET /login", "", 200, append(frame, "By signing in")...)
	c.page("", "GET "+strings.TrimPrefix(link, c.Config.BaseURL), "", 200, "By creating an account")
	c.page("", "GET /terms", "", 200, "<strong>kind</strong>", "!x()</script>")
	c.page("", "GET /privacy", "", 302)
	c.page("", "GET /logo", "", 200, "<svg")
	c.page("", "GET /favicon.ico", "", 302, "/logo?v=")
	c.page(c.credential("reader"), "GET /servers", "", 200, frame...)
	c.page(c.credential("reader"), "GET /feed.atom", "", 200, "updated on Acme &amp; Söhne")

	files, _ := filepath.Glob(filepath.Join(c.Config.Data, "mail", "*.eml"))
	text, err := os.ReadFile(files[len(files)-1])
	must(t, err)

	for _, want := range []string{"\nAcme & Söhne", "Contact: help@acme.example", "Terms: http://localhost:8080/terms"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the email lacks %q:\n%s", want, text)
		}
	}
}

func TestEnrollmentCodeOnlyOpensRecalls(t *testing.T) {
	t.Parallel()

	c := newCompany(t, "--require-sign-in")

	managed, err := c.Notary.Configure(t.Context(), c.owner, "acme", wire.RulesChange{Rules: []byte("{}")})
	must(t, err)

	for request, want := range map[[2]string]int{
		{"/api/v1/recalls", string(managed.Code)}: 200, {"/api/v1/recalls", string(managed.Code[:len(managed.Code)-4]) + "AAAA"}: 401,
		{"/api/v1/servers", string(managed.Code)}: 401, {"/api/v1/advisories/export", string(managed.Code)}: 401,
	} {
		if w := c.send("", "GET", request[0], "", wire.EnrollmentHeader, request[1]); w.Code != want || strings.Contains(w.Header().Get("Cache-Control"), "public") {
			t.Errorf("%v: %d, %v", request, w.Code, w.Header())
		}
	}
}
