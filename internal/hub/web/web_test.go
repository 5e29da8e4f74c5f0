package web_test

import (
	"context"
	"encoding/xml"
	"fmt"
	"html"
	"image/png"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/mirror"
)

func TestHome(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	has(t, "an empty hub", s.page("GET", "/", nil, 200), "This hub is empty", "export MCPM_REGISTRY="+base)
	s.publish("@acme/notes", "1.0.0", "Keeps notes for an assistant.", "")
	has(t, "with a server", s.page("GET", "/", nil, 200), "mcphub 1.2.3", `<label class="sr-only" for="q">`, "NOTES", ">New<")
	must(t, s.registry.Oversight.Feature(t.Context(), core.System("test"), []string{"@acme/notes"}))
	has(t, "with a choice", s.page("GET", "/", nil, 200), ">Featured<")
	must(t, s.store.Close())
	has(t, "a lost database is told", s.page("GET", "/?page=2", nil, 503), "Service unavailable")
}

// TestSearchEscapes: text from publishers and requests is always escaped.
func TestSearchEscapes(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	evil := `<script>alert(1)</script><img src=x onerror="alert(2)">`
	s.publish("@acme/notes", "1.0.0", "Keeps notes. "+evil,
		`, "keywords": ["<b>x</b>"], "servers": {"x": {"url": "https://x.example", "capabilities": {"tools": [{"name": "</script><b>", "description": "<i>y</i>"}]}}}`)
	must(t, s.search.Reindex(t.Context()))
	page := s.page("GET", "/search?q=notes", nil, 200)
	has(t, "results", page, "1 server<", "&lt;script&gt;alert(1)&lt;/script&gt;",
		"mcpm install @acme/notes", `href="/tools/servers/@acme/notes"`)
	hasNot(t, "results", page, "Matches")

	for _, tab := range []string{"", "/capabilities", "/security", "/versions", "/dependencies"} {
		hasNot(t, "tab "+tab, s.page("GET", "/servers/@acme/notes"+tab, nil, 200), "<b>", "<i>", "onerror=\"")
	}

	has(t, "the query", s.page("GET", "/search?q="+url.QueryEscape(evil), nil, 200), "&lt;script&gt;")
	hasNot(t, "the query in an attribute", s.page("GET", "/search?q="+url.QueryEscape(`"><b>x`), nil, 200), "<b>x")

	for _, target := range []string{
		"/nothing%3Cb%3E", "/docs/%3Cb%3E", "/start/%22%3E%3Cb%3E", "/publishers/@%3Cb%3E", "/servers/%3Cb%3E/x", "/categories/%3Cb%3E", "/capabilities/tool/%3Cb%3E",
	} {
		hasNot(t, target, s.page("GET", target, nil, 404), "<b>")
	}

	has(t, "nothing found", s.page("GET", "/search?q=zzzzqqq", nil, 200), "0 servers", "No results")
	has(t, "with a filter", s.page("GET", "/search?q=zzzzqqq&package=npm", nil, 200), "Remove “Package: npm”", `href="/tools/search?q=zzzzqqq"`)
	s.page("GET", "/search?q="+strings.Repeat("%C3%A4", 3000), nil, 200)

	if w := s.send("GET", "/search?q=notes&page=999999", nil); w.Code != 303 || w.Header().Get("Location") != "/tools/search?q=notes" {
		t.Errorf("after the last page: %d %v", w.Code, w.Header())
	}

	has(t, "a filter among the words", s.page("GET", "/search?q=notes+lang:python+runtime:remote", nil, 200),
		`href="/tools/search?q=notes&amp;runtime=remote">Language: Python`, `href="/tools/search?lang=python&amp;q=notes">runtime: remote`)

	if w := s.send("GET", "/search?q=%ff%fe", nil); w.Code != 303 {
		t.Errorf("a query of no text: %d", w.Code)
	}
}

// TestDescriptionsAsTyped: a description is plain text on every page that has it.
func TestDescriptionsAsTyped(t *testing.T) {
	t.Parallel()

	const typed = "Turns <table> rows from **/*.md into `JSON` when a[0](x) < b; reads __init__.py"

	s := newSite(t)
	s.publish("@acme/orm", "1.0.0", typed, "")
	must(t, s.search.Reindex(t.Context()))

	for _, target := range []string{"/search?q=rows", "/search?q=orm", "/servers", "/servers/@acme/orm", "/publishers/@acme", "/feed.atom"} {
		page := s.send("GET", target, nil).Body.String()
		has(t, target, html.UnescapeString(strings.NewReplacer("<mark>", "", "</mark>", "").Replace(page)), typed)
		hasNot(t, target, page, "Turns <table>")
	}
}

