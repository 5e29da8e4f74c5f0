package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

var shellFlaw = findings.Finding{
	Rule: "behavior/command-injection", Severity: core.High, Confidence: findings.Certain, Message: "The argument file reaches a shell.",
	Part: "bundle", File: "lib/run.js", Line: 2, Tool: "count", Call: `{"name":"count","arguments":{"file":"a;b"}}`,
}

const (
	safeCode  = "function count(file) {\n  return execFileSync('wc', [file])\n}\n"
	shellCode = "function count(file) {\n  return execSync(`wc ${file}`) // <script>\u202e\n}\n"
)

// fileRequests are all requests that show the code of @acme/tool 1.1.0.
var fileRequests = []string{
	"GET /servers/@acme/tool/v/1.1.0/files?path=lib/run.js", "GET /servers/@acme/tool/compare?from=1.0.0&to=1.1.0",
	"GET /api/v1/servers/acme%2Ftool/versions/1.1.0/file?path=lib/run.js", "GET /api/v1/servers/acme%2Ftool/compare?from=1.0.0&to=1.1.0",
	"GET /api/v1/servers/acme%2Ftool/compare?from=1.1.0&to=1.0.0", "GET /servers/@acme/tool/compare?from=1.1.0&to=1.0.0&path=lib/run.js",
}

// findingFollowsItsLine fails unless a page shows shellFlaw between its line and the next one.
func (g *guarded) findingFollowsItsLine(page string) {
	g.t.Helper()

	_, after, _ := strings.Cut(page, "execSync(")
	between, _, _ := strings.Cut(after, "source-line")

	g.has(between, shellFlaw.Message, "To reproduce it", "U+202E", "!<script>")
}

func TestFilesOfVersions(t *testing.T) {
	t.Parallel()

	const files = "GET /servers/@acme/tool/files"

	g := newGuarded(t)
	g.upload("1.0.0", "lib/run.js", safeCode)
	g.finds(shellFlaw, findings.Finding{Rule: "behavior/fetches-urls", Severity: core.Low, Capability: true, Message: "It fetches any URL."})
	g.upload("1.1.0", "lib/run.js", shellCode, "logo.png", "\x89PNG\x00\x00\x00\x00")

	g.ask("anonymous", files, "", http.StatusOK, "lib/", "1 finding", "index.js", "!run.js")
	g.ask("anonymous", files+"?path=lib", "", http.StatusOK, "run.js")
	g.ask("anonymous", files+"?path=logo.png", "", http.StatusOK, "binary file")
	g.ask("anonymous", files+"?path=../hub.db", "", http.StatusNotFound)
	g.ask("anonymous", "GET /servers/@acme/open/files?path=mcp.json", "", http.StatusOK, "has no bundle", "mcp.example.com")
	g.ask("anonymous", "GET /api/v1/servers/acme%2Ftool/versions/latest/files", "", http.StatusOK, `"path":"lib/run.js"`)
	g.ask("anonymous", fileRequests[3], "", http.StatusOK, `"change":"removed","before":2`, `"change":"added","after":2`, shellFlaw.Message, `"omitted":"binary"`)
	g.ask("anonymous", fileRequests[3]+"&page=2", "", http.StatusNotFound)
	g.findingFollowsItsLine(g.ask("anonymous", fileRequests[0], "", http.StatusOK))
	g.findingFollowsItsLine(g.ask("anonymous", fileRequests[1], "", http.StatusOK, "execFileSync"))

	page := g.ask("anonymous", "GET /servers/@acme/tool/security", "", http.StatusOK, "39 of 100", "path=lib%2Frun.js#L2", "To reproduce it")
	flaws, capabilities, _ := strings.Cut(page, `<h2 id="abilities"`)
	g.has(flaws, shellFlaw.Message, "!any URL")
	g.has(capabilities, "any URL")

	must(t, g.Registry.Lifecycle.SetVisibility(t.Context(), g.owner, "acme/tool", "private"))

	for _, request := range fileRequests {
		g.ask("reader", request, "", http.StatusOK, "execSync")
		g.ask("outsider", request, "", http.StatusNotFound, "not found", "!execSync")
		g.ask("anonymous", request, "", http.StatusNotFound, "not found", "!execSync")
	}

	_, err := g.Registry.Lifecycle.ChangeState(core.SeeingAll(t.Context()), core.System(""), "acme/tool", "1.1.0", registry.Change{To: core.Quarantined, Message: "Bites."})
	must(t, err)

	for _, request := range fileRequests {
		method, target, _ := strings.Cut(request, " ")
		g.has(g.send(g.credential("reader"), method, target, "").Body.String(), "Bites.", "!execSync")
	}
}

