package app_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// TestEveryRouteFollowsARename: what a route answers for a name, it answers after the organization and the server were renamed.
func TestEveryRouteFollowsARename(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "sends thousands of requests")

	c := newCompany(t)
	c.indexed()

	status := func(r route) int {
		w := c.prepare(r, c.credential("owner"), "acme/open")()

		for range 2 { // A former address leads to its page, and that to the new name.
			if to := w.Header().Get("Location"); w.Code/100 == 3 && strings.HasPrefix(to, "/") {
				w = c.send(c.credential("owner"), "GET", to, "")
			}
		}

		return w.Code
	}

	routes := slices.DeleteFunc(readRoutes(t), func(r route) bool {
		return (r.method != "GET" && r.method != "MCP") || strings.Contains(r.path, "/approvals/") || strings.Contains(r.path, "/try/")
	})

	before := map[route]int{}
	for _, r := range routes {
		before[r] = status(r)
	}

	c.does("owner", "POST /manage/@acme/open/move", "name=@acme/ajar", saved)
	c.does("owner", "POST /orgs/acme/settings/rename", "name=globex", saved)
	c.indexed()

	for _, r := range routes {
		if after := status(r); after != before[r] {
			t.Errorf("%s%s: %d, and %d before the rename", r, r.query, after, before[r])
		}
	}
}

func TestReferencesFollowARename(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	forServer, forNamespace := c.limitedKey(core.Limit{Targets: []string{"@acme/open"}, Actions: []core.Permission{core.MayPublish}}),
		c.limitedKey(core.Limit{Targets: []string{"@acme"}, Actions: []core.Permission{core.MayPublish}})

	c.does("owner", "POST /api/v1/orgs/acme/invitations", `{"who":"outsider","role":"reader"}`, 200)
	c.does("owner", "POST /manage/@acme/open/move", "name=@acme/ajar", saved)
	c.does("owner", "POST /orgs/acme/settings/rename", "name=globex", saved)
	c.does("reader", "POST /account/rename/save", "name=viewer", saved)

	publish := func(key, name, version string) (*core.Version, error) {
		actor, err := c.Auth.Actor(t.Context(), "Bearer "+key, "")
		must(t, err)

		return c.Registry.Publishing.Publish(t.Context(), actor, registry.Publish{Format: core.FormatMCP, Manifest: manifestOf(name, version, "Runs queries.", "query", "")})
	}

	for i, key := range []string{forServer, forNamespace} {
		if v, err := publish(key, "@acme/open", fmt.Sprint("2.0.", i)); err != nil || v.Name != "globex/ajar" {
			t.Fatalf("key %d publishes %v, %v", i, v, err)
		}
	}

	if _, err := publish(forNamespace, "@acme/new", "1.0.0"); err == nil || !strings.Contains(err.Error(), "renamed to @globex") {
		t.Errorf("a new server under the old name: %v", err)
	}

	c.key = forServer
	c.pushImage("acme/open")
	c.does("anonymous", "GET /v0.1/servers/acme%2Fopen/versions/2.0.1", "", 200, `"name":"globex/ajar"`)
	c.does("outsider", "POST /api/v1/offers/"+c.offerTo("outsider")+"/accept", "", 204)
	c.does("owner", "PUT /api/v1/orgs/acme/members/reader", `{"role":"auditor"}`, 204)
	c.does("owner", "PUT /api/v1/shares?target=@acme&holder=reader", `{"role":"publisher"}`, 204)

	must(t, c.Ownership.Affiliate(t.Context(), c.people["admin"].ID, "corp", []core.Affiliation{{Organization: "acme", Role: core.Publisher}}))
	c.does("owner", "GET /api/v1/orgs/acme", "", 200, `{"name":"admin","role":"publisher"}`, `{"name":"viewer","role":"auditor"}`)

	c.indexed()
	c.does("anonymous", "GET /api/v1/search?q=publisher:acme", "", 200, "@globex/ajar")
	c.does("anonymous", "GET /api/v1/servers?scope=acme", "", 200, "@globex/ajar")

	c.does("admin", "POST /admin/rules/save", "rules="+url.QueryEscape(`{"policies":[{"servers":["@acme/*"],"credentials":["ci"]}]}`), saved)

	if _, err := publish(forNamespace, "@globex/ajar", "3.0.0"); err == nil || !strings.Contains(err.Error(), "rule credentials") {
		t.Errorf("the policy for the old name: %v", err)
	}
}