// TestCompareLess: the comparison shows what a new version removes.
func TestCompareLess(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	version := func(number, platform, tools string) {
		s.publish("@acme/moon", number, "Tells the tides.", fmt.Sprintf(
			`, "platforms": [%q], "servers": {"m": {"command": "npx", "args": ["-y", "moon@1.0.0"], "capabilities": {"tools": [%s]}}}`, platform, tools))
	}
	version("1.0.0", "linux", `"tide", "phase"`)
	version("1.1.0", "windows", `"tide"`)
	has(t, "compare", s.page("GET", "/servers/@acme/moon/compare", nil, 200),
		"Compatibility", "Linux", "Windows", "Risky and breaking changes", "was removed")
	has(t, "the server", s.page("GET", "/servers/@acme/moon", nil, 200), "<dt>Runs on</dt>", "<dd>Windows</dd>")
}

func TestServer(t *testing.T) {
	t.Parallel()

	s := filled(t)
	page := s.page("GET", "/servers/@acme/db", nil, 200)
	has(t, "overview", page, "1.1.0", "mcpm install @acme/db", "Connects to db.example.com:5432 only.", "Needs the secret DB_URL.", "Starts other programs.",
		"Requires DB_URL", `rel="nofollow noopener noreferrer" href="https://github.com/acme/db"`,
		`"@type":"SoftwareApplication"`, `property="og:image" content="`+base+`/servers/@acme/db/card.png"`,
		"1 hidden character", "Published on this hub")
	has(t, "an application", s.page("GET", "/servers/@acme/db?host=claude-desktop", nil, 200), "mcpm install --host claude-desktop @acme/db")
	has(t, "a rare one", s.page("GET", "/servers/@acme/db?host=goose", nil, 200), `id="use-goose" href="?host=goose#use" aria-current`)
	has(t, "one in TOML", s.page("GET", "/start/codex", nil, 200), "[mcp_servers.weather]", "http_headers = { Authorization", `href="/tools/start/tome"`)
	page = s.page("GET", "/servers/@acme/db/capabilities", nil, 200)
	has(t, "capabilities", page, `<span class="hid" title="hidden character">U+200B</span>`,
		"What to run", "Options: fast, slow", "db://schema", "Inputs of query")
	has(t, "documentation", s.page("GET", "/servers/@acme/db", nil, 200),
		"Where the database is", "secret", "mcpm config @acme/db")
	has(t, "reference", s.page("GET", "/servers/@acme/db/capabilities?shown=reference", nil, 200), "query(sql: string, mode?: ", "curl "+base+"/api/v1/servers/@acme%2Fdb")
	has(t, "versions", s.page("GET", "/servers/@acme/db/versions", nil, 200), "2 versions", "/servers/@acme/db/v/1.0.0", "compare?from=1.0.0&amp;to=1.1.0")
	page = s.page("GET", "/servers/@acme/db/dependencies", nil, 200)
	has(t, "dependencies", page, "@elsewhere/gone", "not on this hub", "^1.0.0", `<svg class="graph"`)
	has(t, "dependents", s.page("GET", "/servers/@acme/notes/dependencies", nil, 200), ">@acme/db</a>")
	has(t, "an old version", s.page("GET", "/servers/@acme/db/v/1.0.0", nil, 200), "This is version 1.0.0", "mcpm install @acme/db@1.0.0", "Reads databases.")
	hasNot(t, "an old version", s.page("GET", "/servers/@acme/db/v/1.0.0", nil, 200), "Reads and writes databases.")
	page = s.page("GET", "/servers/@acme/db/compare?from=1.0.0&to=1.1.0", nil, 200)
	has(t, "compare", page, "drop", "<ins>", "<del>", "added", "command: npx -y @acme/db@1.1.0 over stdio")
	has(t, "compare with itself", s.page("GET", "/servers/@acme/db/compare?from=1.0.0&to=1.0.0", nil, 200), "No declared changes")
	s.page("GET", "/servers/@acme/notes/compare", nil, 404)
	s.page("GET", "/servers/@acme/db/v/9.9.9", nil, 404)
	has(t, "no such server", s.page("GET", "/servers/@acme/bd", nil, 404), ">Browse servers<")
	has(t, "near names", s.page("GET", "/servers/@acme/note", nil, 404), "Did you mean", "NOTES")
	s.page("GET", "/servers/@acme/db/nothing", nil, 404)
}

