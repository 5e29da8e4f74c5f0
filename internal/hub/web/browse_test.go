package web_test

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// imported stores the entry of a catalog with packages of some types.
func (s *site) imported(t *testing.T, name, title, origin string, packages ...string) {
	t.Helper()

	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	srv := &core.Server{ID: core.NewID(), Name: core.Name(name), Title: title, Description: "Takes payments.", Origin: origin}
	v := &core.Version{
		ID: core.NewID(), ServerID: srv.ID, Name: srv.Name, Version: "1.0.0", State: core.Published, Format: core.FormatMCP,
		Manifest: []byte("{}"), ServerJSON: []byte("{}"), Mirrored: true, CreatedAt: at, PublishedAt: at, Facts: core.LatestFacts{PackageTypes: packages},
	}

	_, err := s.store.Import(t.Context(), srv, v, core.Event{})
	must(t, err)
}

var resultTitle = regexp.MustCompile(`<h2><a href="/tools/servers/[^>]*>(.*?)</a>`)

func titlesIn(page string) string {
	var titles []string
	for _, m := range resultTitle.FindAllStringSubmatch(page, -1) {
		titles = append(titles, m[1])
	}

	return strings.Join(titles, ", ")
}

func TestListsLookSorted(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.imported(t, "ai.first/one", "Zebra", core.OfficialHost, "npm")
	s.imported(t, "com.stripe/mcp", "Stripe", "starter", "npm")
	s.imported(t, "org.last/two", "abacus", "official")
	s.imported(t, "org.last/six", "Élan", "mcpm.sh", "npm")
	must(t, s.search.Reindex(t.Context()))

	for target, want := range map[string]string{
		"/servers?sort=name":             "abacus, Élan, Stripe, Zebra",
		"/search?q=payments&sort=name":   "abacus, Élan, Stripe, Zebra",
		"/search?package=npm&sort=name":  "Élan, Stripe, Zebra",
		"/publishers/org.last?sort=name": "abacus, Élan",
		"/servers":                       "Stripe, Zebra, Élan, abacus",
		"/search?origin=mirrored":        "Stripe, Zebra, Élan, abacus",
	} {
		if got := titlesIn(s.page("GET", target, nil, 200)); got != want {
			t.Errorf("%s lists %s, want %s", target, got, want)
		}
	}

	has(t, "browse", s.page("GET", "/servers", nil, 200), "Sort: Popular", "Nothing to install")
}

func TestBrowsingReachesEveryServer(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	for i := range 23 {
		s.imported(t, fmt.Sprintf("org.many/n%02d", 30-i), fmt.Sprintf("T%02d", i), "official", "npm")
	}

	for _, target := range []string{"/servers", "/servers?sort=name"} {
		more := regexp.MustCompile(`hx-get="/tools(/servers[^"]*)"`).FindStringSubmatch(s.page("GET", target, nil, 200))
		if more == nil {
			t.Fatalf("%s has no next page", target)
		}

		if got := titlesIn(s.page("GET", html.UnescapeString(more[1]), nil, 200)); got != "T20, T21, T22" {
			t.Errorf("after %s come %s", target, got)
		}
	}
}

func TestMarksAndLogosNeedAKnownMaker(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.imported(t, "com.stripe/mcp", "Stripe", "starter", "npm")
	s.imported(t, "com.paypal/proved", "PayPal", core.OfficialHost, "npm")
	s.imported(t, "com.vercel/file", "Vercel", "official", "npm")
	s.imported(t, "com.cloudflare.docs/mcp", "Docs", core.OfficialHost, "npm")
	s.imported(t, "com.microsoft/playwright-mcp", "Playwright", "starter", "npm")
	s.imported(t, "com.figma/mcp", "Figma", "https://elsewhere.example", "npm")
	s.imported(t, "com.gitlab/empty", "GitLab", core.OfficialHost)
	s.imported(t, "com.asana/collected", "Asana", "official-preview", "npm")
	s.imported(t, "io.github.stranger/stripe", "Stripe", "starter", "npm")

	page := s.page("GET", "/publishers/com.stripe", nil, 200)
	has(t, "the starter catalog", page, ">official<", "/assets/logo-stripe.")
	hasNot(t, "the starter catalog", page, "has proved")
	has(t, "a proof", s.page("GET", "/publishers/com.paypal", nil, 200), "has proved", "/assets/logo-paypal.")
	has(t, "a subdomain", s.page("GET", "/publishers/com.cloudflare.docs", nil, 200), "/assets/logo-cloudflare.")
	has(t, "a product", s.page("GET", "/publishers/com.microsoft", nil, 200), "/assets/logo-playwright.")

	for _, scope := range []string{"com.vercel", "com.figma", "com.gitlab", "com.asana", "io.github.stranger"} {
		hasNot(t, scope, s.page("GET", "/publishers/"+scope, nil, 200), ">official<", "has proved", "/assets/logo-")
	}
}

func TestSuggestionsShowTitleAndMaker(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.imported(t, "io.github.stranger/stripe", "Stripe", "official", "npm")
	s.imported(t, "com.stripe/mcp", "Stripe", "starter", "npm")
	must(t, s.search.Reindex(t.Context()))

	const own = "Stripe · by stripe.com"

	if list := s.send("GET", "/suggest?q=stri", nil).Body.String(); !strings.HasPrefix(list, `<option value="`+own) {
		t.Errorf("suggested %s", list)
	}

	has(t, "a name", s.send("GET", "/suggest?q=com.stripe/", nil).Body.String(), `<option value="com.stripe/mcp">`+own)

	if w := s.send("GET", "/search?q="+url.QueryEscape(own), nil); w.Header().Get("Location") != "/tools/servers/com.stripe/mcp" {
		t.Errorf("the suggestion leads to %d %v", w.Code, w.Header())
	}

	s.page("GET", "/search?q="+url.QueryEscape("Stripe · by another"), nil, 200)
}

func TestOnlyUsefulFilters(t *testing.T) {
	t.Parallel()

	s := newSite(t)

	for i := range 12 {
		tool := []string{"deploy_there", "deploy_there", "run_query", "run_query", "run_query", "run_query"}[min(i, 5)]
		s.publish(fmt.Sprintf("@acme/db%d", i), "1.0.0", "Reads tables.",
			`, "servers": {"x": {"url": "https://x.example", "capabilities": {"tools": ["`+tool+`", "in_all"]}}}`)
	}

	must(t, s.search.Reindex(t.Context()))

	page := s.page("GET", "/search?q=tables", nil, 200)
	has(t, "filters", page, "tool=run_query")
	hasNot(t, "filters", page, "deploy_there", "in_all", "health=unknown")
	has(t, "a rare tool", s.page("GET", "/search?q=tables&tool=deploy_there", nil, 200), "Tool: deploy_there", "2 servers")
	has(t, "a match that is not shown", s.page("GET", "/search?q=deploy_there", nil, 200), "has the tool “deploy_there”")
	hasNot(t, "home", s.page("GET", "/", nil, 200), "Recently withdrawn")
}
