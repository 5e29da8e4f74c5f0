package packages_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/manifest"
	"github.com/mcphub/mcphub/internal/packages"
	"github.com/mcphub/mcphub/internal/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/report"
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

		home := install.Home{Dir: t.TempDir()}
		environ := []string{"npm_config_registry=" + registry}
		pm := &packages.Manager{Report: report.Silent, Engines: &packages.Engines{}, Machine: install.Machine{
			Home:     func() (install.Home, error) { return home, nil },
			Settings: func() (*install.Settings, error) { return &install.Settings{}, nil },
			Getenv:   func(string) string { return "" },
			Environ:  func() []string { return environ },
		}}

		m, _, err := manifest.Parse([]byte(`{"name": "@a/x", "version": "1.0.0", "description": "x", "servers": {"x": {"command": "npx", "args": ["x@1.0.0"]}}}`))
		must(t, err)

		e := &install.Locked{Version: "1.0.0"}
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