func TestReviewersSeeLinesAndUploadersLearnTheDecision(t *testing.T) {
	t.Parallel()

	for reviewer, page := range map[string]string{"maintainer": "/account/approvals/", "admin": "/account/moderation/"} {
		g := newGuarded(t, "--scan-hold=high")
		g.upload("1.0.0", "lib/run.js", safeCode, "same.js", "unchanged()")
		g.finds(shellFlaw)
		g.owner = g.actor("publisher") // This role can upload, but is not a maintainer.

		v := g.upload("1.1.0", "lib/run.js", shellCode, "same.js", "unchanged()")
		g.wantState(v, core.InReview)
		g.has(g.mailTo("publisher"), "waits for a moderator", shellFlaw.Message)

		g.findingFollowsItsLine(g.ask(reviewer, "GET "+page+v.ID, "", http.StatusOK, "execFileSync", "!unchanged()"))
		g.ask(reviewer, "GET "+page+v.ID+"?path=same.js", "", http.StatusOK, "unchanged()")
		g.ask("outsider", "GET "+page+v.ID+"?path=same.js", "", http.StatusNotFound)

		for _, request := range fileRequests {
			g.ask("anonymous", request, "", http.StatusNotFound, "@acme/tool has ", "!execSync")
		}

		if reviewer == "admin" {
			g.ask(reviewer, "POST "+page+v.ID+"/decide", "action=reject&reason=Use+no+shell.", http.StatusSeeOther)
		} else {
			g.ask(reviewer, "POST "+page+v.ID+"/reject", "reason=Use+no+shell.", http.StatusSeeOther)
		}

		if mail := g.mailTo("publisher"); strings.Count(mail, "Use no shell.") != 1 {
			t.Errorf("after the decision of the %s: %s", reviewer, mail)
		}
	}
}

func TestFilesOfPackages(t *testing.T) {
	t.Parallel()

	const (
		files   = "GET /servers/@acme/tool/files"
		compare = "GET /servers/@acme/tool/compare?from=1.0.0&to=1.1.0"
		pkg     = "package=npm%3A%40acme%2Fwords"
	)

	var (
		archives  sync.Map
		downloads atomic.Int32
	)

	npm := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if data, ok := archives.Load(r.URL.Path); ok {
			downloads.Add(1)

			_, _ = w.Write(data.([]byte))
		} else if version, ok := strings.CutPrefix(r.URL.Path, "/@acme/words/"); ok {
			fmt.Fprintf(w, `{"dist": {"tarball": "http://%s/%s.tgz"}}`, r.Host, version)
		} else {
			http.NotFound(w, r)
		}
	}))
	defer npm.Close()

	g, flaw := newGuarded(t, "--provenance-npm", npm.URL), shellFlaw
	flaw.Rule, flaw.Part, flaw.File = "semgrep/command-injection", "npm:@acme/words@1.1.0", "node_modules/@acme/words/lib/run.js"
	g.finds(flaw)

	for _, version := range []string{"0.9.0", "1.0.0", "1.1.0"} {
		g.publish(registry.Publish{Manifest: fmt.Appendf(nil, `{"name": "@acme/tool", "version": %q, "description": "Counts words.",
			"servers": {"default": {"command": "npx", "args": ["-y", "@acme/words@%[1]s"]}}}`, version)})
		g.settle()
	}

	archives.Store("/1.0.0.tgz", g.pack("package/lib/run.js", safeCode).Bytes())
	archives.Store("/1.1.0.tgz", g.pack("package/lib/run.js", shellCode).Bytes())

	g.ask("anonymous", files, "", http.StatusOK, pkg, "mcp.json")
	g.ask("anonymous", compare, "", http.StatusOK, pkg)
	g.ask("anonymous", "GET /servers/@acme/tool/security", "", http.StatusOK, pkg+"&amp;path=lib%2Frun.js#L2")
	g.ask("anonymous", "GET /api/v1/servers/acme%2Ftool/versions/latest/files", "", http.StatusOK, `"packages":["npm:@acme/words"]`)
	g.ask("anonymous", files+"?package=npm:other", "", http.StatusNotFound)

	if n := downloads.Load(); n != 0 {
		t.Errorf("%d downloads were not requested", n)
	}

	g.ask("anonymous", files+"?"+pkg, "", http.StatusOK, "lib/", "1 finding", "!path=mcp.json")
	g.findingFollowsItsLine(g.ask("anonymous", files+"?path=lib/run.js&"+pkg, "", http.StatusOK))
	g.findingFollowsItsLine(g.ask("anonymous", compare+"&"+pkg, "", http.StatusOK, "execFileSync", pkg+"&amp;path=lib%2Frun.js"))
	g.ask("anonymous", fileRequests[2]+"&"+pkg, "", http.StatusOK, "execSync")
	g.ask("anonymous", fileRequests[3]+"&"+pkg, "", http.StatusOK, `"change":"added","after":2`, flaw.Message)
	g.ask("anonymous", "GET /api/v1/servers/acme%2Ftool/versions/0.9.0/files?"+pkg, "", http.StatusNotFound, "its registry does not have")

	if n := downloads.Load(); n != 2 {
		t.Errorf("%d downloads of two archives", n)
	}

	must(t, g.Registry.Lifecycle.SetVisibility(t.Context(), g.owner, "acme/tool", "private"))

	for _, request := range fileRequests {
		g.ask("reader", request+"&"+pkg, "", http.StatusOK, "execSync")
		g.ask("outsider", request+"&"+pkg, "", http.StatusNotFound, "not found", "!execSync")
	}
}
