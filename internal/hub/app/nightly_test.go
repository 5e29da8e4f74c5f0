package app_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/hubtest"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
)

// newRules is a release or an installation after which the check yara could find more.
func (g *guarded) newRules() {
	dir := g.t.TempDir()
	must(g.t, os.WriteFile(filepath.Join(dir, "yara"), []byte("#!/bin/sh\n# "+dir), 0o755))

	g.t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	g.Config.Security.YARARules = dir
}

// counting returns a function that tells the number of scans since its last call. Each scan says that it downloaded 100 bytes.
func (g *guarded) counting() func() int {
	n := 0
	g.Scans.Finished = func(_ *findings.Report, full bool, _ time.Duration) {
		if full {
			n++
		}
	}
	g.Scans.Command[3] = strings.Replace(g.Scans.Command[3], "{", `{"downloads":100,`, 1)

	return func() int {
		defer func() { n = 0 }()
		return n
	}
}

func TestNightsScanWhatHasChangedWithinTheBudget(t *testing.T) {
	g := newGuarded(t)
	for i := range 9 {
		g.publish(registry.Publish{Manifest: fmt.Appendf(nil, `{"name": "@acme/db%d", "version": "1.0.0", "description": "Runs queries.",
			"servers": {"default": {"command": "npx", "args": ["-y", "db@1.0.0"]}}}`, i)})
	}

	g.settle()

	scanned := g.counting()

	for range 7 {
		g.night()
	}

	if n := scanned(); n != 10 {
		t.Errorf("%d scans of 10 servers in a week without changes", n)
	}

	g.newRules()
	g.Scans.Budget = scans.Cost{Downloads: 400}

	battery := true
	g.Scans.OnBattery = func() bool { return battery }

	for i, want := range []int{0, 4, 4, 2} {
		g.ahead += 24 * time.Hour
		must(t, g.Jobs.RunTask(t.Context(), "nightly-scans"))
		g.settle()

		if n := scanned(); n != want {
			t.Errorf("%d scans in night %d, want %d", n, i, want)
		}

		battery = false
	}
}

func TestNewRulesSpareServersWithoutFiles(t *testing.T) {
	g := newGuarded(t)
	g.reports(func(r *findings.Result) { r.Status = findings.NotApplicable })
	g.upload("1.0.0")

	for range 7 {
		g.night()
	}

	scanned := g.counting()

	for range 7 {
		g.newRules()
		g.night()
	}

	if n := scanned(); n != 2 {
		t.Errorf("%d scans, want one turn for each of 2 servers", n)
	}
}

func TestNewHubShowsTheScansOfTheStarterCatalog(t *testing.T) {
	t.Parallel()

	h := hubtest.New(t, "--starter")

	v, err := h.Registry.Version(t.Context(), "io.github.modelcontextprotocol/server-everything", "latest")
	must(t, err)

	st, err := h.Scans.Status(t.Context(), v)
	must(t, err)

	if !st.Full || st.Report.ScannedAt.IsZero() || len(st.Report.Findings()) == 0 || st.Score.Scanned {
		t.Errorf("without advisories: %+v", st)
	}

	database := osvtest.File(t, app.Now(), osvtest.Entry("MAL-2026-1", osv.NPM, "evil", "", app.Now()))
	h.Scans.Options = func(context.Context) (checks.Options, bool, error) {
		return checks.Options{Database: database}, false, nil
	}

	if st, err = h.Scans.Status(t.Context(), v); err != nil || !st.Score.Scanned {
		t.Errorf("with advisories: %+v, %v", st, err)
	}
}
