package findings

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func reportOf(found ...Finding) *Report {
	return &Report{Results: []Result{NewResult("test", Code, found)}}
}

func TestIDDependsOnNoLineAndNoCheck(t *testing.T) {
	for _, tt := range []struct {
		a, b Finding
		same bool
	}{
		{Finding{Rule: "flow/ssrf", Tool: "a", File: "src/a.ts", Line: 3}, Finding{Rule: "behavior/ssrf", Tool: "a", File: "dist/a.js", Line: 9}, true},
		{Finding{Rule: "flow/all-interfaces", File: "a.js"}, Finding{Rule: "behavior/all-interfaces", Tool: "a"}, true},
		{Finding{Rule: "secrets/token", File: "a.js", Line: 1}, Finding{Rule: "secrets/token", File: "a.js", Line: 2}, true},
		{Finding{Rule: "v/known", Advisory: "GHSA-1", Package: "npm:a@1.0.0"}, Finding{Rule: "v/reachable", Advisory: "GHSA-1", Package: "npm:a@1.0.1"}, true},
		{Finding{Rule: "flow/ssrf", Tool: "a"}, Finding{Rule: "flow/ssrf", Tool: "b"}, false},
		{Finding{Rule: "flow/ssrf", Tool: "a"}, Finding{Rule: "flow/path-traversal", Tool: "a"}, false},
		{Finding{Rule: "text/concealment", Tool: "a", Excerpt: "one"}, Finding{Rule: "text/concealment", Tool: "a", Excerpt: "two"}, false},
		{Finding{Rule: "behavior/undeclared-host", Tool: "a", Host: "a"}, Finding{Rule: "behavior/undeclared-host", Tool: "a", Host: "b"}, false},
	} {
		if same := tt.a.withID().ID == tt.b.withID().ID; same != tt.same {
			t.Errorf("%+v", tt)
		}
	}
}

func TestExceptionCoversAFlawInEveryCheck(t *testing.T) {
	flaw := Finding{Rule: "behavior/ssrf", Tool: "b", FirstTool: "a", File: "dist/a.js", Path: []Step{{"src/tools.ts", 1}, {"src/a.ts", 2}}}

	for e, want := range map[Exception]bool{
		{ID: "flow/ssrf", File: "src/a.ts"}:     true,
		{ID: "flow/ssrf", Tool: "a"}:            true,
		{ID: "behavior/ssrf", Tool: "b"}:        true,
		{ID: flaw.withID().ID}:                  true,
		{ID: "behavior/ssrf", Tool: "a"}:        false,
		{ID: "flow/ssrf", File: "src/tools.ts"}: false,
		{ID: "semgrep/ssrf", Tool: "b"}:         false,
		{ID: "flow/ssrf"}:                       false,
	} {
		if e.Covers("", flaw) != want {
			t.Errorf("%+v", e)
		}
	}
}

func TestStoredFindingEqualsANewOne(t *testing.T) {
	var stored Finding

	err := json.Unmarshal([]byte(`{"rule":"flow/ssrf","severity":"medium","tool":"a"}`), &stored)
	if err != nil {
		t.Fatal(err)
	}

	fresh := reportOf(Finding{Rule: "flow/ssrf", Severity: core.Medium, Tool: "a", Arguments: []string{"url"}}).Findings()[0]
	if !stored.Equal(fresh) || stored.ID != fresh.ID {
		t.Errorf("%+v, %+v", stored, fresh)
	}
}

func TestListsOfRules(t *testing.T) {
	for _, tt := range []struct {
		finding Finding
		want    List
	}{
		{Finding{Rule: "text/sensitive-files", Severity: core.High}, Proven},
		{Finding{Rule: "text/sensitive-files", Severity: core.Medium}, ToReview},
		{Finding{Rule: "text/excessive-permissions", Severity: core.High}, ToReview},
		{Finding{Rule: "yara/miner", Severity: core.Critical, Confidence: Possible}, ToReview},
		{Finding{Rule: "ownership/maintainers", Severity: core.High}, ToReview},
		{Finding{Rule: "semgrep/code-injection", Severity: core.High}, ToReview},
		{Finding{Rule: "imported/js/xss", Severity: core.Critical}, ToReview},
		{Finding{Rule: "imported/CVE-1", Severity: core.Low, Advisory: "CVE-1"}, Proven},
	} {
		if got := tt.finding.withList().List; got != tt.want {
			t.Errorf("%+v: got %s", tt.finding, got)
		}
	}
}

func TestCapabilitiesDisplaceNoFlaw(t *testing.T) {
	found := []Finding{{Rule: "z/sign", Severity: core.High, List: ToReview}, {Rule: "z/flaw", Severity: core.Low, List: Proven}}
	for i := range 3 * maxFindings {
		found = append(found, Finding{Rule: UsesHost, Severity: core.Low, Capability: true, Host: fmt.Sprint(i)})
	}

	r := NewResult("test", Behavior, found)
	if r.Omitted != 0 || len(r.Findings) != 2+maxFindings || r.Findings[0].Rule != "z/flaw" || r.Findings[1].Rule != "z/sign" {
		t.Errorf("%d omitted of %+v", r.Omitted, r.Findings[:2])
	}
}

func TestRepeatsToReviewAreGrouped(t *testing.T) {
	in := func(tool string) Finding { return Finding{Rule: "flow/ssrf", Severity: core.Low, Tool: tool} }

	r := reportOf(in("a"), in("b"), in("c"))
	r.Accept([]Exception{{ID: "flow/ssrf", Tool: "a", Until: "2999-01-01"}}, time.Now())

	got := r.On(ToReview)
	if len(got) != 2 || got[0].Exception == nil || got[1].Tool != "b" || len(got[1].Details()) != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestLowFindingsOfAPortAreGrouped(t *testing.T) {
	for severity, want := range map[core.Risk]int{core.Low: 1, core.Medium: 2} {
		r := reportOf(Finding{Rule: "flow/any-origin", Severity: severity}, Finding{Rule: "flow/unauthenticated-http", Severity: severity})

		if got := r.On(ToReview); len(got) != want {
			t.Errorf("%s: got %+v", severity, got)
		}
	}
}

func TestDetailsAndSARIF(t *testing.T) {
	r := reportOf(Finding{
		Rule:      "behavior/ssrf",
		Message:   `The input "a" does.`,
		Arguments: []string{"a", "b\x1b"},
		Path:      []Step{{"a.js", 1}, {"b.js", 2}, {"b.js", 3}},
		Evidence:  []string{"behavior/ssrf", "flow/ssrf"},
	})
	f := r.Findings()[0]

	const want = "[[inputs a, b<U+001B>] [path a.js:1 > b.js:2 > line 3] [checks behavior/ssrf, flow/ssrf]]"
	if got := fmt.Sprint(f.Details()); got != want {
		t.Errorf("got %s", got)
	}

	sarif := strings.Join(strings.Fields(string(r.SARIF())), "")
	if !strings.Contains(sarif, `"partialFingerprints":{"mcphubFinding/v1":"`+f.ID) || !strings.Contains(sarif, "threadFlows") {
		t.Error(sarif)
	}
}
