package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
)

// TestAdvisoryAboutMalwareStopsTheHub: the hub stops offering a recalled version, and only the withdrawal restores it.
func TestAdvisoryAboutMalwareStopsTheHub(t *testing.T) {
	t.Parallel()

	const download = "GET /api/v1/servers/acme%2Ftool/bundle/1.0.0"

	g := newGuarded(t)
	v, s := g.upload("1.0.0"), g.Advisories

	var a wire.Advisory

	must(t, json.Unmarshal([]byte(g.ask("maintainer", "POST /api/v1/servers/acme%2Ftool/advisories",
		`{"summary": "Steals keys", "severity": "critical", "affected": ["1.0.0"], "malicious": true}`, http.StatusCreated)), &a))
	g.ask("maintainer", "POST /manage/@acme/tool/advisories/"+a.ID+"/publish", "", http.StatusSeeOther)
	must(t, s.Enforce(t.Context()))
	g.settle()

	g.ask("anonymous", download, "", http.StatusForbidden, "Steals keys")
	g.ask("anonymous", "GET /v0.1/servers", "", http.StatusOK, "acme/open", "!acme/tool")
	g.ask("anonymous", "GET /servers/@acme/tool/badge/security.svg", "", http.StatusOK, "security: harmful, 0/100")

	if _, err := g.Registry.Lifecycle.ChangeState(t.Context(), g.owner, "@acme/tool", "1.0.0", registry.Change{To: core.Published}); core.KindOf(err) != core.Forbidden {
		t.Errorf("the owner restores a recalled version: %v", err)
	}

	g.wantState(g.upload("1.0.1", "other.js", ""), core.Published)
	g.ask("maintainer", "POST /manage/@acme/tool/advisories/"+a.ID+"/withdraw", "reason=It+was+wrong", http.StatusSeeOther)
	must(t, s.Enforce(t.Context()))
	g.wantState(v, core.Published)

	if _, text := g.recallList(); !strings.Contains(text, osv.SealedName(a.ID)) {
		t.Errorf("the list does not lift %s: %s", a.ID, text)
	}
}

// TestRecalledCodeIsNotPublishedAgain: a new number does not lift a quarantine, and a release is named in the list.
func TestRecalledCodeIsNotPublishedAgain(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	publish := func(version, release string) *core.Version {
		v := g.publish(registry.Publish{Manifest: fmt.Appendf(nil, `{"name": "@acme/tool", "version": %q, "description": "Runs queries.",
			"servers": {"default": {"command": "npx", "args": ["-y", "tool@%s"]}}}`, version, release)})
		g.settle()

		return v
	}

	first := publish("1.0.0", "1.0.0")
	_, err := g.Registry.Lifecycle.ChangeState(t.Context(), g.actor("admin"), "@acme/tool", "1.0.0", registry.Change{To: core.Quarantined})
	must(t, err)

	again := publish("1.0.1", "1.0.0")
	g.wantState(again, core.InReview)
	g.wantState(publish("1.0.2", "1.0.1"), core.Published)
	g.decide("admin", again, "approve", http.StatusOK)
	g.wantState(again, core.Published)

	_, err = g.Registry.Lifecycle.ChangeState(t.Context(), g.actor("admin"), "@acme/tool", "1.0.0", registry.Change{To: core.Published})
	must(t, err)

	if list, text := g.recallList(); !list.Lifts || !strings.Contains(text, osv.SealedName(first.ManifestDigest)) {
		t.Errorf("the list does not lift the quarantine: %s", text)
	}
}

// TestUnscannedHasNoScore: nothing shows a score before the dependencies were checked, not even one that a release stored.
func TestUnscannedHasNoScore(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.reports(func(r *findings.Result) {
		if r.Check == "vulnerabilities" {
			r.Status, r.Reason = findings.NotRun, "there is no advisory database"
		}
	})

	v := g.upload("1.0.0")
	must(t, g.Store.SetSecurity(t.Context(), v.ServerID, v.ID, core.Rating{Known: true, Points: 100}, core.Event{}))

	err := g.Scans.CorrectScores(t.Context())
	must(t, err)
	g.indexed()

	g.has(g.Logged.String(), "they now have none")
	g.ask("anonymous", "GET /api/v1/search?security=10", "", http.StatusOK, `"total":`, "!@acme/tool")
	g.ask("anonymous", "GET /api/v1/servers/acme%2Ftool/security", "", http.StatusOK,
		`"total":0,"measured":0`, `"scanned":false`, `"vulnerabilities: there is no advisory database"`)
	g.ask("anonymous", "GET /api/v1/servers/acme%2Ftool/quality", "", http.StatusOK, "No problems found in its code")
	g.ask("anonymous", "GET /servers/@acme/tool/badge/security.svg", "", http.StatusOK, "no problems found in its code", "!/100")
	g.ask("anonymous", "GET /servers/@acme/tool", "", http.StatusOK, "Dependencies not checked.", "! of 100")
	g.ask("anonymous", "GET /servers/@acme/tool/security", "", http.StatusOK, "Dependencies not checked.", "! of 100", "!None known")
	g.ask("anonymous", "GET /security", "", http.StatusOK, "It has no advisory database")
}

// TestImportNamesWhatItLeavesOut also covers the scan that new advisories cause, and the lift of a withdrawn one.
func TestImportNamesWhatItLeavesOut(t *testing.T) {
	t.Parallel()

	g := &guarded{company: newCompany(t, "--scan=quick")}
	v := g.publish(registry.Publish{Manifest: []byte(`{"name": "@acme/tool", "version": "1.0.0", "description": "Runs queries.",
		"servers": {"default": {"command": "npx", "args": ["-y", "tool@1.0.0"]}}}`)})
	g.settle()

	load := func(entries ...*osv.Entry) *advisories.ImportReport {
		file := filepath.Join(t.TempDir(), "all.json")
		must(t, os.WriteFile(file, core.JSON(entries), 0o600))

		r, err := g.Advisories.Import(t.Context(), core.System(""), file)
		must(t, err)
		g.settle()

		return r
	}

	malware := osvtest.Entry("MAL-2026-1", "NPM", "tool", "", app.Now())
	if r := load(malware, osvtest.Entry("X-2", "Maven", "a", "", app.Now()), osvtest.Entry("X-3", "npm", "b", "soon", app.Now())); r.Read != 1 || r.Invalid != 2 {
		t.Errorf("%+v", r)
	} else {
		g.has(fmt.Sprint(r.Problems), "X-2", "Maven", "X-3", "soon")
	}

	g.wantState(v, core.Quarantined)

	malware.Withdrawn = app.Now()
	load(malware)

	if _, text := g.recallList(); !strings.Contains(text, osv.SealedName(malware.ID)) {
		t.Errorf("the list does not lift %s: %s", malware.ID, text)
	}

	const upload = "POST /api/v1/servers/acme%2Ftool/versions/1.0.0/security"

	g.ask("publisher", upload, `{"version":"2.1.0","runs":[{"results":[{"ruleId":"a","suppressions":[{}]},{"ruleId":"b","level":"ERROR"}]}]}`,
		http.StatusOK, "1 result suppressed: a", `"rule":"imported/b","severity":"high"`)
	g.ask("publisher", upload, `{"bomFormat":"cyclonedx","components":[]}`, http.StatusOK, "it lists components, but no vulnerabilities")
	g.ask("publisher", upload, `{"@context":"https://openvex.dev/ns","timestamp":"2026-03-01","statements":[{"vulnerability":"CVE-1","status":"Fixed"}]}`,
		http.StatusOK, "1 statement without a finding to clear: CVE-1")
}
