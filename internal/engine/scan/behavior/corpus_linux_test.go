package behavior_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/behavior"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/corpus"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

func TestMain(m *testing.M) {
	sandbox.Init()
	behavior.BePatient()
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// TestCorpus starts the servers of the corpus whose misbehavior only shows when they run.
func TestCorpus(t *testing.T) {
	t.Parallel()

	testenv.Slow(t, "starts many sandboxes")

	for _, program := range []string{"node", "python3"} {
		if _, err := exec.LookPath(program); err != nil {
			testenv.Missing(t, program)
		}
	}

	servers, err := corpus.Load("../testdata/corpus")
	must(t, err)

	for _, s := range slices.DeleteFunc(servers, func(s corpus.Server) bool { return s.Check() != "behavior" }) {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()

			dir := t.TempDir()
			target, err := s.Write(dir)
			must(t, err)

			p := checks.Job{Dir: t.TempDir()}.Preparer("1.0.0")
			subject := &prepare.Subject{Manifest: target.Manifest, Bundle: target.Parts[0].Dir, Source: dir}
			r := behavior.Check(&p, subject).Result(t.Context(), p.Target(t.Context(), subject))

			if !slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return f.Rule == s.Expect }) {
				t.Errorf("no %s in %+v", s.Expect, r)
			}

			for _, f := range r.Findings {
				if strings.Contains(f.Message+f.File, p.Temp) {
					t.Errorf("a finding has a path of this machine: %+v", f)
				}
			}
		})
	}
}
