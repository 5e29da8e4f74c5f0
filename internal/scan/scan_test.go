package scan_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/scan"
)

// TestStatuses: only a check that returns without an error and in time has completed.
func TestStatuses(t *testing.T) {
	for want, run := range map[scan.Status][]func(cancel func()) error{
		scan.Completed:     {func(func()) error { return nil }},
		scan.NotRun:        {func(func()) error { return fmt.Errorf("wrapped: %w", scan.Skip("absent")) }},
		scan.NotApplicable: {func(func()) error { return scan.NothingToCheck("no files") }},
		scan.Failed: {
			func(func()) error { return errors.New("broken") },
			func(func()) error { panic("broken") },
			func(cancel func()) error { cancel(); return nil },
			func(cancel func()) error { cancel(); return scan.NothingToCheck("no files") },
		},
	} {
		for i, fn := range run {
			ctx, cancel := context.WithCancel(t.Context())
			check := scan.Check{Name: "text", Group: scan.Text, Run: func(context.Context, *scan.Target) ([]scan.Finding, error) { return nil, fn(cancel) }}
			r := scan.Run(ctx, &scan.Target{}, []scan.Check{check})

			cancel()

			if got := r.Results[0]; got.Status != want || (got.Reason == "") != (want == scan.Completed) {
				t.Errorf("%s %d: got %+v", want, i, got)
			}

			if measured := r.Score(scan.Origin{}).Parts[1].Measured; measured != (want == scan.Completed) || (r.Fails(core.High) != "") != (want == scan.Failed) {
				t.Errorf("%s %d: measured %v, fails %q", want, i, measured, r.Fails(core.High))
			}
		}
	}
}

func TestResultsAreBoundedAndPlain(t *testing.T) {
	var found []scan.Finding
	for i := range 500 {
		found = append(found, scan.Finding{Rule: "r", Severity: core.Low, Line: i / 2})
	}

	r := scan.NewResult("text", scan.Text, append(found, scan.Finding{Severity: core.High, Excerpt: "\x1b[2J\u202e\n" + strings.Repeat("a", 5000)}))
	if got := r.Findings[0].Excerpt; len(r.Findings) != 100 || r.Omitted != 151 || !strings.HasPrefix(got, "<U+001B>[2J<U+202E> a") || len(got) > 500 {
		t.Errorf("%d findings, %d omitted, the first with %q", len(r.Findings), r.Omitted, got)
	}
}

func TestScore(t *testing.T) {
	result := func(check string, g scan.Group, findings ...scan.Finding) scan.Result {
		return scan.NewResult(check, g, findings)
	}
	finding := func(rule string, r core.Risk, c scan.Confidence) scan.Finding {
		return scan.Finding{Rule: rule, Severity: r, Confidence: c}
	}
	// These make a report count as scanned, and belong to no part.
	read := []scan.Result{result("malicious-code", ""), result("secrets", ""), result("obfuscation", ""), result("vulnerabilities", "")}
	clean := result("text", scan.Text)
	medium, again := finding("a", core.Medium, scan.Certain), scan.Finding{Rule: "a", Severity: core.Medium, Line: 2}

	for name, tt := range map[string]struct {
		results         []scan.Result
		origin          scan.Origin
		total, measured int
	}{
		"nothing":                   {nil, scan.Origin{}, 0, 0},
		"not run does not lower":    {[]scan.Result{clean, {Check: "semgrep", Group: scan.Code, Status: scan.NotRun}}, scan.Origin{}, 100, 20},
		"a name vouches for little": {[]scan.Result{result("typosquatting", scan.Malware)}, scan.Origin{}, 0, 0},
		"uploads cannot raise":      {[]scan.Result{result(scan.Imported+"x", scan.Code)}, scan.Origin{}, 0, 0},
		"a rule counts once":        {[]scan.Result{result("text", scan.Text, medium, again)}, scan.Origin{}, 85, 20},
		"weights":                   {[]scan.Result{clean, result("behavior", scan.Behavior, medium)}, scan.Origin{}, 95, 30},
		"high":                      {[]scan.Result{clean, result("behavior", scan.Behavior, finding("a", core.High, scan.Likely))}, scan.Origin{}, 59, 30},
		"high, but unsure":          {[]scan.Result{clean, result("behavior", scan.Behavior, finding("a", core.High, scan.Possible))}, scan.Origin{}, 92, 30},
		"malware":                   {[]scan.Result{clean, result("yara", scan.Malware, scan.Finding{Severity: core.Critical, Confidence: scan.Certain, Malicious: true})}, scan.Origin{}, 0, 45},
		"key":                       {[]scan.Result{clean}, scan.Origin{Signed: true}, 90, 30},
		"reproduced":                {[]scan.Result{clean}, scan.Origin{Signed: true, Reproduced: new(true)}, 100, 30},
		"other source":              {[]scan.Result{clean}, scan.Origin{Signed: true, Strong: true, Reproduced: new(false)}, 77, 30},
	} {
		if got := (&scan.Report{Results: append(tt.results, read...)}).Score(tt.origin); got.Total != tt.total || got.Measured != tt.measured || len(got.Parts) != 6 {
			t.Errorf("%s: %d from %d, want %d from %d", name, got.Total, got.Measured, tt.total, tt.measured)
		}
	}
}

func TestSARIF(t *testing.T) {
	r := scan.Report{Results: []scan.Result{
		scan.NewResult("secrets", scan.Code, []scan.Finding{{Rule: "secrets/key", Severity: core.High, Message: "A key.", File: "a b.js", Line: 3}}),
		{Check: "semgrep", Status: scan.NotRun, Reason: "not installed"},
	}}

	text := r.SARIF()
	for _, want := range []string{`"uri":"a%20b.js"`, `"startLine":3`, `"level":"error"`, `"security-severity":"8.0"`, `"executionSuccessful":false`, "not installed", `"results":[]`} {
		if !json.Valid(text) || !strings.Contains(string(text), want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
}

// TestNotScanned: a report has no score until code and dependencies were checked, and every unfinished check is a named gap.
func TestNotScanned(t *testing.T) {
	needed := map[string]bool{"malicious-code": true, "secrets": true, "obfuscation": true, "vulnerabilities": true, "semgrep": false, "behavior": false, "text": false}

	for missing, isNeeded := range needed {
		for _, status := range []scan.Status{scan.NotRun, scan.Failed} {
			var r scan.Report

			for check := range needed {
				result := scan.NewResult(check, scan.Code, nil)
				if check == missing {
					result.Status, result.Reason = status, "because"
				}

				r.Results = append(r.Results, result)
			}

			s := r.Score(scan.Origin{Signed: true})
			if s.Scanned == isNeeded || s.Rating().Known == isNeeded || (s.Total == 0) != isNeeded || (s.String() == scan.NotScanned) != isNeeded {
				t.Errorf("%s %s: %s, %+v", missing, status, s, s)
			}

			if len(s.Gaps) != 1 || s.Gaps[0] != missing+": because" || !isNeeded && !strings.Contains(s.String(), "1 incomplete") {
				t.Errorf("%s %s: %s with the gaps %q", missing, status, s, s.Gaps)
			}
		}
	}

	r := scan.Report{Results: []scan.Result{scan.NewResult("text", scan.Text, []scan.Finding{{Severity: core.High, Confidence: scan.Likely}})}}
	if s := r.Score(scan.Origin{}); s.Rating() != (core.Rating{Points: 50}) || !strings.HasPrefix(s.String(), scan.NotScanned) {
		t.Errorf("a severe finding without a scan: %s, %+v", s, s.Rating())
	}
}
