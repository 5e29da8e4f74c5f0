package findings_test

import (
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

var (
	today     = time.Date(2027, 1, 15, 23, 0, 0, 0, time.UTC)
	injection = findings.Finding{
		Rule: "flow/command-injection", Severity: core.High, Confidence: findings.Certain, Message: "It reaches a shell.", File: "a.js", Tool: "count",
		Call: `{"name":"count","arguments":{"file":"a;b"}}`,
	}
)

func TestWhatAnExceptionCovers(t *testing.T) {
	vulnerable := findings.Finding{Rule: "vulnerabilities/known", Advisory: "GHSA-1", Package: "pypi:My_Lib@1.0", Message: "lib (GHSA-1, CVE-1): bad"}
	malware := findings.Finding{Rule: "malicious-packages/known", Advisory: "GHSA-2", Package: "npm:@a/b@1.0.0", Malicious: true}

	for _, tt := range []struct {
		e    findings.Exception
		f    findings.Finding
		want bool
	}{
		{findings.Exception{ID: "cve-1"}, vulnerable, true},
		{findings.Exception{ID: "CVE-2"}, vulnerable, false},
		{findings.Exception{ID: "GHSA-1", Package: "pypi:my-lib", Server: "acme/db"}, vulnerable, true},
		{findings.Exception{ID: "GHSA-1", Package: "pypi:my-lib@2.0"}, vulnerable, false},
		{findings.Exception{ID: "GHSA-1", Server: "@acme/other"}, vulnerable, false},
		{findings.Exception{ID: "Vulnerabilities/known", Package: "pypi:my-lib"}, vulnerable, false},
		{findings.Exception{ID: "GHSA-2"}, malware, false},
		{findings.Exception{ID: "GHSA-2", Package: "npm:@a/b"}, malware, false},
		{findings.Exception{ID: "GHSA-2", Package: "npm:@a/b@1.0.0"}, malware, true},
		{findings.Exception{ID: injection.Rule}, injection, false},
		{findings.Exception{ID: injection.Rule, Tool: "count"}, injection, true},
		{findings.Exception{ID: injection.Rule, Tool: "count", File: "b.js"}, injection, false},
		{findings.Exception{ID: "ownership/changed"}, findings.Finding{Rule: "ownership/changed"}, true},
	} {
		if got := tt.e.Covers("@acme/db", tt.f); got != tt.want {
			t.Errorf("%+v covers %s: %v", tt.e, tt.f.Rule, got)
		}
	}
}

func TestEffectOfExceptions(t *testing.T) {
	for _, tt := range []struct {
		source         findings.Source
		until          string
		shown, counted bool
	}{
		{findings.ByUser, "2027-01-15", true, false}, {findings.ByUser, "2027-01-14", false, true}, {findings.ByPublisher, "2027-01-15", true, true},
	} {
		r := findings.Report{Results: []findings.Result{findings.NewResult("flow", findings.Code, []findings.Finding{injection})}}
		r.Accept([]findings.Exception{{ID: injection.Rule, Tool: "count", Reason: "Only we call it.", Until: tt.until, Source: tt.source}}, today)

		var out strings.Builder

		score, sarif := r.Score(findings.Origin{}), string(r.SARIF())
		if err := r.Scored(findings.Origin{}).Print(&out, findings.Style{}); err != nil {
			t.Fatal(err)
		}

		for _, text := range []string{out.String(), sarif, strings.Join(r.Scored(findings.Origin{}).Brief(), " ")} {
			if !strings.Contains(text, injection.Message) || strings.Contains(text, "Only we call it.") != tt.shown {
				t.Errorf("%+v: %s", tt, text)
			}
		}

		if (r.Fails(core.High) != "") != tt.counted || (score.Parts[2].Points == 50) != tt.counted || strings.Contains(sarif, "suppressions") == tt.counted {
			t.Errorf("%+v: fails with %q, %+v, %s", tt, r.Fails(core.High), score.Parts[2], sarif)
		}
	}
}

func TestCallsAndCapabilitiesAreShown(t *testing.T) {
	fetch := findings.Finding{Rule: "flow/fetches-urls", Tool: "get", Severity: core.Low, Message: "It fetches any URL.", Capability: true}
	r := findings.Report{Results: []findings.Result{findings.NewResult("flow", findings.Code, []findings.Finding{fetch, injection})}}

	var out strings.Builder
	if err := r.Scored(findings.Origin{}).Print(&out, findings.Style{}); err != nil {
		t.Fatal(err)
	}

	flaws, capabilities, _ := strings.Cut(out.String(), "What it can do")
	if !strings.Contains(flaws, "call   "+injection.Call) || !strings.Contains(flaws, "1 proven finding.") || !strings.Contains(capabilities, "any URL (tool get)") {
		t.Error(out.String())
	}

	for _, want := range []string{`To reproduce it, call: {\"name`, `"kind":"informational","level":"none"`, `"ruleId":"flow/fetches-urls/capability"`} {
		if !strings.Contains(string(r.SARIF()), want) {
			t.Errorf("no %s in %s", want, r.SARIF())
		}
	}

	if !strings.HasPrefix(r.Fails(core.Low), "1 finding") {
		t.Error(r.Fails(core.Low))
	}
}

func TestParseExceptions(t *testing.T) {
	for entry, want := range map[string]string{
		`{"id": "CVE-1", "reason": "Unused.", "until": "2027-03-01"} // A comment.`:         "",
		`{"id": "CVE-1", "reason": "Unused.", "until": "2020-01-01", "source": "operator"}`: "",
		`{"id": "CVE-1", "until": "2027-03-01"}`:                                            "needs a reason",
		`{"id": "CVE-1", "reason": "Unused."}`:                                              "needs an expiry",
		`{"id": "CVE-1", "reason": "Unused.", "until": "2029-01-01"}`:                       "more than a year",
		`{"id": "CVE-*", "reason": "Unused.", "until": "2027-03-01"}`:                       "needs an id",
		`{"id": "MAL-1", "package": "npm:@a/b", "reason": "No.", "until": "2027-03-01"}`:    "with its version",
		`{"id": "CVE-1", "reason": "\u001b[2J", "until": "2027-03-01"}`:                     "invisible",
		`{"id": "CVE-1", "pakage": "npm:a", "reason": "Unused.", "until": "2027-03-01"}`:    `unknown field "pakage"`,
	} {
		all, err := findings.ParseExceptions("file", []byte(`{"exceptions": [`+entry+"\n]}"), findings.ByPublisher, today)
		if (want == "" && (err != nil || all[0].Source != findings.ByPublisher)) || (want != "" && (err == nil || !strings.Contains(err.Error(), want))) {
			t.Errorf("%s: %v, want %q", entry, err, want)
		}
	}
}

func FuzzExceptions(f *testing.F) {
	f.Add([]byte(`{"exceptions": [{"id": "CVE-1", "package": "pypi:a@1", "reason": "Unused.", "until": "2027-03-01"}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		all, _ := findings.ParseExceptions("file", data, findings.ByUser, today)
		for _, e := range all {
			e.Covers("@acme/db", injection)

			if e.Reason == "" || e.Until == "" {
				t.Errorf("%+v was accepted", e)
			}
		}
	})
}

func TestReasonMayHaveAJoinedEmoji(t *testing.T) {
	for reason, valid := range map[string]bool{"Checked by 👩\u200d💻 ✔\ufe0f": true, "Checked\u200d by us": false} {
		file := `{"exceptions": [{"id": "CVE-1", "reason": "` + reason + `", "until": "2027-02-01"}]}`

		list, err := findings.ParseExceptions("file", []byte(file), findings.ByUser, today)
		if (err == nil) != valid {
			t.Fatalf("%+q: got the error %v", reason, err)
		}

		if valid && !strings.HasSuffix(list[0].String(), reason) {
			t.Errorf("%+q is shown as %+q", reason, list[0].String())
		}
	}
}
