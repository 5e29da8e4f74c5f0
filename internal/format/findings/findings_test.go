package findings_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// TestStatuses: only a check that returns without an error and in time has completed.
func TestStatuses(t *testing.T) {
	for want, run := range map[findings.Status][]func(cancel func()) error{
		findings.Completed:     {func(func()) error { return nil }},
		findings.NotRun:        {func(func()) error { return fmt.Errorf("wrapped: %w", findings.Skip("absent")) }},
		findings.NotApplicable: {func(func()) error { return findings.NothingToCheck("no files") }},
		findings.Failed: {
			func(func()) error { return errors.New("broken") },
			func(func()) error { panic("broken") },
			func(cancel func()) error { cancel(); return nil },
			func(cancel func()) error { cancel(); return findings.NothingToCheck("no files") },
		},
	} {
		for i, fn := range run {
			ctx, cancel := context.WithCancel(t.Context())
			check := findings.Check{
				Name: "text", Group: findings.Text, Run: func(context.Context, *findings.Target) ([]findings.Finding, error) { return nil, fn(cancel) },
			}
			r := findings.Run(ctx, &findings.Target{}, []findings.Check{check})

			cancel()

			if got := r.Results[0]; got.Status != want || (got.Reason == "") != (want == findings.Completed) {
				t.Errorf("%s %d: got %+v", want, i, got)
			}

			if measured := r.Score(findings.Origin{}).Parts[1].Measured; measured != (want == findings.Completed) ||
				(r.Fails(core.High) != "") != (want == findings.Failed) {
				t.Errorf("%s %d: measured %v, fails %q", want, i, measured, r.Fails(core.High))
			}
		}
	}
}

func TestResultsAreBoundedAndPlain(t *testing.T) {
	var found []findings.Finding
	for i := range 500 {
		found = append(found, findings.Finding{Rule: "r", Severity: core.Low, Line: i / 2})
	}

	r := findings.NewResult("text", findings.Text, append(found, findings.Finding{Severity: core.High, Excerpt: "\x1b[2J\u202e\n" + strings.Repeat("a", 5000)}))
	if got := r.Findings[0].Excerpt; len(r.Findings) != 100 || r.Omitted != 151 || !strings.HasPrefix(got, "<U+001B>[2J<U+202E> a") || len(got) > 500 {
		t.Errorf("%d findings, %d omitted, the first with %q", len(r.Findings), r.Omitted, got)
	}
}

func TestScore(t *testing.T) {
	result := func(check string, g findings.Group, found ...findings.Finding) findings.Result {
		return findings.NewResult(check, g, found)
	}
	finding := func(rule string, r core.Risk, c findings.Confidence) findings.Finding {
		return findings.Finding{Rule: rule, Severity: r, Confidence: c}
	}
	cve := func(rule string, r core.Risk) findings.Finding {
		return findings.Finding{Rule: rule, Severity: r, Confidence: findings.Certain, Advisory: "CVE-1", Package: "npm:lib@1.0.0"}
	}
	// These make a report count as scanned, and belong to no part.
	read := []findings.Result{result("malicious-code", ""), result("secrets", ""), result("obfuscation", ""), result("vulnerabilities", "")}
	clean := result("text", findings.Text)
	medium, again := finding("a", core.Medium, findings.Likely), findings.Finding{Rule: "a", Severity: core.Medium, Line: 2}

	for name, tt := range map[string]struct {
		results         []findings.Result
		origin          findings.Origin
		total, measured int
	}{
		"nothing":                   {nil, findings.Origin{}, 0, 0},
		"not run does not lower":    {[]findings.Result{clean, {Check: "semgrep", Group: findings.Code, Status: findings.NotRun}}, findings.Origin{}, 100, 20},
		"a name vouches for little": {[]findings.Result{result("typosquatting", findings.Malware)}, findings.Origin{}, 0, 0},
		"uploads cannot raise":      {[]findings.Result{result(findings.Imported+"x", findings.Code)}, findings.Origin{}, 0, 0},
		"a rule counts once":        {[]findings.Result{result("text", findings.Text, medium, again)}, findings.Origin{}, 85, 20},
		"weights":                   {[]findings.Result{clean, result("behavior", findings.Behavior, medium)}, findings.Origin{}, 95, 30},
		"high": {
			[]findings.Result{clean, result("behavior", findings.Behavior, finding("a", core.High, findings.Likely))}, findings.Origin{}, 39, 30,
		},
		"confirmed injection": {
			[]findings.Result{clean, result("behavior", findings.Behavior, finding("a", core.High, findings.Certain))}, findings.Origin{}, 39, 30,
		},
		"a medium finding to review": {
			[]findings.Result{clean, result("behavior", findings.Behavior, finding("a", core.Medium, findings.Certain))}, findings.Origin{}, 95, 30,
		},
		"a capability is free": {
			[]findings.Result{result("flow", findings.Code, findings.Finding{Rule: "a", Severity: core.Low, Capability: true})}, findings.Origin{}, 100, 20,
		},
		"a CVE counts once": {
			[]findings.Result{
				clean, result("x", findings.Dependencies, cve("a", core.Low)), result("y", findings.Dependencies, cve("b", core.Medium), cve("c", core.Medium)),
			}, findings.Origin{}, 89, 35,
		},
		"high, but unsure": {
			[]findings.Result{clean, result("behavior", findings.Behavior, finding("a", core.High, findings.Possible))}, findings.Origin{}, 69, 30,
		},
		"malware": {
			[]findings.Result{
				clean, result("yara", findings.Malware, findings.Finding{Severity: core.Critical, Confidence: findings.Certain, Malicious: true}),
			}, findings.Origin{}, 0, 45,
		},
		"key":          {[]findings.Result{clean}, findings.Origin{Signed: true}, 90, 30},
		"reproduced":   {[]findings.Result{clean}, findings.Origin{Signed: true, Reproduced: new(true)}, 100, 30},
		"other source": {[]findings.Result{clean}, findings.Origin{Signed: true, Strong: true, Reproduced: new(false)}, 77, 30},
	} {
		if got := (&findings.Report{Results: append(tt.results, read...)}).Score(tt.origin); got.Total != tt.total ||
			got.Measured != tt.measured || len(got.Parts) != 6 {
			t.Errorf("%s: %d from %d, want %d from %d", name, got.Total, got.Measured, tt.total, tt.measured)
		}
	}
}

