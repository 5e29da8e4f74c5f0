package findings_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

var groups = map[string]findings.Group{
	"malicious-code": findings.Malware, "secrets": findings.Code, "obfuscation": findings.Code, "flow": findings.Code,
	"vulnerabilities": findings.Dependencies, "behavior": findings.Behavior, "text": findings.Text,
}

// scanned returns a report in which each finding belongs to the check in its rule, and some checks did not run.
func scanned(found []findings.Finding, notRun ...string) *findings.Report {
	r := &findings.Report{
		ScannedAt: time.Date(2026, 12, 28, 9, 0, 0, 0, time.UTC),
		Packages:  []findings.Package{{Ecosystem: "npm", Name: "own", Version: "1.0.0", Own: true}},
	}

	for _, check := range []string{"malicious-code", "secrets", "obfuscation", "flow", "vulnerabilities", "behavior", "text"} {
		own := slices.DeleteFunc(slices.Clone(found), func(f findings.Finding) bool { return f.Check() != check })

		result := findings.NewResult(check, groups[check], own)
		if slices.Contains(notRun, check) {
			result.Status = findings.NotRun
			result.Reason = "it is missing; import it: mcphub analyzers import FILE"
		}

		r.Results = append(r.Results, result)
	}

	return r
}

func flaw(rule string, list findings.List, severity core.Risk) findings.Finding {
	return findings.Finding{Rule: rule, List: list, Severity: severity, Confidence: findings.Likely, Message: rule}
}

func advisory(pkg string, severity core.Risk) findings.Finding {
	return findings.Finding{Rule: "vulnerabilities/known", Severity: severity, Confidence: findings.Likely, Advisory: "CVE-1", Package: pkg}
}

func TestVerdict(t *testing.T) {
	sign := func(rule string) findings.Finding { return flaw(rule, findings.ToReview, core.Medium) }
	injection := flaw("flow/command-injection", findings.Proven, core.High)
	malware := findings.Finding{Rule: "malicious-code/x", Severity: core.Critical, Confidence: findings.Certain, Malicious: true}

	accepted := injection
	accepted.Exception = &findings.Exception{Source: findings.ByOperator}

	excused := injection
	excused.Exception = &findings.Exception{Source: findings.ByPublisher}

	all := func(found ...findings.Finding) *findings.Report { return scanned(found) }

	for _, tt := range []struct {
		report *findings.Report
		want   string
		score  int
	}{
		{all(), "No problems found.", 100},
		{all(findings.Finding{Rule: "flow/runs-sql", Capability: true, Severity: core.Low}), "No problems found.", 100},
		{all(sign("flow/a"), sign("flow/b")), "No problems found. 2 findings to review.", 93},
		{all(sign("flow/a"), sign("flow/b"), sign("text/c")), "Needs review. 3 findings to review.", 89},
		{all(flaw("flow/ssrf", findings.ToReview, core.High)), "Needs review. 1 finding to review.", 69},
		{all(advisory("npm:lib@1.0.0", core.Low)), "No serious problems found. 1 proven finding.", 100},
		{all(advisory("npm:lib@1.0.0", core.Medium)), "Needs review. 1 proven finding.", 89},
		{all(advisory("npm:own@1.0.0", core.Medium)), "Problems found. 1 proven finding.", 59},
		{all(advisory("npm:lib@1.0.0", core.High)), "Problems found. 1 proven finding.", 59},
		{all(injection, sign("text/a")), "Problems found. 1 proven finding, 1 to review.", 39},
		{all(excused), "Problems found. 1 proven finding.", 39},
		{all(accepted), "No problems found. 1 finding accepted.", 100},
		{all(malware), "Harmful. 1 proven finding.", 0},
		{scanned(nil, "vulnerabilities"), "No problems found in its code. Dependencies not checked.", 0},
		{scanned(nil, "flow"), "No problems found in its code. Code only partly checked.", 100},
		{scanned(nil, "secrets", "behavior"), "No problems found in its descriptions. Code and behavior not checked.", 0},
		{
			scanned([]findings.Finding{sign("flow/a")}, "secrets", "text", "vulnerabilities"),
			"Needs review. 1 finding to review. Code, dependencies, and descriptions not checked.", 0,
		},
		{scanned([]findings.Finding{injection}, "vulnerabilities"), "Problems found. 1 proven finding. Dependencies not checked.", 39},
	} {
		s := tt.report.Scored(findings.Origin{})
		if s.Verdict.String() != tt.want+" As of 2026-12-28." || s.Score.Total != tt.score {
			t.Errorf("got %q with %d, want %q with %d", s.Verdict, s.Score.Total, tt.want, tt.score)
		}
	}

	if got := scanned(nil, "secrets", "text", "vulnerabilities").Verdict(); got != core.Unscanned() {
		t.Errorf("without a completed part: %+v", got)
	}
}