// TestBareCapabilities: capabilities without details cannot be expanded.
func TestBareCapabilities(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.publish("@acme/bare", "1.0.0", "Says little of itself.", `, "servers": {"x": {"url": "https://x.example", "capabilities": {"tools": ["read", "write"]}}}`)
	s.publish("@acme/half", "1.0.0", "Says more of itself.",
		`, "servers": {"x": {"url": "https://x.example", "capabilities": {"tools": ["read", {"name": "write", "description": "Writes."}]}}}`)
	bare := s.page("GET", "/servers/@acme/bare/capabilities", nil, 200)
	has(t, "only names", bare, `<div class="cap bare" id="tool-read">`, "Only names are listed")
	hasNot(t, "only names", bare, `<details class="cap" id="tool`, "It is not described")
	hasNot(t, "the overview", s.page("GET", "/servers/@acme/bare", nil, 200), "Inputs and descriptions")
	half := s.page("GET", "/servers/@acme/half/capabilities", nil, 200)
	has(t, "one is described", half, `<div class="cap bare" id="tool-read">`, `<details class="cap" id="tool-write">`)
	hasNot(t, "one is described", half, "Only their names")
}

// TestCopiedVersions: mirrored versions are sorted by version number, and each is compared with the previous one. Their
// list has the date of the import, which is not shown as that of a release.
func TestCopiedVersions(t *testing.T) {
	t.Parallel()

	s := newSite(t)

	var list []string
	for _, v := range []string{"2.0.0", "1.0.0", "1.10.0", "1.9.0"} {
		list = append(list, fmt.Sprintf(
			`{"server": {"name": "io.github.acme/db", "description": "Reads databases.", "version": %q, "remotes": [{"type": "streamable-http", "url": "https://db.example.com/mcp"}]}}`, v))
	}

	file := filepath.Join(t.TempDir(), "list.json")
	must(t, os.WriteFile(file, []byte(`{"servers": [`+strings.Join(list, ",")+`]}`), 0o600))
	entries, err := catalogs.ReadCatalog(file, "official")
	must(t, err)
	_, err = mirror.New(s.registry).Import(t.Context(), core.System("test"), entries)
	must(t, err)

	page := s.page("GET", "/servers/io.github.acme/db/versions", nil, 200)
	has(t, "the order", page, "highest first", "compare?from=1.0.0&amp;to=1.9.0",
		"compare?from=1.9.0&amp;to=1.10.0", "compare?from=1.10.0&amp;to=2.0.0", "imported ")

	var at []int
	for _, v := range []string{"2.0.0", "1.10.0", "1.9.0", "1.0.0"} {
		at = append(at, strings.Index(page, `/v/`+v+`">`))
	}

	if at[0] < 0 || !slices.IsSorted(at) {
		t.Errorf("the versions are at %v", at)
	}

	hasNot(t, "the publication date is unknown", s.page("GET", "/servers/io.github.acme/db", nil, 200), "<time")

	has(t, "comparing", s.page("GET", "/servers/io.github.acme/db/compare", nil, 200), "Changes from 1.10.0 to 2.0.0")
	s.publish("@acme/db", "1.0.0", "Reads databases.", "")
	s.publish("@acme/db", "2.0.0", "Reads databases.", "")
	s.publish("@acme/db", "1.0.1", "Reads databases.", "")
	has(t, "a repair of an old version", s.page("GET", "/servers/@acme/db/versions", nil, 200),
		"compare?from=1.0.0&amp;to=1.0.1", "compare?from=1.0.1&amp;to=2.0.0")
}

