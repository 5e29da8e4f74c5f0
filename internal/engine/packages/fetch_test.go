package packages_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// TestSecondProject: a lockfile has the digest of a package's files, even if another project had installed it before.
func TestSecondProject(t *testing.T) {
	home := t.TempDir()
	environ := append(os.Environ(), "npm_config_registry="+npmtest.Start(t, npmtest.Program))

	m, _, err := manifest.Parse([]byte(`{"name": "@acme/x", "version": "1.0.0", "servers": {"default": {"command": "npx", "args": ["-y", "x@1.0.0"]}}}`))
	must(t, err)

	var files []map[string]string

	for range 2 {
		pm := &packages.Manager{Report: progress.Silent, Engines: &packages.Engines{}, Machine: store.Machine{
			Settings: func() (*store.Settings, error) { return &store.Settings{}, nil },
			Home:     func() (store.Home, error) { return store.Home{Dir: filepath.Join(home, "mcpm")}, nil },
			Getenv:   func(string) string { return "" }, Environ: func() []string { return environ }, UserHome: home, Dir: t.TempDir(),
		}}

		e := &store.Locked{Version: "1.0.0"}
		must(t, pm.Lock(t.Context(), m, e, nil))
		must(t, pm.Fetch(t.Context(), e))

		files = append(files, e.Artifacts[0].Tree.Files)
	}

	if len(files[0]) != 1 || files[1][store.Platform] == "" || files[1][store.Platform] != files[0][store.Platform] {
		t.Errorf("locked %v, then %v", files[0], files[1])
	}
}
