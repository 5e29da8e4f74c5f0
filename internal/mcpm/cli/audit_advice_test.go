package cli_test

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
)

// installPacked installs @acme/notes, whose bundle has an npm and a PyPI package among its files.
func (w *world) installPacked() {
	w.t.Helper()

	dir := w.path("shop", "source")
	w.serverWith(dir, "")
	w.write("shop/source/.mcpmignore", "!node_modules/\n")
	w.write("shop/source/node_modules/outer/node_modules/helper/package.json", `{"name": "helper", "version": "1.0.0"}`)
	w.write("shop/source/vendor/My_Lib-2.0.dist-info/METADATA", "Name: My_Lib\nVersion: 2.0\n")

	files, err := bundle.Pack(dir, bundle.Options{})
	if err != nil {
		w.t.Fatal(err)
	}

	var packed bytes.Buffer
	if _, err := bundle.Write(&packed, dir, files, bundle.Options{}); err != nil {
		w.t.Fatal(err)
	}

	w.hub.add(w.t, w.read("shop/source/mcp.json"), packed.Bytes())
	w.must("install", "@acme/notes", "--yes", "--no-hosts", "--no-start")
}

func TestAuditCoversPackedPackages(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.installPacked()
	w.serveRecalls(1, []*osv.Entry{osvtest.Entry("GHSA-1", "npm", "helper", "1.0.1", epoch), osvtest.Entry("GHSA-2", "PyPI", "my-lib", "", epoch)})
	w.says(1, "@acme/notes > outer > helper (packed into its bundle)", "audit")
	w.says(1, `"packedAt": "vendor/My_Lib-2.0.dist-info"`, "audit --json")

	w.serveRecalls(2, nil)
	w.says(0, "No known vulnerabilities in 1 server and 2 packages", "audit --strict")

	w.serveRecalls(3, nil, osvtest.Entry("MAL-1", "npm", "helper", "", epoch).Records()...)
	w.says(8, "malicious package npm:helper@1.0.0", "ci")
	w.says(8, "malicious package npm:helper@1.0.0", "run @acme/notes")

	if err := os.RemoveAll(w.path("home", ".mcpm", "store", "sha512")); err != nil {
		t.Fatal(err)
	}

	w.says(5, "the bundle is not on this machine", "audit --strict")
}

func TestAuditNamesACleanFix(t *testing.T) {
	t.Parallel()

	worse := osvtest.Entry("GHSA-2", "npm", "helper", "", epoch)
	worse.Affected[0].Ranges = []osv.Timeline{osv.Range{Introduced: "1.0.1", Fixed: "1.0.2"}.Timeline()}

	w := newWorld(t)
	w.installPacked()
	w.serveRecalls(1, []*osv.Entry{osvtest.Entry("GHSA-1", "npm", "helper", "1.0.1", epoch), worse},
		osv.Record{ID: "MCPH-1", Ecosystem: osv.MCP, Name: "@acme/notes", Ranges: []osv.Range{{Introduced: "0", Fixed: "1.1.0"}}},
		osv.Record{Quarantined: true, Ecosystem: osv.MCP, Name: "@acme/notes", Versions: []string{"1.1.0"}})

	w.says(1, "npm:helper@1.0.0, fixed in 1.0.2", "audit")
	w.says(1, `"fixedIn": "1.0.2"`, "audit --json")
	w.says(1, "no safe version is known: the fix has a recall", "audit")
}

var suggestedException = regexp.MustCompile(`\{"exceptions": .*\}`)

// pasteException writes the file of exceptions that a command suggests.
func (w *world) pasteException(command string) {
	w.t.Helper()

	_, out, errs := w.mcpm(strings.Fields(command)...)

	text := suggestedException.FindString(out + errs)
	if text == "" {
		w.t.Fatalf("mcpm %s suggests no exception:\n%s%s", command, out, errs)
	}

	w.write("shop/"+findings.ExceptionsFile, text)
}

func TestSuggestedExceptionAcceptsAPrivatePackage(t *testing.T) {
	t.Parallel()

	for _, command := range []string{"run @acme/tool", "ci", "audit"} {
		w := newWorld(t)
		w.vars["npm_config_registry"] = npmtest.Start(t, npmtest.Program)
		w.hub.add(t, `{"name": "@acme/tool", "version": "1.0.0", "description": "A tool", "servers": {"default": {"command": "npx", "args": ["-y", "tool@1.0.0"]}}}`, nil)
		w.must("install", "@acme/tool", "--yes", "--no-hosts", "--no-start")
		w.serveRecalls(1, nil, osvtest.Entry("MAL-1", "npm", "tool", "", epoch).Records()...)
		w.says(1, "is a private package", "audit")

		w.pasteException(command)
		w.says(0, "Only accepted", "audit")
	}
}

func TestOnlyAnAdvisoryAboutAServerGetsASuggestion(t *testing.T) {
	t.Parallel()

	advisory := osv.Record{ID: "MCPH-1", Severity: core.High, Ecosystem: osv.MCP, Name: "@acme/notes", Versions: []string{"1.0.0"}}

	w := newWorld(t)
	w.installPacked()
	w.serveRecalls(1, nil, advisory)
	w.pasteException("audit")
	w.says(0, "Only accepted", "audit")

	advisory.Malicious = true
	w.serveRecalls(2, nil, advisory)

	if _, out, errs := w.mcpm("audit"); strings.Contains(out+errs, "add an exception") {
		t.Errorf("an exception is suggested for a recall:\n%s%s", out, errs)
	}
}

func TestAuditNamesUnusedExceptions(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.installPacked()
	w.serveRecalls(1, []*osv.Entry{osvtest.Entry("GHSA-1", "npm", "helper", "", epoch)})

	own := w.path("shop", findings.ExceptionsFile)
	personal := w.path("home", ".mcpm", findings.ExceptionsFile)

	for _, tt := range []struct {
		file, fields string
		days         int
		command      string
		want         string
	}{
		{own, `"id": "GHSA-1"`, 5, "audit", ""},
		{own, `"id": "GHSA-1"`, -1, "audit", "GHSA-1 expired on"},
		{own, `"id": "GHSA-9"`, 5, "audit", "GHSA-9 matches nothing"},
		{own, `"id": "GHSA-9"`, 5, "audit --json", `"unusedExceptions"`},
		{own, `"id": "GHSA-1", "package": "npm:helper@0.9.0"`, 5, "audit", "GHSA-1 for npm:helper@0.9.0 matches nothing"},
		{own, `"id": "flow/ssrf", "tool": "get"`, 5, "audit", ""},
		{personal, `"id": "GHSA-1"`, 5, "audit -g", ""}, // The project needs it.
		{personal, `"id": "GHSA-9"`, 5, "audit -g", "GHSA-9 matches nothing"},
	} {
		w.except(tt.file, tt.fields, tt.days)

		_, out, _ := w.mcpm(strings.Fields(tt.command)...)
		if !strings.Contains(out, tt.want) || (tt.want == "" && strings.Contains(out, "Unused")) {
			t.Errorf("%+v:\n%s", tt, out)
		}
	}

	if err := os.RemoveAll(w.path("home", ".mcpm", "store", "sha512")); err != nil {
		t.Fatal(err)
	}

	w.except(own, `"id": "GHSA-1"`, 5)

	if _, out, _ := w.mcpm("audit"); strings.Contains(out, "Unused") {
		t.Errorf("an incomplete audit calls an exception unused:\n%s", out)
	}
}