// TestSpellings: each server has one address, and others redirect to it.
func TestSpellings(t *testing.T) {
	t.Parallel()

	s := filled(t)
	for target, want := range map[string]string{
		"/servers/acme/db":              "/tools/servers/@acme/db",
		"/servers/acme/db/security?x=1": "/tools/servers/@acme/db/security?x=1", "/servers/@acme%2Fdb": "/tools/servers/@acme/db",
		"/servers/acme/db/v/1.0.0/versions": "/tools/servers/@acme/db/v/1.0.0/versions",
		"/servers/acme":                     "/tools/publishers/acme", "/publishers/acme": "/tools/publishers/@acme",
		"/servers/acme/db/compare?from=1.0.0": "/tools/servers/@acme/db/compare?from=1.0.0", "/search": "/tools/servers",
		"/servers?package=npm": "/tools/search?package=npm", "/search?publisher=acme": "/tools/publishers/acme",
	} {
		if w := s.send("GET", target, nil); w.Code < 300 || w.Code > 399 || w.Header().Get("Location") != want {
			t.Errorf("%s: %d %s, want %s", target, w.Code, w.Header().Get("Location"), want)
		}
	}

	for _, target := range []string{"//evil.example/x", "/servers//x", "/docs/../x", "/servers/../../etc"} {
		if w := s.send("GET", "http://hub.example.com"+target, nil); w.Code != 404 {
			t.Errorf("%s: %d %s", target, w.Code, w.Header().Get("Location"))
		}
	}
}

func TestStates(t *testing.T) {
	t.Parallel()

	s := filled(t)
	change := func(name, version string, c registry.Change) {
		_, err := s.registry.Lifecycle.ChangeState(t.Context(), core.System("test"), name, version, c)
		must(t, err)
	}
	change("@acme/notes", "1.0.0", registry.Change{To: core.Deprecated, Message: "moved to @acme/db", Replacement: "@acme/db"})
	has(t, "deprecated", s.page("GET", "/servers/@acme/notes", nil, 200), "Deprecated.", "Moved to", `href="/tools/servers/@acme/db">@acme/db</a> instead`)
	change("@acme/db", "1.1.0", registry.Change{To: core.Yanked, Message: "it deletes too much"})
	has(t, "yanked", s.page("GET", "/servers/@acme/db/v/1.1.0", nil, 200), "Yanked.", "It deletes too much.")
	has(t, "the latest is another", s.page("GET", "/servers/@acme/db", nil, 200), `<code>mcpm install @acme/db</code>`)
	has(t, "the security center", s.page("GET", "/security", nil, 200), "It deletes too much.")
	change("@acme/db", "1.0.0", registry.Change{To: core.Quarantined, Message: "it phones home"})
	has(t, "quarantined", s.page("GET", "/servers/@acme/db/v/1.0.0", nil, 200), "Quarantined.", "It phones home.")
	change("@acme/notes", "1.0.0", registry.Change{To: core.Unpublished, Message: "a mistake"})
	has(t, "unpublished", s.page("GET", "/servers/@acme/notes", nil, 410), "No longer available", "a mistake", "unpublished by its owner on 20")
	has(t, "the feed", s.send("GET", "/feeds/security.atom", nil).Body.String(), "@acme/notes 1.0.0 was unpublished", "@acme/db 1.0.0 was quarantined")
}

// TestCrawl: all links on all reachable pages work, and no page is too large.
func TestCrawl(t *testing.T) {
	t.Parallel()

	s := filled(t)
	weights := map[string]int{}

	for _, m := range links.FindAllStringSubmatch(s.page("GET", "/", nil, 200), -1) {
		if path, ok := strings.CutPrefix(m[1], "/tools"); ok && strings.HasPrefix(path, "/assets/") && !strings.HasSuffix(path, ".txt") {
			weights[path] = s.send("GET", path, nil, "Accept-Encoding", "gzip").Body.Len()
		}
	}

	assets := 0
	for _, n := range weights {
		assets += n
	}

	elsewhere := regexp.MustCompile(`^/(docs/api|openapi\.json|v0\.1/servers|assets/|suggest)`)
	seen := map[string]bool{"/": true}
	queue := []string{"/", "/setup", "/login"}

	html5 := 0

	for len(queue) > 0 {
		target := queue[0]
		queue = queue[1:]

		w := s.send("GET", target, nil)
		if w.Code >= 400 && target != "/setup" {
			t.Errorf("%s: %d", target, w.Code)
			continue
		}

		if !strings.HasPrefix(w.Header().Get("Content-Type"), "text/html") {
			continue
		}

		html5++

		if html5 > 2000 {
			t.Fatal("the pages have no end")
		}

		text := w.Body.String()
		s.safe(target, w.Header(), text)

		if total := assets + len(text); total > 150<<10 {
			t.Errorf("%s weighs %d bytes", target, total)
		}

		for _, m := range links.FindAllStringSubmatch(text, -1) {
			path, ok := strings.CutPrefix(html.UnescapeString(m[1]), "/tools")

			path, _, _ = strings.Cut(path, "#")
			if ok && path != "" && !seen[path] && !elsewhere.MatchString(path) &&
				path != "/logout" && (!strings.Contains(path, "&") || strings.Contains(path, "/compare?")) {
				seen[path] = true
				queue = append(queue, path)
			}
		}
	}

	if html5 < 60 {
		t.Errorf("only %d pages were reached", html5)
	}

	for _, path := range []string{
		"/search", "/servers/@acme/db/compare?from=1.0.0&to=1.1.0", "/docs/cli", "/start/cursor",
		"/categories/data", "/capabilities/tool/query", "/publishers/@acme", "/feed.atom",
	} {
		if !seen[path] {
			t.Errorf("nothing links to %s", path)
		}
	}

	t.Logf("%d pages, assets %d bytes compressed", html5, assets)
}

