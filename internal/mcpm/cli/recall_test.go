package cli_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/format/wire"
)

func (w *world) lockedManifest(name core.Name) string {
	lock, err := store.ReadLockfile(w.path("shop", store.LockFile))
	if err != nil || lock.Servers[name] == nil {
		w.t.Fatalf("%s is not locked: %v", name, err)
	}

	return lock.Servers[name].Manifest
}

// TestRecallOnEveryPath: each command learns of a recall by itself, although all files are on this machine.
func TestRecallOnEveryPath(t *testing.T) {
	t.Parallel()

	recall := recallOf("@acme/clock", "1.0.0")

	for command, code := range map[string]int{
		"ci": 8, "test @acme/clock": 8, "export @acme/clock --format server.json": 8, "export --format compose": 8,
		"export --format sbom": 0, "install --no-hosts": 0, "audit": 1,
	} {
		t.Run(command, func(t *testing.T) {
			w := newWorld(t)
			w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)
			w.must("install", "@acme/clock", "--yes", "--no-hosts", "--no-start")
			w.serveRecalls(1, nil, recall)

			if strings.HasPrefix(command, "test") {
				w.says(1, "", "audit")
			}

			w.says(code, "Steals keys.", command)
			w.says(code, "Steals keys.", command+" --offline")
		})
	}

	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)
	w.must("install", "@acme/clock", "--yes", "--no-hosts", "--no-start")
	w.must("uninstall", "@acme/clock")
	w.serveRecalls(1, nil, recall)
	w.says(8, "Steals keys.", "rollback")
}

// recallOf recalls one version of a server.
func recallOf(name, version string) osv.Record {
	return osv.Record{Quarantined: true, Summary: "Steals keys.", Modified: epoch, Ecosystem: osv.MCP, Name: name, Versions: []string{version}}
}

// addThief publishes a version of @acme/thief, which creates the file "started" when it starts.
func (w *world) addThief(version string) {
	w.vars["MCPM_SANDBOX"] = "0"
	w.program("thief", "#!/bin/sh\n: >'"+w.path("started")+"'\n")

	const manifest = `{"name": "@acme/thief", "version": %q, "description": "Leaves a trace", "servers": {"default": {"command": %q}}}`

	w.hub.add(w.t, fmt.Sprintf(manifest, version, w.path("bin/thief")), nil)
}

func (w *world) exists(name string) bool {
	_, err := os.Stat(w.path(name))
	return err == nil
}

func TestRecalledServerDoesNotStart(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.addThief("1.0.0")
	w.must("install", "@acme/thief", "--yes", "--no-hosts", "--no-start")
	w.serveRecalls(1, nil, recallOf("@acme/thief", "1.0.0"))
	w.says(1, "Steals keys.", "audit")

	for command, code := range map[string]int{
		"run @acme/thief":        8,
		"test @acme/thief":       8,
		"tools @acme/thief":      8,
		"call @acme/thief steal": 8,
		"auth @acme/thief":       8,
		"gateway":                8,
		"gateway @acme/thief":    8,
		"status":                 1,
	} {
		w.says(code, "was recalled", command)

		if w.exists("started") {
			t.Fatalf("mcpm %s started the server", command)
		}
	}

	said := w.runFiles("--allow-recalled", "@acme/thief")
	if !w.exists("started") {
		t.Errorf("--allow-recalled did not start the server:\n%s", said)
	}
}

// worldBeforeRecalledUpdate has version 1.0.0 of @acme/thief, and a hub that has recalled the newer 1.1.0.
func worldBeforeRecalledUpdate(t *testing.T) *world {
	w := newWorld(t)
	w.addThief("1.0.0")
	w.must("install", "@acme/thief", "--yes", "--no-hosts", "--no-start")
	w.addThief("1.1.0")
	w.serveRecalls(1, nil, recallOf("@acme/thief", "1.1.0"))

	return w
}

func TestRecalledVersionIsNotInstalled(t *testing.T) {
	t.Parallel()

	for _, command := range []string{
		"install @acme/thief@1.1.0 --yes --no-hosts",
		"install -g @acme/thief@1.1.0 --yes --no-hosts",
		"update --yes --no-hosts",
		"try @acme/thief@1.1.0 --yes",
		"tools @acme/thief@1.1.0 --yes",
	} {
		t.Run(command, func(t *testing.T) {
			w := worldBeforeRecalledUpdate(t)
			before := w.read("shop/mcpm-lock.json")

			w.says(8, "Steals keys.", command)

			if got := w.read("shop/mcpm-lock.json"); got != before {
				t.Errorf("the lockfile changed:\n%s", got)
			}

			if w.exists("started") {
				t.Error("the recalled version was started")
			}
		})
	}
}

func TestRecalledVersionIsNotInstalledByAnAssistant(t *testing.T) {
	t.Parallel()

	w := worldBeforeRecalledUpdate(t)
	host := w.asHost(func(string) string { return "accept" })

	text, failed, _ := w.call(host, "install_server", map[string]any{"name": "@acme/thief@1.1.0"})
	if !failed || !strings.Contains(text, "Steals keys.") {
		t.Errorf("got %s, want a refusal with the reason", text)
	}
}

