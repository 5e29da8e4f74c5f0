package packages_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
)

// TestRecent: an exact version is resolved only once an hour for all projects. Tags, other settings, and missing files
// are always resolved again.
func TestRecent(t *testing.T) {
	var asked atomic.Int32

	tools := npmTools(t, func(name, version string) map[string]string {
		if version == npmtest.Versions[0] {
			asked.Add(1)
		}

		return npmtest.Program(name, version)
	})
	tools.Recent = filepath.Join(t.TempDir(), "resolved")
	exact := packages.Package{Type: "npm", Name: "x", Version: "1.0.0"}

	step := func(what string, tools packages.Tools, p packages.Package, asks bool) {
		t.Helper()

		before := asked.Load()
		d, err := tools.Resolve(t.Context(), p)
		must(t, err)

		if (asked.Load() > before) != asks || d.Version != "1.0.0" {
			t.Errorf("%s: the registry was asked %d times; %s", what, asked.Load()-before, d.Version)
		}
	}
	step("the first time", tools, exact, true)
	step("again", tools, exact, false)

	other := tools
	other.Environ = append(other.Environ, "npm_config_registry=https://npm.acme.example/")
	step("with other settings", other, exact, true)
	step("a tag", tools, packages.Package{Type: "npm", Name: "x", Version: "latest"}, true)
	step("the tag again", tools, packages.Package{Type: "npm", Name: "x", Version: "latest"}, true)

	kept, err := filepath.Glob(filepath.Join(tools.Recent, "*.json"))
	must(t, err)

	for _, file := range kept {
		must(t, os.WriteFile(file, []byte(`{"type":"npm","name":"y","version":"1.0.0","packages":{}}`), 0o600))
	}

	step("what is kept is damaged", tools, exact, true)

	for _, file := range kept {
		old := time.Now().Add(-2 * time.Hour)
		must(t, os.Chtimes(file, old, old))
	}

	step("what is kept is old", tools, exact, true)
}
