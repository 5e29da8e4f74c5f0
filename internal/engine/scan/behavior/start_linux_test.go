package behavior_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/behavior"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestStart(t *testing.T) {
	t.Parallel()

	node(t)

	for name, tt := range map[string]struct {
		code, more string
		want       core.Health
		cause      string
	}{
		"starts":                      {code: onStdio, want: core.HealthUp},
		"crashes":                     {code: `require("missing")`, want: core.HealthDown, cause: `did not find the module "missing"`},
		"needs a secret":              {`process.exit(1)`, `"permissions": {"secrets": ["TOKEN"]},`, core.HealthUnknown, "exited before"},
		"asks for a key":              {`console.error("Error: set your API key"); process.exit(1)`, `"permissions": {"secrets": ["TOKEN"]},`, core.HealthUnknown, "real settings"},
		"lacks a module and a secret": {`require("gone")`, `"permissions": {"secrets": ["TOKEN"]},`, core.HealthUnknown, `the module "gone"`},
		"needs a network":             {code: `fetch("https://api.invalid/").finally(() => process.exit(1))`, want: core.HealthUnknown, cause: "network"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			must(t, os.WriteFile(filepath.Join(dir, "answers.js"), []byte(answers), 0o644))
			must(t, os.WriteFile(filepath.Join(dir, "main.js"), []byte(tt.code), 0o644))

			m, _, err := manifest.Parse([]byte(`{"name": "@acme/test", "version": "1.0.0", "description": "A test.", ` + tt.more + `
				"servers": {"main": {"command": "node", "args": ["main.js"]}}}`))
			must(t, err)

			p, subject := checks.Job{Dir: t.TempDir()}.Preparer("1.0.0"), &prepare.Subject{Manifest: m, Bundle: dir, Source: dir}
			target := p.Target(t.Context(), subject)

			r := behavior.Check(&p, subject).Result(t.Context(), target)
			if target.Start.State != tt.want || target.Start.Failed != (tt.want != core.HealthUp) {
				t.Errorf("got %+v after %+v", target.Start, r)
			}

			if !strings.Contains(r.Reason, tt.cause) || !strings.Contains(target.Start.Reason, tt.cause) {
				t.Errorf("got the reasons %q and %q, want %q", r.Reason, target.Start.Reason, tt.cause)
			}
		})
	}
}