// TestAnchors: links to sections of the manual work.
func TestAnchors(t *testing.T) {
	t.Parallel()

	s, pages := newSite(t), map[string]string{}
	page := func(path string) string {
		if pages[path] == "" {
			pages[path] = s.page("GET", path, nil, 200)
		}

		return pages[path]
	}

	for _, m := range regexp.MustCompile(`href="/tools(/docs/[a-z-]+)"`).FindAllStringSubmatch(s.page("GET", "/docs", nil, 200), -1) {
		if m[1] == "/docs/api" {
			continue
		}

		text := page(m[1])
		for _, a := range regexp.MustCompile(`href="(?:/tools(/docs/[a-z-]+))?#([^"]+)"`).FindAllStringSubmatch(text, -1) {
			on := text
			if a[1] != "" {
				on = page(a[1])
			}

			if !strings.Contains(on, ` id="`+a[2]+`"`) {
				t.Errorf("%s links to %s#%s", m[1], a[1], a[2])
			}
		}
	}

	has(t, "searching the manual", s.page("GET", "/docs?q=lockfile", nil, 200), "results for “lockfile”")
	has(t, "finding nothing", s.page("GET", "/docs?q=zzzqqq", nil, 200), "0 results")
}

// TestMovedPages checks that former addresses of the manual lead to pages that exist.
func TestMovedPages(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	for _, slug := range []string{"cli-publish", "formats", "score", "security", "sign-in", "topics"} {
		w := s.send("GET", "/docs/"+slug, nil)

		target, fragment, _ := strings.Cut(strings.TrimPrefix(w.Header().Get("Location"), "/tools"), "#")
		if w.Code != http.StatusMovedPermanently || target == "" {
			t.Errorf("/docs/%s: %d, to %q", slug, w.Code, target)
			continue
		}

		if text := s.page("GET", target, nil, 200); fragment != "" && !strings.Contains(text, ` id="`+fragment+`"`) {
			t.Errorf("/docs/%s leads to %s#%s, which does not exist", slug, target, fragment)
		}
	}
}

func TestMachines(t *testing.T) {
	t.Parallel()

	s := filled(t)
	for _, target := range []string{
		"/feed.atom", "/feeds/new.atom", "/feeds/security.atom", "/servers/@acme/db/versions.atom", "/sitemap.xml", "/sitemaps/pages.xml",
		"/sitemaps/1.xml", "/opensearch.xml", "/servers/@acme/db/badge/version.svg",
		"/servers/@acme/db/badge/tools.svg", "/servers/@acme/db/badge/installs.svg", "/servers/@acme/db/badge/score.svg",
	} {
		w := s.send("GET", target, nil)
		if err := xml.Unmarshal(w.Body.Bytes(), new(struct{})); w.Code != 200 || err != nil {
			t.Errorf("%s: %d %v", target, w.Code, err)
		}
	}

	has(t, "site map", s.send("GET", "/sitemaps/1.xml", nil).Body.String(), base+"/servers/@acme/db", "<lastmod>20")
	has(t, "robots", s.send("GET", "/robots.txt", nil).Body.String(), "Sitemap: "+base+"/sitemap.xml", "Disallow: /tools/search")

	for _, target := range []string{"/card.png", "/servers/@acme/db/card.png"} {
		w := s.send("GET", target, nil)
		if _, err := png.Decode(w.Body); w.Code != 200 || w.Header().Get("Content-Type") != "image/png" || err != nil {
			t.Errorf("%s: %d %v", target, w.Code, err)
		}
	}

	for _, target := range []string{
		"/feeds/x.atom", "/sitemaps/0.xml", "/sitemaps/9.xml", "/sitemaps/x.xml", "/servers/@acme/db/badge/x.svg", "/servers/@acme/none/card.png",
	} {
		s.page("GET", target, nil, 404)
	}

	has(t, "suggestions", s.send("GET", "/suggest?q=db", nil).Body.String(), ` · by @acme">`)

	if w := s.send("GET", "/suggest?q=d", nil); w.Code != 200 || w.Body.Len() > 2 {
		t.Errorf("one letter suggests %q", w.Body)
	}
}