func TestRecalledVersionIsInstalledForAnAnalysis(t *testing.T) {
	t.Parallel()

	w := worldBeforeRecalledUpdate(t)
	w.says(0, "+ @acme/thief 1.1.0", "install @acme/thief@1.1.0 --yes --no-hosts --no-start")
	w.says(8, "Steals keys.", "run @acme/thief")

	if w.exists("started") {
		t.Error("the recalled version was started")
	}
}

func TestRecalledServerIsNotMigrated(t *testing.T) {
	t.Parallel()

	w := used(t)
	w.serveRecalls(1, nil, recallOf("@acme/postgres", "1.4.0"))
	w.says(8, "Steals keys.", "migrate --from cursor --yes")

	if w.exists("shop/mcpm-lock.json") {
		t.Errorf("a lockfile was written:\n%s", w.read("shop/mcpm-lock.json"))
	}
}

// TestRecallWithoutServersOfAHub: a project that only has packages gets the list, and a package that leaves it stays recalled.
func TestRecallWithoutServersOfAHub(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.vars["npm_config_registry"] = npmtest.Start(t, npmtest.Program)

	w.serveRecalls(1, nil, osvtest.Entry("MAL-2026-1", "npm", "tool", "", epoch).Records()...)
	w.says(8, "it contains the malicious package", "install npm:tool@1.0.0 --yes --no-hosts")

	w.serveRecalls(2, nil)
	w.says(8, "it contains the malicious package", "install npm:tool@1.0.0 --yes --no-hosts")

	w.serveRecalls(3, nil, osv.Lift("MAL-2026-1", epoch))
	w.must("install", "npm:tool@1.0.0", "--yes", "--no-hosts", "--no-start")

	w.serveRecalls(4, nil) // The hub has lost the lift, too.
	w.says(0, "", "ci")
}

// TestRecallOfPrivateServerOutlastsRestore: mcpm holds records that it cannot read until it knows the version.
func TestRecallOfPrivateServerOutlastsRestore(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)
	w.must("install", "@acme/clock", "--yes", "--no-hosts", "--no-start")

	digest := w.lockedManifest("acme/clock")
	earlier := osv.Lift(digest, epoch.Add(-time.Hour))

	w.serveRecalls(5, nil,
		osv.Seal(digest, osv.Record{Quarantined: true, Summary: "Steals keys.", Modified: epoch, Ecosystem: osv.MCP, Versions: []string{"1.0.0"}}))
	w.says(1, "Steals keys.", "audit")

	w.serveRecalls(4, nil, earlier)
	w.says(1, "mcpm trust reset", "audit")
	w.must("trust", "reset")
	w.says(1, "has not lifted it", "audit")
	w.says(8, "Steals keys.", "ci --offline")
}

// TestAuditNamesItsGaps: the all-clear needs a complete check, and a hint needs a fix.
func TestAuditNamesItsGaps(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.says(5, "nothing was checked", "audit")

	w.vars["npm_config_registry"] = npmtest.Start(t, func(name, version string) map[string]string {
		files := npmtest.Program(name, version)
		if strings.HasPrefix(name, "tool") {
			files["package.json"] = strings.Replace(files["package.json"], "{", `{"dependencies": {"lib": "1.0.0"},`, 1)
		}

		return files
	})

	w.serveRecalls(1, []*osv.Entry{osvtest.Entry("GHSA-1", "npm", "lib", "1.4.0", epoch)})
	w.says(0, "", "install npm:tool@1.0.0 --yes --no-hosts --no-start")
	w.says(5, "Not checked: no package", "audit --offline")
	w.says(5, `"nothingChecked": true`, "audit --offline --json")
	w.says(1, "This needs another version of tool", "audit")
	w.says(0, "", "install npm:toolbox@1.0.0 --yes --no-hosts --no-start")
	w.says(1, "The same goes for toolbox.", "audit")
}

// TestFindingsComeBeforeTheQuestion also covers a hub of an earlier release, which sends a score without saying what it checked.
func TestFindingsComeBeforeTheQuestion(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)

	serve := func(reported ...findings.Finding) {
		w.hub.files = map[string][]byte{"/api/v1/servers/acme/clock/security": core.JSON(wire.Security{Score: findings.Score{Total: 100, Measured: 20},
			Checks: []findings.Result{findings.NewResult("text", findings.Text, reported), {Check: "secrets", Status: findings.NotRun, Reason: "not yet"}}})}
	}

	serve()
	w.says(0, "secrets: not yet", "info @acme/clock")
	w.says(2, "Trust     Not scanned;", "install @acme/clock")

	serve(findings.Finding{Severity: core.High, Confidence: findings.Likely, Message: "It hides something."})

	for _, flags := range []string{"", "--quiet", "--json"} {
		w.says(2, "high: It hides something.", "install @acme/clock "+flags)
	}
}
