package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// shows requests a page as a visitor, and returns its text without tags. A word that starts with ! must be missing.
func (w *watched) shows(target string, words ...string) string {
	w.t.Helper()

	got := httptest.NewRecorder()
	w.Handler.ServeHTTP(got, httptest.NewRequest(http.MethodGet, target, nil))

	if got.Code != http.StatusOK {
		w.t.Errorf("%s: status %d, want 200", target, got.Code)
	}

	needPositive(w.t, target, words)

	text := strings.ReplaceAll(got.Body.String(), "<wbr>", "")
	text = strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(text, " ")), " ")

	for _, word := range words {
		if unwanted, not := strings.CutPrefix(word, "!"); strings.Contains(text, unwanted) == not {
			w.t.Errorf("%s: want %q in\n%.3000s", target, word, text)
		}
	}

	return text
}

// offer publishes a server that starts the npm package with its name.
func (w *watched) offer(name, more string) *core.Version {
	w.t.Helper()

	n, owner := core.Name(name), core.System("test")
	owner.Namespaces = []string{n.Scope()}

	v, err := w.Registry.Publishing.Publish(w.t.Context(), owner, registry.Publish{Format: core.FormatMCP, Manifest: fmt.Appendf(nil,
		`{"name": %q, "version": "1.0.0", "description": "Counts words.", "license": "MIT", "servers": {"s": {"command": "npx", "args": ["-y", "%s@1.0.0"]}}%s}`,
		n.String(), n.Base(), more)})
	must(w.t, err)

	return v
}

func (w *watched) settle() {
	w.t.Helper()

	for range 2 { // Followers queue jobs, and those add events.
		must(w.t, w.Jobs.Drain(w.t.Context()))
	}

	must(w.t, w.Search.Reindex(w.t.Context()))
}

func TestStarterServersHelpToChoose(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "sends thousands of requests")

	w := newWatched(t, "--starter=true", "--scan=quick")
	w.settle()

	w.shows("/servers/com.microsoft/playwright-mcp", "by microsoft.com", "Open localhost:3000", "From npm:@playwright/mcp@", "Token cost About",
		"Dependencies not checked.", "Made by microsoft.com, according to the", "!Not verified", "!Metadata 9", "!Released Unknown")
	w.shows("/servers/com.microsoft/playwright-mcp/dependencies", "playwright-core", "in the last scan")
	w.shows("/servers/com.microsoft/playwright-mcp?host=cursor", "mcpm install --host cursor com.microsoft/playwright-mcp", "Add to Cursor", "Setup guide")
	w.shows("/servers/com.microsoft/playwright-mcp/capabilities?shown=reference", "browser_navigate(url: string)", "tools/call")
	w.shows("/servers/io.github.modelcontextprotocol/server-slack", "Archived. This server is no longer maintained")
	w.shows("/search?q=postgres", " tokens", "updated ", "Databases", "!verified")
	w.shows("/", "Recently updated", "for an invitation", "mcpm publish")
}

func TestPackageScanAndRepositoryCompleteAServer(t *testing.T) {
	t.Parallel()

	var asked atomic.Int32

	outside := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/words":
			fmt.Fprint(w, `{"dist-tags": {"latest": "1.0.0"}, "readme": "Counts <script>alert(1)</script> **well**", "time": {"1.0.0": "2025-03-04T05:06:07Z"},
				"versions": {"1.0.0": {"dependencies": {"zod": "^3.1.0"}, "dist": {"tarball": "unused"}}}}`)
		case "/repos/acme/words":
			asked.Add(1)
			fmt.Fprint(w, `{"stargazers_count": 321, "archived": true, "pushed_at": "2025-05-06T00:00:00Z"}`)
		case "/repos/acme/words/commits":
			fmt.Fprint(w, `[{"commit": {"committer": {"date": "2025-04-05T00:00:00Z"}}}]`)
		default:
			http.NotFound(w, r)
		}
	}))
	defer outside.Close()

	w := newWatched(t, "--scan=quick", "--provenance-npm", outside.URL, "--publisher-github-api", outside.URL)
	v := w.offer("io.github.acme/words", `, "repository": "https://github.com/acme/words"`)
	w.settle()
	w.shows("/servers/io.github.acme/words", "Verified as the owner of acme", "Counts well", "!alert(1)", "!Token cost", "!GitHub stars")
	w.shows("/servers/io.github.acme/words/dependencies", "zod ^3.1.0")

	must(t, w.Profiles.NoteListing(t.Context(), v, findings.Listing{
		Capabilities: []core.Capability{{Type: core.Tool, Name: "count", Description: "Counts them."}, {Type: core.Prompt, Name: "shorten"}},
		Examples:     []manifest.Example{{Prompt: "shorten", Result: "Shorten {text}."}},
	}))

	for range 2 {
		must(t, w.Jobs.RunTask(t.Context(), "repositories"))
	}

	w.settle()
	w.shows("/servers/io.github.acme/words/capabilities", "Counts them.", "Template, as the server sent it", "Shorten {text}.")
	w.shows("/servers/io.github.acme/words", "GitHub stars 321", "Last commit Apr 5, 2025", "Archived.", "About 12 tokens", "!Verified as")
	w.shows("/search?q=words", "archived", "12 tokens")

	if asked.Load() != 1 {
		t.Errorf("GitHub was asked %d times in one day", asked.Load())
	}
}

