package findings_test

import (
	"context"
	"testing"

	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestRepositoryRepeatsNoFinding(t *testing.T) {
	at := func(part, file string, line int) findings.Finding {
		return findings.Finding{Rule: "secrets/key", Part: part, File: file, Line: line}
	}

	check := findings.Check{Name: "secrets", Run: func(context.Context, *findings.Target) ([]findings.Finding, error) {
		return []findings.Finding{
			at("repository", "a.js", 1), at("bundle", "a.js", 1), at("repository", "a.js", 2),
			at("npm:db@1.0.0", "node_modules/db/b.js", 1), at("repository", "b.js", 1), at("repository", "c.js", 1),
		}, nil
	}}

	got := ""
	for _, f := range check.Result(t.Context(), &findings.Target{}).Findings {
		got += f.Where() + "; "
	}

	if want := "a.js:1; node_modules/db/b.js:1 in npm:db@1.0.0; a.js:2 in repository; c.js:1 in repository; "; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
