package recalls

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/dependencies"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// packedEcosystems are those whose packages run from a bundle.
var packedEcosystems = []string{osv.NPM, osv.PyPI, osv.Go}

// PackedIn returns the packages among the files of a server's bundle, which the lockfile does not list. It fails with NotFound if the
// bundle is not on this machine.
func PackedIn(h store.Home, e *store.Locked) ([]Package, error) {
	bundle := e.Bundle()
	if bundle == nil {
		return nil, nil
	}

	listing, err := h.BundleListing(*bundle)
	if err != nil {
		return nil, err
	}

	// The list is kept, because each start of the server needs it.
	var packed []Package

	text, err := store.ReadFile(listing, store.MaxLock)
	if err == nil && input.Unmarshal(text, &packed) == nil {
		return packed, nil
	}

	packed, err = listPacked(h, *bundle)
	if err != nil {
		return nil, err
	}

	_ = store.WriteCache(listing, core.JSON(packed)) // In a store that is read-only, the bundle is read each time.

	return packed, nil
}

func listPacked(h store.Home, bundle store.Artifact) ([]Package, error) {
	dir, added, err := h.OpenBundle(bundle)
	if err != nil {
		return nil, err
	}

	found, err := dependencies.Inventory(findings.Part{Name: "the bundle", Dir: dir})
	if err != nil {
		return nil, err
	}

	// What was added on this machine is no part of the version.
	foreign := map[string]bool{}

	for _, name := range added {
		name = filepath.ToSlash(name)
		foreign[name] = true

		if slices.Contains([]string{"package.json", "METADATA", "PKG-INFO"}, path.Base(name)) {
			foreign[path.Dir(name)] = true
		}
	}

	packed := []Package{}

	for _, p := range found {
		if slices.Contains(packedEcosystems, p.Ecosystem) && !foreign[p.Path] {
			packed = append(packed, Package{Ecosystem: p.Ecosystem, Name: p.Name, Version: p.Version, PackedAt: p.Path})
		}
	}

	return packed, nil
}

// packedPath returns the npm packages that a packed one is nested in, and its own name.
func packedPath(p *Package) (names []string) {
	dirs := strings.Split("/"+p.PackedAt, "/"+nodeModules)
	if p.Ecosystem == osv.NPM && len(dirs) > 2 {
		names = dirs[1 : len(dirs)-1]
	}

	return append(names, p.Name)
}