func TestStrangersCannotPassForMakers(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	c.does("admin", "POST /admin/namespaces/assign", "namespace=com.initech&owner=acme", saved)

	for _, name := range []string{
		"microsoft", "rnicrosoft", "micro-soft", "microsoft-official", "microsoftmcp", "microsoft2", "com-stripe", "sentry", "tavily", "aws", "initech", "1nitech-hq",
	} {
		c.does("outsider", "POST /api/v1/orgs", `{"name":"`+name+`"}`, 422, "reserved for the maker")
	}

	c.does("outsider", "POST /account/rename/save", "name=stripe", 422, "reserved for the maker")

	if acc, err := c.Auth.Registration.CreateExternal(t.Context(), core.Actor{}, "Microsoft", ""); err != nil || acc.Name != "user" {
		t.Errorf("a provider's user becomes %v, %v", acc, err)
	}

	state := func(role, name string) core.State {
		v, err := c.Registry.Publishing.Publish(t.Context(), c.actor(role),
			registry.Publish{Format: core.FormatMCP, Manifest: manifestOf(name, "1.0.0", "Does things.", "query", "")})
		must(t, err)

		return v.State
	}

	for org, want := range map[string]core.State{
		"micosoft": core.InReview, "stripe-payments": core.InReview, "brave-heart": core.Published, "strips": core.Published,
	} {
		c.does("outsider", "POST /api/v1/orgs", `{"name":"`+org+`"}`, 204)

		if got := state("outsider", "@"+org+"/tools"); got != want {
			t.Errorf("@%s/tools is %s, want %s", org, got, want)
		}
	}

	c.does("outsider", "POST /api/v1/servers/strips%2Ftools/move", `{"name":"@micosoft/browser"}`, 422, "can be mistaken")
	c.does("outsider", "POST /orgs/strips/settings/rename", "name=microsfot", 422, "can be mistaken")

	// The maker and an administrator get the name.
	c.does("owner", "POST /api/v1/orgs", `{"name":"initech"}`, 204)
	c.does("admin", "POST /admin/namespaces/assign", "namespace=microsoft&owner=reader", saved)

	if own, given := state("owner", "@initech/tools"), state("reader", "@microsoft/playwright"); own != core.Published || given != core.Published {
		t.Errorf("the maker's server is %s, and that in an assigned namespace %s", own, given)
	}
}

func TestExactNameComesFirst(t *testing.T) {
	t.Parallel()

	c := newCompany(t, "--starter=true")
	c.does("owner", "POST /api/v1/orgs", `{"name":"aacme"}`, 204)
	c.owner = c.actor("owner")

	for _, name := range []string{"@aacme/open", "@acme/open-1", "@acme/open-2", "@acme/playwright"} {
		c.publish(registry.Publish{Manifest: manifestOf(name, "1.0.0", "Runs queries.", "query", "")})
	}

	c.publish(registry.Publish{Manifest: manifestOf("@acme/northwind", "1.0.0", "The official Northwind server.", "northwind", "")})
	c.does("admin", "POST /admin/namespaces/assign", "namespace=com.northwind&owner=owner", saved)
	c.owner = c.actor("owner")
	c.publish(registry.Publish{Manifest: manifestOf("com.northwind/orders", "1.0.0", "Lists orders.", "query", "")})

	c.does("owner", "POST /manage/@acme/open/state", "version=1.0.0&do=deprecate&message=Old", saved)
	c.indexed()

	names := regexp.MustCompile(`"(?:name|value)":"@?([\w.]+/[\w-]+)"`)

	for request, want := range map[string]string{
		"/api/v1/search?q=acme/open": "acme/open", "/api/v1/search?q=@ACME/open&sort=updated": "acme/open",
		"/api/v1/search?q=@acme/open+category:databases": "acme/open",
		"/v0.1/servers?search=acme/open":                 "acme/open", "/v0.1/servers?search=@acme/open": "acme/open", "/api/v1/suggest?q=@acme/open": "acme/open",
		"/api/v1/search?q=playwright": "com.microsoft/playwright-mcp", "/api/v1/search?q=northwind": "com.northwind/orders",
		"/api/v1/search?q=github": "io.github.github/github-mcp-server", "/api/v1/search?q=jira": "com.atlassian/atlassian-mcp-server",
		"/api/v1/search?q=datadog": "com.datadoghq/mcp", "/api/v1/search?q=slack+mcp+server": "com.slack/mcp",
	} {
		if got := names.FindStringSubmatch(c.does("anonymous", "GET "+request, "", 200)); got == nil || got[1] != want {
			t.Errorf("%s starts with %q, want %s", request, got, want)
		}
	}

	var listed []string

	for cursor := ""; len(listed) < 4; {
		var page struct{ Metadata struct{ NextCursor string } }

		text := c.does("anonymous", "GET /v0.1/servers?limit=1&search=acme/open&cursor="+cursor, "", 200)
		must(t, json.Unmarshal([]byte(text), &page))
		listed, cursor = append(listed, names.FindStringSubmatch(text)[1]), page.Metadata.NextCursor
	}

	if got := strings.Join(listed, " "); got != "acme/open aacme/open acme/open-1 acme/open-2" {
		t.Errorf("pages of one: %s", got)
	}
}

