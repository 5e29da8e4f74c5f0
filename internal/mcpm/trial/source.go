package trial

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// ProposeForSource adds the permissions that the files of a server's project seem to need to its manifest.
func ProposeForSource(m *manifest.Manifest, dir string, files []bundle.File) {
	var own []source

	code := slices.DeleteFunc(slices.Clone(files), func(f bundle.File) bool {
		isCode := slices.Contains([]string{".js", ".mjs", ".cjs", ".py", ".go"}, filepath.Ext(f.Path))
		forTests := isTest(filepath.Base(f.Path)) || strings.HasSuffix(f.Path, "_test.go")
		vendored := strings.Contains(f.Path, "node_modules/") || strings.HasPrefix(f.Path, "vendor/")

		return !isCode || forTests || vendored
	})

	for _, f := range code[:min(len(code), maxRead)] { //nolint:gocritic // The author checks the proposal.
		if text, err := store.ReadFile(filepath.Join(dir, f.Path), maxSource); err == nil {
			its, _ := sourcesOf(f.Path, string(text))
			own = append(own, its...)
		}
	}

	ev := &evidence{uses: usesOf(m.Name, own, hostSettings(m.Permissions)), at: Place{Dir: dir, Workspace: dir}}
	ev.workDir = false // Build scripts among the sources ask for it, too.
	ev.addBrowser(m)
	ev.browser = false // The author knows which sites it visits.
	ev.named = m.Permissions
	ev.addTo(m)
}

// ProposeForPackage is like ProposeForSource for a server that starts the package in e.
func (t *Trial) ProposeForPackage(m *manifest.Manifest, e *store.Locked) error {
	p := m.Servers["default"].Package

	ev, err := t.readCode(core.Name(p.RegistryType+":"+p.Identifier), m, e)
	if err != nil {
		return err
	}

	ev.addTo(m)

	return nil
}
