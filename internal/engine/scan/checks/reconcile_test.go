package checks

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
)

func flaw(rule, tool, argument string, line int) findings.Finding {
	f := findings.Finding{Rule: rule, Severity: core.High, Tool: tool, Line: line, Arguments: strings.Fields(argument)}
	if line > 0 {
		f.File = "a.js"
	}

	return f
}

func power(check string, kind purpose.Kind, tool, argument string) findings.Finding {
	return purpose.Finding(check, kind, core.Capability{Name: tool}, argument)
}

func TestReconcile(t *testing.T) {
	for name, tt := range map[string]struct {
		found []findings.Finding
		want  []string
	}{
		"one finding with each check as evidence": {
			[]findings.Finding{flaw("semgrep/ssrf", "", "", 3), flaw("behavior/ssrf", "a", "x", 0), flaw("flow/ssrf", "a", "y", 3), flaw("flow/ssrf", "b", "x", 5)},
			[]string{"proven high a [x y] 3 [behavior/ssrf flow/ssrf semgrep/ssrf]", "review high b [x] 5 [flow/ssrf]"},
		},
		"Semgrep adds what flow has not judged": {
			[]findings.Finding{flaw("semgrep/ssrf", "", "", 4), flaw("semgrep/ssrf", "", "", 9)},
			[]string{"review high  [] 9 [semgrep/ssrf]"},
		},
		"a tool for commands excuses no other tool": {
			[]findings.Finding{flaw("flow/command-injection", "a", "name", 3), power("behavior", purpose.Command, "b", "command")},
			[]string{"proven high a [name] 3 [flow/command-injection]", "capability low b [command] 0 [behavior/runs-commands]"},
		},
		"SQL injection next to a tool for any SQL": {
			[]findings.Finding{flaw("flow/sql-injection", "a", "table", 3), power("behavior", purpose.SQL, "b", "sql")},
			[]string{"proven high a [table] 3 [flow/sql-injection]", "capability low b [sql] 0 [behavior/runs-sql]"},
		},
		"a second way to the tool's own power": {
			[]findings.Finding{flaw("flow/command-injection", "a", "cwd", 3), power("behavior", purpose.Command, "a", "command")},
			[]string{"review high a [cwd] 3 [flow/command-injection]", "capability low a [command] 0 [behavior/runs-commands]"},
		},
		"a check that a call got around is no capability": {
			[]findings.Finding{flaw("behavior/ssrf", "a", "url", 3), power("flow", purpose.Fetch, "a", "url")},
			[]string{"proven high a [url] 3 [behavior/ssrf]"},
		},
	} {
		r := &findings.Report{}

		for _, check := range []string{"semgrep", "behavior", "flow"} {
			own := slices.DeleteFunc(slices.Clone(tt.found), func(f findings.Finding) bool { return !strings.HasPrefix(f.Rule, check) })
			r.Results = append(r.Results, findings.NewResult(check, findings.Code, own))
		}

		reconcile(r, &findings.Target{Traced: []findings.Span{{File: "a.js", First: 2, Last: 5}}})

		var got []string
		for _, f := range r.Findings() {
			got = append(got, fmt.Sprintf("%s %s %s %v %d %v", f.List, f.Severity, f.Tool, f.Arguments, f.Line, f.Evidence))
		}

		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestSemgrepDoesNotRepeatAFlaw(t *testing.T) {
	at := func(file string) findings.Finding {
		return findings.Finding{Rule: "semgrep/command-injection", File: file, Line: 9, Excerpt: "run(command)"}
	}

	proven := flaw("behavior/command-injection", "a", "x", 3)
	proven.Path = []findings.Step{{File: "dist/a.js", Line: 9}, {File: "a.js", Line: 3}}

	semgrep := &findings.Result{Findings: []findings.Finding{at("src/a.ts"), at("dist/a.js"), at("dist/b.js")}}
	mergeSemgrep(semgrep, true, nil, &findings.Result{Findings: []findings.Finding{proven}})

	if len(semgrep.Findings) != 1 || semgrep.Findings[0].File != "dist/b.js" {
		t.Errorf("got %+v", semgrep.Findings)
	}
}

func TestToolsThatShareACall(t *testing.T) {
	for list, want := range map[findings.List]string{findings.ToReview: "1 [tool b (y)]", findings.Proven: "2 []"} {
		first := flaw("flow/ssrf", "a", "x", 3)
		first.List = list

		second := flaw("flow/ssrf", "b", "y", 3)
		second.List = list
		second.FirstTool = "a"

		kept := foldSharedCalls([]findings.Finding{first, second})
		if got := fmt.Sprint(len(kept), " ", kept[0].Also); got != want {
			t.Errorf("%s: got %s", list, got)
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
