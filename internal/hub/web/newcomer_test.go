package web_test

import (
	"context"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web"
)

// TestInstallMCPM checks that both guides begin with the same way to install mcpm.
func TestInstallMCPM(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	for _, target := range []string{"/", "/start"} {
		page := s.page("GET", target, nil, 200)
		has(t, target, page, "Get mcpm", "go install ./cmd/mcpm")

		if strings.Index(page, "Get mcpm") > strings.Index(page, "export MCPM_REGISTRY=") {
			t.Errorf("%s uses mcpm before it is installed", target)
		}
	}
}

// TestMcpmWays: a hub that has releases of mcpm shows how to get them, on all pages.
func TestMcpmWays(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.config.McpmWays = func(context.Context) []web.McpmWay {
		return []web.McpmWay{{Label: "macOS and Linux", Command: "curl -fsSL " + base + "/install.sh | sh"}, {Label: "Windows", Command: "irm x | iex"}}
	}
	s.handler = newHandler(s.config)

	for _, target := range []string{"/", "/start", "/start/cursor"} {
		page := s.page("GET", target, nil, 200)
		has(t, target, page, "macOS and Linux", "/install.sh | sh", "Windows")
		hasNot(t, target, page, "go install")
	}
}

// TestWithdrawnVersion: the page of a yanked version installs the latest one, which mcpm accepts.
func TestWithdrawnVersion(t *testing.T) {
	t.Parallel()

	s := filled(t)
	_, err := s.registry.Lifecycle.ChangeState(t.Context(), core.System("test"), "@acme/db", "1.0.0", registry.Change{To: core.Yanked, Message: "broken"})
	must(t, err)

	page := s.page("GET", "/servers/@acme/db/v/1.0.0", nil, 200)
	has(t, "a yanked version", page, "Yanked", "mcpm install @acme/db<")
	hasNot(t, "a yanked version", strings.ReplaceAll(page, "<wbr>", ""), "mcpm install @acme/db@1.0.0")
}

// TestWithdrawals checks that the site lists what was withdrawn because of a problem, not what an author took back at once.
func TestWithdrawals(t *testing.T) {
	t.Parallel()

	s := filled(t)
	s.publish("@acme/typo", "1.0.0", "Has a typo.", "")

	for _, c := range []struct{ name, version, reason string }{{"@acme/typo", "1.0.0", ""}, {"@acme/db", "1.1.0", "it deletes too much"}} {
		_, err := s.registry.Lifecycle.ChangeState(t.Context(), core.System("test"), c.name, c.version, registry.Change{To: core.Unpublished, Message: c.reason})
		must(t, err)
	}

	for _, target := range []string{"/", "/security"} {
		_, list, _ := strings.Cut(s.page("GET", target, nil, 200), "Recently withdrawn</h")
		has(t, target, list, "@acme/db")
		hasNot(t, target, strings.ReplaceAll(list, "<wbr>", ""), "@acme/typo")
	}
}

// TestDeadEnds checks that pages about what does not exist lead on.
func TestDeadEnds(t *testing.T) {
	t.Parallel()

	s := filled(t)
	_, err := s.registry.Lifecycle.ChangeState(t.Context(), core.System("test"), "@acme/db", "1.0.0", registry.Change{To: core.Unpublished})
	must(t, err)

	for target, status := range map[string]int{"/servers/@acme/db/v/1.0.0": 410, "/servers/@acme/db/v/7.0.0": 404} {
		page := s.page("GET", target, nil, status)
		has(t, target, page, `href="/tools/servers/@acme/db/versions">All versions</a>`)
		hasNot(t, target, page, "Choose another version", "Did you mean")
	}

	page := s.page("GET", "/servers/@acme/databases", nil, 404)
	has(t, "an unknown server", page, `href="/tools/search?q=databases"`)
	hasNot(t, "an unknown server", page, "mcpm search", "Did you mean") // The name @acme/db matches the word, but is not similar.
}

// TestFilters checks that categories have the same names and counts as on the first page, and that tools of a single server are no
// filter.
func TestFilters(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	tools := `, "servers": {"x": {"url": "https://x.example", "capabilities": {"tools": [`
	s.publish("@acme/one", "1.0.0", "Reads tables.", `, "categories": ["databases"]`+tools+`"query", "only_one"]}}}`)
	s.publish("@acme/two", "1.0.0", "Reads tables.", `, "keywords": ["postgres"]`+tools+`"query"]}}}`)
	s.publish("@acme/six", "1.0.0", "Reads tables.", `, "categories": ["browser"]`)
	must(t, s.search.Reindex(t.Context()))
	has(t, "home", s.page("GET", "/", nil, 200), `<span>Databases</span> <span class="n">2</span>`)

	page := s.page("GET", "/servers", nil, 200)
	has(t, "browse", page, `href="/tools/search?use=data"`, `<span>Databases</span> <span class="n">2</span>`, `<span>query</span>`)
	hasNot(t, "browse", page, "only_one")
	has(t, "search", s.page("GET", "/search?q=tables", nil, 200), `<span>Databases</span> <span class="n">2</span>`, `<span>Web and browsers</span>`)
}

// TestOverview checks that a server's page shows what its tools do, one command to install it, and its permissions.
func TestOverview(t *testing.T) {
	t.Parallel()

	s := filled(t)
	s.publish("@acme/plain", "1.0.0", "Needs nothing.", `, "servers": {"p": {"command": "npx", "args": ["-y", "plain@1.0.0"]}}`)

	page := s.page("GET", "/servers/@acme/db", nil, 200)
	has(t, "tools with descriptions", page, `class="offers"`, "Runs any query, hidden")

	if n := strings.Count(strings.ReplaceAll(page, "<wbr>", ""), "<code>mcpm install @acme/db</code>"); n != 1 {
		t.Errorf("the command to install is on the page %d times", n)
	}

	has(t, "no permissions", s.page("GET", "/servers/@acme/plain", nil, 200), "None. On Linux, it runs in a sandbox without network access")
	metrics := s.page("GET", "/servers/@acme/db/activity", nil, 200)
	has(t, "no installs", metrics, ">Quality<", "Metadata")
	hasNot(t, "no installs", metrics, "No data", "Downloads and installs", ">Calls<")
}

func TestWithdrawnServerIsNotRecommended(t *testing.T) {
	t.Parallel()

	const description = "Reads tide tables."

	s := newSite(t)
	admin := core.System("test")
	pages := []string{"/", "/feed.atom", "/feeds/new.atom"}

	s.publish("@acme/tides", "1.0.0", description, `, "categories": ["databases"]`)
	must(t, s.registry.Oversight.Feature(t.Context(), admin, []string{"@acme/tides"}))

	for _, path := range pages {
		has(t, path, s.send("GET", path, nil).Body.String(), description)
	}

	_, err := s.registry.Lifecycle.ChangeState(t.Context(), admin, "@acme/tides", "1.0.0", registry.Change{To: core.Quarantined, Message: "Malware"})
	must(t, err)

	for _, path := range pages {
		hasNot(t, path, s.send("GET", path, nil).Body.String(), description, `<span>Databases</span>`, ">New<")
	}
}
