package behavior_test

import (
	"os"
	"path/filepath"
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
	}{
		"starts":          {code: onStdio, want: core.HealthUp},
		"crashes":         {code: `require("missing")`, want: core.HealthDown},
		"needs a secret":  {`process.exit(1)`, `"permissions": {"secrets": ["TOKEN"]},`, core.HealthUnknown},
		"needs a network": {code: `fetch("https://api.invalid/").finally(() => process.exit(1))`, want: core.HealthUnknown},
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

			if r := behavior.Check(&p, subject).Result(t.Context(), target); target.Start.State != tt.want {
				t.Errorf("got %+v after %+v", target.Start, r)
			}
		})
	}
}