func TestScoreAndExitCodeFollowTheVerdict(t *testing.T) {
	random := rand.New(rand.NewPCG(65, 1))
	checks := []string{"malicious-code", "flow", "vulnerabilities", "behavior", "text"}
	ranges := map[core.VerdictLevel][2]int{
		core.VerdictHarmful: {0, 0}, core.VerdictProblems: {0, 59}, core.VerdictReview: {60, 89}, core.VerdictPartial: {80, 100}, core.VerdictClean: {80, 100},
	}

	for range 3000 {
		var found []findings.Finding

		for i := range random.IntN(7) {
			list := []findings.List{findings.Proven, findings.ToReview, findings.ToReview}[random.IntN(3)]

			f := flaw(checks[random.IntN(len(checks))]+"/"+string(rune('a'+i)), list, core.Risks[random.IntN(1+random.IntN(len(core.Risks)))])
			found = append(found, f)
		}

		r := scanned(found, []string{"", "behavior", "flow"}[random.IntN(3)])
		s := r.Scored(findings.Origin{Signed: random.IntN(2) == 0})

		within := ranges[s.Verdict.Level]
		if s.Score.Total < within[0] || s.Score.Total > within[1] || (r.Fails("") != "") != s.Verdict.Level.Bad() {
			t.Fatalf("%s with %d, fails %q: %+v", s.Verdict, s.Score.Total, r.Fails(""), found)
		}

		if s.Verdict.Level.Bad() && len(r.On(findings.Proven)) == 0 {
			t.Fatalf("%s without proof: %+v", s.Verdict, found)
		}
	}
}

func TestLevelLetsFindingsToReviewFail(t *testing.T) {
	r := scanned([]findings.Finding{flaw("flow/ssrf", findings.ToReview, core.High)})
	if r.Fails("") != "" || r.Fails(core.High) == "" || r.Fails(core.Critical) != "" {
		t.Errorf("default %q, high %q, critical %q", r.Fails(""), r.Fails(core.High), r.Fails(core.Critical))
	}
}

func TestReportBeginsWithTheVerdictAndAdvisesOnlyWhoCanAct(t *testing.T) {
	f := flaw("flow/command-injection", findings.Proven, core.High)
	f.Advice = "Use no shell."

	r := scanned([]findings.Finding{f}, "behavior")
	r.Name = "@acme/db"

	for _, publisher := range []bool{false, true} {
		var out strings.Builder
		if err := r.Scored(findings.Origin{}).Print(&out, findings.Style{Publisher: publisher}); err != nil {
			t.Fatal(err)
		}

		if text := out.String(); !strings.HasPrefix(text, "@acme/db: Problems found\n") || strings.Contains(text, f.Advice) != publisher {
			t.Errorf("for a publisher %v:\n%s", publisher, text)
		}
	}

	advice := r.TakeAdvice()
	if shown := string(core.JSON(r.Scored(findings.Origin{}))); strings.Contains(shown, "analyzers import") || len(advice.ForOperator) != 1 {
		t.Errorf("advice %q in %s", advice, shown)
	}
}

func TestExampleOfAnExceptionAcceptsItsFinding(t *testing.T) {
	now := time.Date(2026, 12, 28, 0, 0, 0, 0, time.UTC)

	for _, f := range []findings.Finding{
		{Rule: "text/concealment", Tool: "make"},
		{Rule: "secrets/token", File: "a.js"},
		{Rule: "malicious-packages/known", Advisory: "MAL-2026-1", Package: "npm:a@1.0.0", Malicious: true, File: "node_modules/a"},
	} {
		all, err := findings.ParseExceptions("file", []byte(findings.ExceptionFor(f, now).ToPaste("")), findings.ByUser, now)
		if err != nil || !all[0].Covers("@acme/db", f) {
			t.Errorf("%s: %+v, %v", f.Rule, all, err)
		}
	}
}
