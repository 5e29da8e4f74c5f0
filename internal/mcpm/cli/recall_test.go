package cli_test

import (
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
	recall := osv.Record{Quarantined: true, Summary: "Steals keys.", Modified: epoch, Ecosystem: osv.MCP, Name: "@acme/clock", Versions: []string{"1.0.0"}}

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

// TestRecallWithoutServersOfAHub: a project that only has packages gets the list, and a package that leaves it stays recalled.
func TestRecallWithoutServersOfAHub(t *testing.T) {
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
	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)

	serve := func(reported ...findings.Finding) {
		w.hub.files = map[string][]byte{"/api/v1/servers/acme/clock/security": core.JSON(wire.Security{Score: findings.Score{Total: 100, Measured: 20},
			Checks: []findings.Result{findings.NewResult("text", findings.Text, reported), {Check: "secrets", Status: findings.NotRun, Reason: "not yet"}}})}
	}

	serve()
	w.says(0, "secrets: not yet", "info @acme/clock")
	w.says(2, "Security score: Not scanned", "install @acme/clock")

	serve(findings.Finding{Severity: core.High, Confidence: findings.Likely, Message: "It hides something."})

	for _, flags := range []string{"", "--quiet", "--json"} {
		w.says(2, "high: It hides something.", "install @acme/clock "+flags)
	}
}
