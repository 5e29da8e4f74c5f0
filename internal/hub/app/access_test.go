package app_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

const everyRole = "anonymous outsider reader auditor approver publisher maintainer key owner admin"

// allowed has the roles of each rule. "key" is an API key of the owner, which is no cookie for pages.
var allowed = map[string]string{
	"anyone":   everyRole,
	"account":  "outsider reader auditor approver publisher maintainer key owner admin",
	"person":   "outsider reader auditor approver publisher maintainer owner admin",
	"read":     "reader auditor approver publisher maintainer key owner admin",
	"member":   "reader auditor approver publisher maintainer owner admin",
	"publish":  "publisher maintainer key owner admin",
	"maintain": "maintainer key owner admin",
	"manage":   "owner admin",
	"audit":    "auditor key owner admin",
	"approve":  "approver owner admin",
	"oversee":  "auditor approver key owner admin",
	"admin":    "admin",
	"proof":    "", // Such a route takes a password, a link, or a signature, and no role replaces that.
	"none":     "",
}

func TestEveryRouteHasARule(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	routes := c.Handler.(api.Router).Routes()

	var list struct {
		Result struct{ Tools []struct{ Name string } }
	}

	must(t, json.Unmarshal(c.callTool("", "tools/list", "{}").Body.Bytes(), &list))

	for _, tool := range list.Result.Tools {
		routes = append(routes, "MCP "+tool.Name)
	}

	var ruled []string
	for _, r := range readRoutes(t) {
		ruled = append(ruled, r.String())
	}

	slices.Sort(routes)
	slices.Sort(ruled)

	if diff := cmp.Diff(slices.Compact(ruled), routes); diff != "" {
		t.Errorf("testdata/access (-) and the routes of the hub (+) differ:\n%s", diff)
	}
}

// The API is the outer router, and passes only the patterns of web.Paths to the site.
func TestEveryRouteIsReached(t *testing.T) {
	t.Parallel()

	c := newCompany(t)

	unrouted := func(w *httptest.ResponseRecorder) bool {
		return w.Code == http.StatusMethodNotAllowed || (w.Code == http.StatusNotFound && strings.Contains(w.Body.String(), "see the API documentation"))
	}
	if !unrouted(c.send("", "GET", "/no-such-page", "")) {
		t.Fatal("this test no longer recognizes the answer for an unknown route")
	}

	for _, r := range readRoutes(t) {
		if !forPrograms.MatchString(r.path) && r.method != "MCP" && unrouted(c.prepare(r, "", "acme/open")()) {
			t.Errorf("%s never reaches the site: add a pattern for it to Paths in internal/hub/web/routes.go", r)
		}
	}
}

// refuses reports whether a response turns its sender away, and does not complain about what they sent.
func refuses(r route, role string, w *httptest.ResponseRecorder) bool {
	switch to := w.Header().Get("Location"); {
	case to == "/login" || strings.HasPrefix(to, "/login?"):
		return r.rule != "anyone"
	case r.rule == "proof" || r.rule == "none":
		return w.Code >= 400
	case w.Code == http.StatusUnprocessableEntity && role == "anonymous" && strings.HasPrefix(r.path, "/v0"):
		return r.rule != "anyone" // The official registry also answers like this without a token.
	case w.Code == http.StatusUnauthorized: // A page also answers like this to a wrong password.
		return forPrograms.MatchString(r.path) || role == "anonymous" || role == "key"
	}

	return w.Code == http.StatusForbidden || (r.hidden && w.Code == http.StatusNotFound)
}

// TestAccess sends every request with every role. Refused ones must change nothing.
func TestAccess(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	c.indexed()

	credentials := map[string]string{}

	for _, r := range readRoutes(t) {
		for _, role := range strings.Fields(everyRole) {
			if _, err := c.Auth.Actor(t.Context(), "Bearer "+credentials[role], ""); err != nil { // The last request may have ended it.
				credentials[role] = c.credential(role)
			}

			send := c.prepare(r, credentials[role], "acme/open")
			before, err := c.Store.LastEvent(t.Context())
			must(t, err)

			w := send()
			after, err := c.Store.LastEvent(t.Context())
			must(t, err)

			if r.rule == "proof" && !jobs.ChangedBetween(t.Context(), c.Store, before, after) { // A failed sign-in must be in the log.
				after = before
			}

			may := slices.Contains(strings.Fields(allowed[r.rule]), role) && (role != "key" || r.rule == "anyone" || forPrograms.MatchString(r.path))
			if refuses(r, role, w) == may || (!may && after != before) || (w.Code >= 500 && r.rule != "none" && r.rule != "proof" && r.path != "/readyz") {
				t.Errorf("%s as %s (%s): status %d, %d events: %.200s", r, role, r.rule, w.Code, after-before, errorIn(w))
			}
		}
	}
}

func errorIn(w *httptest.ResponseRecorder) string {
	_, main, _ := strings.Cut(w.Body.String(), "<h1")
	return w.Header().Get("Location") + main + w.Body.String()
}

// changing are the parts of responses that depend on the time or on chance.
var changing = regexp.MustCompile(`<time.*?</time>|\d{4}-\d\d-\d\dT[\d:.]+Z|(data-options|name="(state|_stamp)" value)="[^"]*"|"token":"[^"]*"|"access_token":"[^"]*"|"expires_in":\d+`)