func TestLocalMCPRefusesOtherSites(t *testing.T) {
	t.Parallel()

	for base, tries := range map[string]map[[3]string]int{ // The keys have the headers Host, Origin, and X-Forwarded-For.
		"http://localhost:8080": {
			{"127.0.0.1:8080"}: 200, {"[::1]:8080", "http://localhost:6274"}: 200, {"localhost:8080", "vscode-file://vscode-app"}: 200,
			{"evil.example"}: 403, {"localhost.evil.example:8080"}: 403, {"localhost:8080", "https://evil.example"}: 403, {"localhost:8080", "null"}: 403,
			{"localhost:8080", "https://evil.example", "192.0.2.1"}: 403,
		},
		"https://hub.example.com": {
			{"hub.example.com", "https://chat.example"}: 200, {"backend"}: 200, {"127.0.0.1:8080", "https://hub.example.com"}: 200,
			{"127.0.0.1:8080", "https://chat.example", "192.0.2.1"}: 200, {"127.0.0.1:8080", "https://evil.example"}: 403, {"evil.example", "", "192.0.2.1"}: 403,
		},
	} {
		w := newWatched(t, "--base-url="+base)
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8080})

		for try, want := range tries {
			r := httptest.NewRequestWithContext(ctx, "POST", "/mcp", strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"tools/list"}`))
			r.Host = try[0]

			for name, value := range map[string]string{
				"Origin": try[1], "X-Forwarded-For": try[2], "Content-Type": "application/json", "Accept": "application/json, text/event-stream",
			} {
				if value != "" {
					r.Header.Set(name, value)
				}
			}

			got := httptest.NewRecorder()
			w.Handler.ServeHTTP(got, r)

			if got.Code != want {
				t.Errorf("%s, %q: %d, want %d", base, try, got.Code, want)
			}
		}
	}
}

func TestAlertsFollowARenameAndEndWithAccess(t *testing.T) {
	t.Parallel()

	var (
		mu  sync.Mutex
		got []string
	)

	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()

		got = append(got, r.URL.Path)
	}))
	t.Cleanup(receiver.Close)

	c := newLeaver(t, "--allow-private-networks", "--offline=false")
	c.does("reader", "POST /account/alerts/add", "target=@acme&webhook="+receiver.URL+"/namespace", saved)
	c.does("auditor", "POST /account/alerts/add", "target=@acme/vault&webhook="+receiver.URL+"/server", saved)
	c.does("leaver", "POST /account/alerts/add", "webhook="+receiver.URL+"/leaver", saved)
	c.does("owner", "POST /orgs/acme/settings/rename", "name=globex", saved)

	srv, err := c.Store.Server(t.Context(), "globex/vault")
	must(t, err)
	must(t, c.Scans.Alerts.Note(t.Context(), core.Event{Seq: 1, Action: "advisory.published", Subject: srv.ID}))
	endings["removed"](c)
	must(t, c.Jobs.Drain(t.Context(), "alert", "alert-delivery"))

	mu.Lock()
	defer mu.Unlock()

	slices.Sort(got)

	if !slices.Equal(got, []string{"/namespace", "/server"}) {
		t.Errorf("alerts went to %v", got)
	}
}