func TestComparingAndSorting(t *testing.T) {
	t.Parallel()

	ctx, w := t.Context(), newWatched(t, "--scan=quick")
	one := w.offer("acme/one", `, "keywords": ["sql"], "configuration": {"DSN": {"required": true}},
		"examples": [{"request": "Count <b>this</b>.", "tool": "count", "arguments": {"text": "it's"}, "result": "1 word"}]`)
	two := w.offer("acme/two", `, "categories": ["Databases"], "permissions": {"network": {"outbound": ["db.example.com:5432"]}}`)
	w.offer("acme/three", "")
	w.settle()

	partial := core.Verdict{Level: core.VerdictPartial, Title: "No problems found in its code"}
	clean := core.Verdict{Level: core.VerdictClean, Title: "No problems found"}

	must(t, w.Store.SetReception(ctx, one.ServerID, core.Reception{Ratings: 1, Average: 5}, core.Event{}))
	must(t, w.Store.SetReception(ctx, two.ServerID, core.Reception{Ratings: 40, Average: 4.5}, core.Event{}))
	must(t, w.Store.SetSecurity(ctx, one.ServerID, one.ID, core.Rating{Verdict: partial, Known: true, Points: 95}, core.Event{}))
	must(t, w.Store.SetSecurity(ctx, two.ServerID, two.ID, core.Rating{Verdict: clean, Known: true, Points: 90, Complete: true}, core.Event{}))
	must(t, w.Search.Reindex(ctx))

	w.shows("/search?sort=security", "No problems found in its code, 95/100", "No problems found, 90/100 4.5", "Not scanned")
	w.shows("/servers/@acme/one", "Count &lt;b&gt;this&lt;/b&gt;.", `mcpm call @acme/one count &#39;{&#34;text&#34;:&#34;it&#39;\&#39;&#39;s&#34;}&#39;`, "1 word")
	w.shows("/compare?server=@acme/one&server=@acme/two&server=@acme/gone", "DSN", "db.example.com", "4.5 (40 ratings)", "!Token cost",
		"No server named “@acme/gone”")
	w.shows("/compare?q=three&server=@acme/one&server=@acme/one", "Add @acme/three")
	w.shows("/compare?"+strings.Repeat("server=@acme/one&", 6), "the last 2 servers")
	w.shows("/servers/@acme/one?host=cursor", "--host cursor")
	w.shows("/categories/data", "2 servers", "!@acme/three")

	text := w.shows("/search?sort=rating", "Sort: Best rated", "Databases 2")
	if order := regexp.MustCompile(`@acme/two.*@acme/one.*@acme/three`); !order.MatchString(text) {
		t.Errorf("one good rating beats forty: %s", text)
	}
}

func TestOwnMcpmIsOfferedWhenItIsBuilt(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	program := filepath.Join(dir, "mcpm")
	w := newWatched(t, "--mcpm-program", program)
	w.Config.Version = "v0.1.0"

	offered := make(chan error, 1)
	go func() { offered <- w.Jobs.RunTask(t.Context(), "own-mcpm") }()

	for !strings.Contains(w.Logged.String(), "when it is built") {
		select {
		case err := <-offered:
			t.Fatalf("the hub did not wait for the program: %v", err)
		case <-time.After(10 * time.Millisecond):
		}
	}

	w.shows("/start", "go install")

	must(t, os.WriteFile(filepath.Join(dir, "built"), []byte("a program"), 0o600))
	must(t, os.Rename(filepath.Join(dir, "built"), program))
	must(t, <-offered)

	w.shows("/api/v1/mcpm/SHA256SUMS", "mcpm_v0.1.0_")
}

func TestOwnMcpmIsOffered(t *testing.T) {
	t.Parallel()

	program := filepath.Join(t.TempDir(), "mcpm")
	must(t, os.WriteFile(program, []byte("a program"), 0o600))

	w := newWatched(t, "--mcpm-program", program)
	w.Config.Version = "v0.1.0-3-gabc-dirty"
	w.shows("/start", "go install")

	for range 2 {
		must(t, w.Jobs.RunTask(t.Context(), "own-mcpm"))
	}

	w.shows("/", "/install.", "This hub only has mcpm for", "!go install")
	w.shows("/api/v1/mcpm/SHA256SUMS", "mcpm_v0.1.0-3-gabc-dirty_")
}
