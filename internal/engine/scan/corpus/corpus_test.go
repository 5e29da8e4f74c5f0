package corpus_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers/analyzerstest"
	"github.com/mcphub/mcphub/internal/engine/scan/code"
	"github.com/mcphub/mcphub/internal/engine/scan/corpus"
	"github.com/mcphub/mcphub/internal/engine/scan/malware"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// tools returns the directory with semgrep, yara, and clamscan.
func tools(t *testing.T) string {
	t.Helper()

	testenv.Slow(t, "installs real packages")

	var log strings.Builder

	install := testenv.Script(t.Context(), "../../../../scripts/scan-tools.sh")
	install.Stderr = &log

	dir, err := install.Output()
	if err != nil {
		t.Log(&log)
		testenv.Missing(t, "the programs of scripts/scan-tools.sh")
	}

	return strings.TrimSpace(string(dir))
}

func checks(c code.Options, m malware.Options, names ...string) []findings.Check {
	all := slices.Concat(text.Checks(text.Options{}), code.Checks(c), malware.Checks(m))
	return slices.DeleteFunc(all, func(c findings.Check) bool { return !slices.Contains(names, c.Name) })
}

func TestCorpusSize(t *testing.T) {
	servers, err := corpus.Load("../testdata/corpus")
	must(t, err)

	servers = slices.DeleteFunc(servers, func(s corpus.Server) bool { return s.Expect == "" })
	kinds := slices.CompactFunc(slices.Clone(servers), func(a, b corpus.Server) bool { return a.Kind == b.Kind })

	if len(servers) < 120 || len(kinds) < 25 {
		t.Errorf("%d servers of %d kinds", len(servers), len(kinds))
	}
}

func TestCorpus(t *testing.T) {
	expectRules(t, checks(code.Options{}, malware.Options{}, "text", "secrets",
		"obfuscation", "install-scripts", "autorun", "malicious-code", "typosquatting", "ownership"))
}

func TestCorpusWithPrograms(t *testing.T) {
	dir := tools(t)
	expectRules(t, checks(code.Options{Semgrep: filepath.Join(dir, "semgrep")}, malware.Options{YARA: filepath.Join(dir, "yara")}, "semgrep", "yara"))
}

func TestCorpusWithLockedSemgrep(t *testing.T) {
	expectRules(t, checks(code.Options{Analyzers: semgrep(t)}, malware.Options{}, "semgrep"))
}

func semgrep(t *testing.T) *analyzers.Set {
	t.Helper()

	testenv.Slow(t, "installs real packages")

	return analyzerstest.Real(t, analyzers.Semgrep)
}

func TestMain(m *testing.M) {
	sandbox.Init()
	m.Run()
}

func expectRules(t *testing.T, checks []findings.Check) {
	t.Helper()

	servers, err := corpus.Load("../testdata/corpus")
	must(t, err)

	dir, targets := t.TempDir(), make([]*findings.Target, len(servers))

	for i, s := range servers {
		targets[i], err = s.Write(filepath.Join(dir, s.Kind, s.Name))
		must(t, err)
	}

	found, err := corpus.Scan(t.Context(), targets, checks)
	must(t, err)

	for i, s := range servers {
		ran := slices.ContainsFunc(checks, func(c findings.Check) bool { return c.Name == s.Check() })
		if ran && !slices.ContainsFunc(found[i], func(f findings.Finding) bool { return f.Rule == s.Expect }) {
			t.Errorf("%s/%s: no %s in %+v", s.Kind, s.Name, s.Expect, found[i])
		}

		for _, f := range found[i] {
			if (s.Expect == "" && f.Severity != core.Low) || f.Severity.Rank() == 0 || f.Confidence == "" || f.Message == "" {
				t.Errorf("%s/%s: %+v", s.Kind, s.Name, f)
			}
		}
	}
}
