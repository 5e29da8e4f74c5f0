package packages_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// TestScripts: a package is installed without running its scripts, unless its compiled files would be missing.
func TestScripts(t *testing.T) {
	for file, refused := range map[string]bool{"index.js": false, "binding.gyp": true, "prebuilds/linux.node": false} {
		registry := npmtest.Start(t, func(name, version string) map[string]string {
			files := map[string]string{"package.json": `{"name": "` + name + `", "version": "` + version + `", "bin": "x.js", "dependencies": {"y": "2.0.0"}}`}
			if name == "y" {
				files["package.json"] = `{"name": "y", "version": "` + version + `", "hasInstallScript": true}`
				files[file] = ""

				if file != "index.js" {
					files["binding.gyp"] = ""
				}
			}

			return files
		})

		home := store.Home{Dir: t.TempDir()}
		environ := []string{"npm_config_registry=" + registry}
		pm := &packages.Manager{Report: progress.Silent, Engines: &packages.Engines{}, Machine: store.Machine{
			Home:     func() (store.Home, error) { return home, nil },
			Settings: func() (*store.Settings, error) { return &store.Settings{}, nil },
			Getenv:   func(string) string { return "" },
			Environ:  func() []string { return environ },
		}}

		m, _, err := manifest.Parse([]byte(`{"name": "@a/x", "version": "1.0.0", "description": "x", "servers": {"x": {"command": "npx", "args": ["x@1.0.0"]}}}`))
		must(t, err)

		e := &store.Locked{Version: "1.0.0"}
		must(t, pm.Lock(t.Context(), m, e, nil))

		err = pm.Fetch(t.Context(), e)
		if !refused {
			must(t, err)
			continue
		}

		if core.KindOf(err) != core.Invalid || !strings.Contains(err.Error(), "y 2.0.0 has no compiled files for this machine, and cannot be built here") {
			t.Errorf("%s: %v", file, err)
		}
	}
}