// answers returns all that a credential can learn about a server from the routes.
func (c *company) answers(credential string, server core.Name) map[string]string {
	all := map[string]string{}

	for _, r := range readRoutes(c.t) {
		about := strings.Contains(r.path+r.query+r.body, "SERVER") || strings.Contains(r.path, "/servers") ||
			strings.Contains(r.path, "{name}") || strings.Contains(r.path, "/v2/{")
		if !about && ((r.rule != "anyone" && r.path != "/account/servers" && r.path != "/account") || r.method == "POST" ||
			r.path == "/metrics" || r.path == "/readyz" || strings.HasPrefix(r.path, "/openapi")) {
			continue
		}

		w := c.prepare(r, credential, server)()
		all[r.String()+r.query] = http.StatusText(w.Code) + " " + w.Header().Get("Location") + changing.ReplaceAllString(w.Body.String(), "")
	}

	return all
}

// TestPrivateServersDoNotShow: for those who cannot see it, every response is the same as before a server existed. That includes
// counts, suggestions, corrections, and errors.
func TestPrivateServersDoNotShow(t *testing.T) {
	t.Parallel()

	for visibility, strangers := range map[core.Visibility][]string{
		core.Private: {"anonymous", "outsider", "limited key"}, core.Internal: {"anonymous", "limited key"},
	} {
		t.Run(string(visibility), func(t *testing.T) {
			c := newCompany(t, "--vectors=local:")
			credentials := map[string]string{"outsider": c.credential("outsider"), "limited key": c.limitedKey(core.Limit{Targets: []string{"acme/open"}})}
			before := map[string]map[string]string{}

			c.awaitVectors()

			for _, role := range strangers {
				before[role] = c.answers(credentials[role], "acme/zebra")
			}

			c.addZebra(visibility)

			// Those who can see it go first, so that whatever is cached for them would show.
			insider := c.answers(c.credential(map[core.Visibility]string{core.Private: "reader", core.Internal: "outsider"}[visibility]), "acme/zebra")
			for _, route := range []string{"GET /api/v1/servers", "GET /api/v1/search?q=tool:feed_okapi", "GET /api/v1/suggest?q=zeb", "GET /v0.1/servers?search=zebra",
				"GET /search?q=okapy", "GET /categories/{use}", "GET /feed.atom", "GET /security", "GET /publishers/{scope}", "MCP search_servers"} {
				if !strings.Contains(insider[route], "acme/zebra") {
					t.Errorf("%s hides it from someone who can see it: %.300s", route, insider[route])
				}
			}

			if got := insider["GET /v2/{repository}/manifests"]; !strings.HasPrefix(got, "OK") {
				t.Errorf("its image: %s", got)
			}

			for _, role := range strangers {
				if diff := cmp.Diff(before[role], c.answers(credentials[role], "acme/zebra")); diff != "" {
					t.Errorf("%s notices it:\n%s", role, diff)
				}
			}

			if metrics := c.send("", "GET", "/metrics", "").Body.String(); strings.Contains(metrics, "zebra") {
				t.Error("the metrics name it")
			}
		})
	}
}

// addZebra publishes a server with an image, a dependency, installs, and a yanked version.
func (c *company) addZebra(visibility core.Visibility) {
	c.t.Helper()
	c.pushImage("acme/zebra")

	var v *core.Version

	for _, number := range []string{"0.9.0", "1.0.0"} {
		v = c.publish(registry.Publish{Visibility: visibility,
			Manifest: []byte(`{"name": "@acme/zebra", "version": "` + number + `", "description": "Runs queries about okapi stripes.",
			"categories": ["databases"], "dependencies": {"@acme/open": "*"}, "servers": {"default": {"capabilities": {"tools": ["feed_okapi", "query"]},
			"package": {"registryType": "oci", "identifier": "localhost:8080/acme/zebra:v1", "transport": {"type": "stdio"}}}}}`)})
	}

	_, err := c.Registry.Lifecycle.ChangeState(c.t.Context(), c.owner, "acme/zebra", "0.9.0", registry.Change{To: core.Yanked, Message: "Wrong okapi."})
	must(c.t, err)
	must(c.t, c.Store.AddInstalls(c.t.Context(), map[string]int64{v.ServerID: 500}))
	c.awaitVectors()
}

func TestRegistryURL(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	c.addZebra(core.Private)

	set := func(listing, renew bool) string {
		u, err := c.Ownership.SetRegistryURL(t.Context(), c.owner, "acme", listing, renew)
		must(t, err)

		return ownership.RegistryURLPrefix + u.Secret
	}
	check := func(target string, status int, shows bool) {
		t.Helper()

		w := c.send("", "GET", target, "")
		if w.Code != status || strings.Contains(w.Body.String(), "okapi") != shows || (shows && strings.Contains(w.Header().Get("Cache-Control"), "public")) {
			t.Errorf("%s: %d, %s, %.200s", target, w.Code, w.Header().Get("Cache-Control"), w.Body)
		}
	}

	const exact = "/v0.1/servers/acme%2Fzebra/versions/latest"

	first := set(false, false)
	check(first+exact, 200, true)
	check(exact, 404, false)
	check(first+"/v0.1/servers", 200, false)
	check(first+"/v0.1/servers?search=zebra", 200, false)
	check(first+"/api/v1/servers/acme%2Fzebra", 404, false)
	check(first+"/v0.1/servers/../../api/v1/servers", 404, false)

	check(set(true, false)+"/v0.1/servers", 200, true)
	check(set(true, true)+exact, 200, true)
	check(first+exact, 404, false)

	c.send("", "PATCH", first+"/v0.1/servers/acme%2Fzebra/status", "{}")

	if strings.Contains(c.Logged.String(), first) {
		t.Error("the log has the secret")
	}
}