// TestKept: pages are cached until something changes, but not for signed-in users.
func TestKept(t *testing.T) {
	t.Parallel()

	s := filled(t)
	first := s.send("GET", "/servers/@acme/db", nil)
	tag := first.Header().Get("ETag")

	again := s.send("GET", "/servers/@acme/db", nil, "Accept-Encoding", "gzip")
	if tag == "" || again.Header().Get("ETag") != tag || again.Header().Get("Content-Encoding") != "gzip" || again.Body.Len() >= first.Body.Len() {
		t.Errorf("%q and %q, %d and %d bytes", tag, again.Header().Get("ETag"), first.Body.Len(), again.Body.Len())
	}

	if w := s.send("GET", "/servers/@acme/db", nil, "If-None-Match", tag); w.Code != 304 || w.Body.Len() != 0 {
		t.Errorf("the same page again: %d", w.Code)
	}

	s.publish("@acme/db", "1.2.0", "Reads databases.", "")
	has(t, "after a change", s.page("GET", "/servers/@acme/db", nil, 200), "1.2.0")

	if cc := first.Header().Get("Cache-Control"); !strings.HasPrefix(cc, "public, max-age=30") || !slices.Contains(first.Header().Values("Vary"), "Cookie") {
		t.Errorf("%q %v", cc, first.Header().Values("Vary"))
	}
}

// slowCache is a cache that takes a given time to store a page.
type slowCache struct {
	core.Cache
	began, done chan struct{}
}

func (c slowCache) Set(ctx context.Context, key string, value []byte, keep time.Duration) {
	c.began <- struct{}{}

	<-c.done
	c.Cache.Set(ctx, key, value, keep)
}

// TestInTurn: pages are rendered one at a time. Requests for the same page share the result, and canceled ones stop
// waiting.
func TestInTurn(t *testing.T) {
	t.Parallel()

	s := filled(t)
	cache := slowCache{s.config.Cache, make(chan struct{}, 10), make(chan struct{})}
	s.config.Cache = cache
	handler := newHandler(s.config)
	get := func(ctx context.Context, target string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, target, nil))

		return w
	}

	var wg sync.WaitGroup

	pages := make([]string, 5)
	for i := range pages {
		wg.Go(func() { pages[i] = get(t.Context(), "/servers/@acme/db").Body.String() })
	}

	<-cache.began

	gone, cancel := context.WithCancel(t.Context())
	cancel()

	if w := get(gone, "/servers"); w.Body.Len() > 0 {
		t.Errorf("%d bytes were drawn for nobody", w.Body.Len())
	}

	close(cache.done)
	wg.Wait()

	if len(cache.began) > 0 || !strings.Contains(pages[0], "@acme/db") || slices.ContainsFunc(pages, func(p string) bool { return p != pages[0] }) {
		t.Errorf("the page was drawn %d times more", len(cache.began))
	}
}

// TestKeptApart: query parameters that affect a page are part of its cache key, others are not.
func TestKeptApart(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.publish("@acme/db", "1.0.0", "Reads databases.", "")

	seen := map[string]string{}

	for _, query := range []string{"", "&exact=1", "&sort=name", "&license=MIT", "&license=MIT&license=Apache-2.0", "&lang=python",
		"&publisher=acme", "&permission=network", "&tool=query", "&host=cursor"} {
		page := s.page("GET", "/search?q=databasse"+query, nil, 200)
		if other, ok := seen[page]; ok {
			t.Errorf("%q and %q are one page", query, other)
		}

		seen[page] = query
	}

	s.page("GET", "/servers?unknown=first", nil, 200)
	hasNot(t, "the next visitor", s.page("GET", "/servers", nil, 200), "unknown=first")

	if page := s.page("GET", "/search?q=databasse&utm_source=mail", nil, 200); seen[page] != "" {
		t.Errorf("a parameter that means nothing makes the page of %q", seen[page])
	}
}