func TestSARIF(t *testing.T) {
	r := findings.Report{Results: []findings.Result{
		findings.NewResult("secrets", findings.Code, []findings.Finding{{Rule: "secrets/key", Severity: core.High, Message: "A key.", File: "a b.js", Line: 3}}),
		{Check: "semgrep", Status: findings.NotRun, Reason: "not installed"},
	}}

	text := r.SARIF()
	for _, want := range []string{
		`"uri":"a%20b.js"`, `"startLine":3`, `"level":"error"`, `"security-severity":"8.0"`, `"executionSuccessful":false`, "not installed", `"results":[]`,
	} {
		if !json.Valid(text) || !strings.Contains(string(text), want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
}

// TestNotScanned: a report has no score until code and dependencies were checked, and every unfinished check is a named gap.
func TestNotScanned(t *testing.T) {
	needed := map[string]bool{
		"malicious-code": true, "secrets": true, "obfuscation": true, "vulnerabilities": true, "semgrep": false, "behavior": false, "text": false,
	}

	for missing, isNeeded := range needed {
		for _, status := range []findings.Status{findings.NotRun, findings.Failed} {
			var r findings.Report

			for check := range needed {
				result := findings.NewResult(check, findings.Code, nil)
				if check == missing {
					result.Status, result.Reason = status, "because"
				}

				r.Results = append(r.Results, result)
			}

			s := r.Score(findings.Origin{Signed: true})
			if s.Scanned == isNeeded || (s.Total == 0) != isNeeded {
				t.Errorf("%s %s: %s, %+v", missing, status, s, s)
			}

			if len(s.Gaps) != 1 || s.Gaps[0] != missing+": because" {
				t.Errorf("%s %s: %s with the gaps %q", missing, status, s, s.Gaps)
			}
		}
	}

	r := findings.Report{
		Results: []findings.Result{findings.NewResult("text", findings.Text, []findings.Finding{{Severity: core.High, Confidence: findings.Likely}})},
	}
	if got := r.Scored(findings.Origin{}).Rating(); got.Known || got.Points != 39 || !got.Verdict.Level.Bad() {
		t.Errorf("a severe finding without a scan: %+v", got)
	}
}

// TestWorkedExample has the numbers of docs/reference/scan-rules.md.
func TestWorkedExample(t *testing.T) {
	vulnerable := func(name string) findings.Finding {
		return findings.Finding{Rule: "vulnerabilities/known", Severity: core.Medium, Confidence: findings.Likely, Advisory: "CVE-" + name, Package: name}
	}
	r := findings.Report{Results: []findings.Result{
		findings.NewResult("malicious-code", findings.Malware, nil), findings.NewResult("text", findings.Text, nil),
		findings.NewResult("secrets", findings.Code, nil), findings.NewResult("obfuscation", findings.Code, nil),
		findings.NewResult("flow", findings.Code, []findings.Finding{{Rule: "flow/ssrf", Severity: core.Low, Capability: true}}),
		findings.NewResult("vulnerabilities", findings.Dependencies, []findings.Finding{vulnerable("a"), vulnerable("b")}),
		findings.NewResult("behavior", findings.Behavior, nil),
		{Check: "semgrep", Group: findings.Code, Status: findings.NotRun, Reason: "it is not installed"},
	}}

	s := r.Score(findings.Origin{Signed: true})
	if s.String() != "89 of 100" || len(s.Gaps) > 0 || fmt.Sprint(s.Optional) != "[semgrep]" {
		t.Errorf("without Semgrep: %s, %+v", s, s)
	}

	r.Results[6].Findings = []findings.Finding{{Rule: "behavior/command-injection", Severity: core.High, Confidence: findings.Certain}}
	if s := r.Score(findings.Origin{Signed: true}); s.Total != 39 {
		t.Errorf("with an injection: %s", s)
	}
}
