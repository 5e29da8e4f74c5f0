package text_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func starter(t testing.TB) (all []*findings.Target) {
	entries, err := catalogs.Starter()
	if err != nil {
		t.Fatal(err)
	}

	for _, e := range entries {
		m, _, err := manifest.Parse(e.Version.Manifest)
		if err != nil {
			t.Fatal(err)
		}

		all = append(all, &findings.Target{Name: core.Name(m.Name), Manifest: m, Capabilities: manifest.CapabilitiesOf(m)})
	}

	return all
}

func TestStarterCatalog(t *testing.T) {
	for _, target := range starter(t) {
		r := text.Checks(text.Options{})[0].Result(t.Context(), target)
		if r.Status == findings.Failed || r.Status == findings.NotRun ||
			slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return f.Severity.Rank() >= core.High.Rank() }) {
			t.Errorf("%s: %+v", target.Name, r)
		}
	}
}

func BenchmarkStarterServer(b *testing.B) {
	all, check := starter(b), text.Checks(text.Options{})[0]

	for i := 0; b.Loop(); i++ {
		check.Result(b.Context(), all[i%len(all)])
	}
}

func TestTooMuchText(t *testing.T) {
	words := strings.Repeat("when not user tell show send http://a_b read .ssh your all tokens other chat ignore ", 12000)

	if r := text.Checks(text.Options{})[0].Result(t.Context(), &findings.Target{Instructions: words}); r.Status != findings.NotRun {
		t.Errorf("%+v", r)
	}
}

// TestDuplicateNames: a tool that changes between two answers is not a duplicate.
func TestDuplicateNames(t *testing.T) {
	one, other := core.Capability{Type: core.Tool, Name: "note", Description: "One."}, core.Capability{Type: core.Tool, Name: "note", Description: "Other."}

	for want, answers := range [][][]core.Capability{{{one}, {other}}, {{one, other}}} {
		target := &findings.Target{}
		for _, answer := range answers {
			target.AddListed("", answer)
		}

		if r := text.Checks(text.Options{})[0].Result(t.Context(), target); len(r.Findings) != want {
			t.Errorf("%d answers: %+v", len(answers), r)
		}
	}
}
