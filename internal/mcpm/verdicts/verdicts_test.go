package verdicts_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

var scanDay = time.Date(2026, 12, 28, 0, 0, 0, 0, time.UTC)

// withoutAdvisories is a scan that found nothing, and could not compare the packages.
func withoutAdvisories() *wire.Security {
	r := &findings.Report{Name: "@acme/db", Version: "1.0.0", ScannedAt: scanDay}

	for _, check := range []string{"malicious-code", "secrets", "obfuscation", "text", "behavior"} {
		r.Results = append(r.Results, findings.NewResult(check, findings.Code, nil))
	}

	r.Results = append(r.Results, findings.Result{Check: "vulnerabilities", Status: findings.NotRun, Reason: "there is no advisory database"})

	return wire.NewSecurity(r.Scored(findings.Origin{}))
}

func TestThisMachineAddsWhatItKnows(t *testing.T) {
	lib := &recalls.Package{Ecosystem: osv.NPM, Name: "lib", Version: "1.0.0"}
	vulnerable := recalls.Finding{Server: "acme/db", Package: lib, Record: osv.Record{ID: "CVE-1", Severity: core.High}}
	recalled := recalls.Finding{Server: "acme/db", Record: osv.Record{Quarantined: true}}
	other := recalls.Finding{Server: "acme/other", Record: osv.Record{Quarantined: true}}

	for want, local := range map[string]verdicts.Local{
		"No problems found in its code. Dependencies not checked. As of 2026-12-28.":                       {Findings: []recalls.Finding{other}},
		"No problems found. As of 2026-12-29.":                                                             {ComparedAt: scanDay.AddDate(0, 0, 1)},
		"Problems found. 1 proven finding. As of 2026-12-28.":                                              {ComparedAt: scanDay, Findings: []recalls.Finding{vulnerable}},
		"Harmful. This version is recalled. 1 proven finding. Dependencies not checked. As of 2026-12-28.": {Findings: []recalls.Finding{recalled}},
	} {
		local.Server = "acme/db"
		if got := verdicts.Of(withoutAdvisories(), local).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	if got := verdicts.Of(nil, verdicts.Local{}); got != core.Unscanned() {
		t.Errorf("without a report: %+v", got)
	}
}

func TestAuditNamesNoServerAndKeepsVerdicts(t *testing.T) {
	bad := core.Verdict{Level: core.VerdictProblems, Title: "Problems found", Date: "2026-12-29"}

	var asked []string

	hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.RequestURI())

		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(core.JSON(wire.VerdictList{Verdicts: []wire.SharedVerdict{{Verdict: bad, Versions: map[string]string{"@acme/db": "1.0.0"}}}}))
	}))

	source := verdicts.Source{Home: store.Home{Dir: t.TempDir()}, Patience: time.Minute, Client: func(url string) (*wire.Client, error) {
		return wire.NewClient(url, wire.ClientOptions{Attempts: 1})
	}}
	versions := []verdicts.Version{{Name: "acme/db", Version: "1.0.0", Registry: hub.URL}, {Name: "acme/db", Version: "0.9.0", Registry: hub.URL}}

	reports, listed := source.Unnamed(t.Context(), versions)
	hub.Close()

	if reports[0].Scored().Verdict != bad || reports[1] != nil || !listed[0] || listed[1] || !slices.Equal(asked, []string{"/api/v1/security/verdicts"}) {
		t.Errorf("got %+v after %q", reports, asked)
	}

	if got := source.Reports(t.Context(), versions)[0].Scored().Verdict; got != bad {
		t.Errorf("without the hub: %+v", got)
	}
}
