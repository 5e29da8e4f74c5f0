package checks

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/flow"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestOneFindingForEachFlaw(t *testing.T) {
	at := func(rule, tool string, line int) findings.Finding {
		f := findings.Finding{Rule: rule, Severity: core.High, Tool: tool, Line: line}
		if line > 0 {
			f.File = "a.js"
		}

		return f
	}

	for status, want := range map[findings.Status][]string{
		findings.Completed: {"behavior/ssrf high 3", "flow/ssrf high 5", "semgrep/ssrf low 9"},
		findings.NotRun:    {"behavior/ssrf high 3", "flow/ssrf high 5", "semgrep/ssrf high 3", "semgrep/ssrf high 9"},
	} {
		r := &findings.Report{Results: []findings.Result{
			{Check: "semgrep", Findings: []findings.Finding{at("semgrep/ssrf", "", 3), at("semgrep/ssrf", "", 9)}},
			{Check: "behavior", Findings: []findings.Finding{at("behavior/ssrf", "a", 0)}},
			{Check: "flow", Status: status, Findings: []findings.Finding{at("flow/ssrf", "a", 3), at("flow/ssrf", "b", 5)}},
		}}
		reconcile(r, &findings.Target{Traced: []findings.Span{{File: "a.js", First: 2, Last: 5}}})

		var got []string
		for _, f := range r.Findings() {
			got = append(got, fmt.Sprint(f.Rule, " ", f.Severity, " ", f.Line))
		}

		if !slices.Equal(got, want) {
			t.Errorf("%s: %q", status, got)
		}
	}
}

func TestSecondWayToAnOpenPower(t *testing.T) {
	r := &findings.Report{Results: []findings.Result{
		{Check: "behavior", Findings: []findings.Finding{{Rule: "behavior/opens-any-path", Severity: core.Low, Capability: true, Tool: "a"}}},
		{Check: "flow", Findings: []findings.Finding{
			{Rule: "flow/path-traversal", Severity: core.High, Tool: "a"},
			{Rule: "flow/sql-injection", Severity: core.High, Tool: "a"},
			{Rule: "flow/path-traversal", Severity: core.High, Tool: "b"},
			{Rule: "flow/path-traversal", Severity: core.High, Tool: "a", Message: flow.AlsoOthers + "2 other tools."},
		}},
	}}
	reconcile(r, &findings.Target{})

	low := slices.DeleteFunc(r.Results[1].Findings, func(f findings.Finding) bool { return f.Severity != core.Low })
	if len(low) != 1 || low[0].Tool != "a" || low[0].Rule != "flow/path-traversal" || strings.Contains(low[0].Message, flow.AlsoOthers) {
		t.Errorf("got %+v", low)
	}
}

func TestInjectionNextToAnUnknownDriver(t *testing.T) {
	for about, want := range map[string]core.Risk{"The SQL query to run": core.Medium, "Words to find": core.High} {
		schema := core.JSON(map[string]any{"properties": map[string]any{"query": map[string]string{"description": about}}})
		r := &findings.Report{Results: []findings.Result{{Check: "flow", Findings: []findings.Finding{{Rule: "flow/sql-injection", Severity: core.High, Tool: "b"}}}}}
		reconcile(r, &findings.Target{Capabilities: []core.Capability{{Name: "a", Schema: schema}}})

		if got := r.Results[0].Findings[0].Severity; got != want {
			t.Errorf("%s: got %s", about, got)
		}
	}
}

func TestInjectionNextToAnySQL(t *testing.T) {
	for _, tt := range []struct {
		description, input string
		want               core.Risk
	}{{"Runs SQL.", "sql", core.Low}, {"Runs a read-only query.", "sql", core.Medium}, {"Counts rows.", "where", core.Medium}} {
		r := &findings.Report{Results: []findings.Result{{Check: "flow", Findings: []findings.Finding{
			{Rule: "flow/sql-injection", Severity: core.High, Tool: "b"}, purpose.Finding("flow", purpose.SQL, "a", tt.input),
		}}}}
		reconcile(r, &findings.Target{Capabilities: []core.Capability{{Name: "a", Description: tt.description}}})

		if got := r.Results[0].Findings[0]; got.Tool != "b" || got.Severity != tt.want {
			t.Errorf("%+v: got %+v", tt, got)
		}
	}
}

func TestCopiesOfALine(t *testing.T) {
	at := func(file, excerpt string, malicious bool) findings.Finding {
		return findings.Finding{Rule: "a/b", Message: "Seen.", File: "node_modules/" + file, Excerpt: excerpt, Malicious: malicious}
	}

	got := withoutCopies([]findings.Finding{
		at("x/dist/a.js", `run("a")`, false), at("x/src/a.ts", "run('a');", false), at("x/src/b.ts", "run('b')", false), at("y/a.js", `run("a")`, false),
		at("x/c.js", "steal()", true), at("x/d.js", "steal()", true),
	})

	builds := []findings.Finding{{Rule: "malicious-code/a", File: "a.cjs", Excerpt: "fs.a()"}, {Rule: "malicious-code/a", File: "a.mjs", Excerpt: "a()"}}
	if left := withoutCopies(builds); len(left) != 1 {
		t.Errorf("got %+v", left)
	}

	keys := []findings.Finding{{Rule: "secrets/token", File: "a.js", Excerpt: "ghp_…"}, {Rule: "secrets/token", File: "b.js", Excerpt: "ghp_…"}}
	if left := withoutCopies(keys); len(left) != 2 {
		t.Errorf("got %+v", left)
	}

	if len(got) != 5 || got[0].Message != "Seen. The same is in node_modules/x/src/a.ts." {
		t.Errorf("got %+v", got)
	}
}
