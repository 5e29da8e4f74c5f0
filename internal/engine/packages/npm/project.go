package npm

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// Project has the dependencies of a package.json that is in no registry.
type Project struct {
	Dependencies, Optional map[string]string
	Tested                 map[string][]string // Tested holds the versions that its author has, by name; they are used wherever they fit.

	Overrides json.RawMessage
	Ranges    map[string]string
}

// ResolveProject is like Resolve for the dependencies of a project.
func (e *Engine) ResolveProject(ctx context.Context, p Project) (map[string]json.RawMessage, error) {
	sorted := func(all map[string]string) (out dependencies) {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			out = append(out, dependency{name, all[name]})
		}

		return out
	}

	overrides, err := parseOverrides(p.Overrides, p.Ranges)
	if err != nil {
		return nil, err
	}

	return e.resolve(ctx, "", &Manifest{Dependencies: sorted(p.Dependencies), Optional: sorted(p.Optional)}, p.Tested, overrides)
}

// InstallProject is like Install for the result of ResolveProject. needs are the names of the project's dependencies.
func (e *Engine) InstallProject(ctx context.Context, needs []string, packages map[string]json.RawMessage, b *contentstore.Builder) error {
	return e.install(ctx, "", needs, packages, b)
}

// testedVersion returns the request for a tested version that fits a dependency, or else the dependency.
func testedVersion(s spec, tested map[string][]string) spec {
	for _, version := range tested[s.name] {
		if s.fits(&Manifest{Name: s.name, Version: version}) {
			return parseSpec(s.name, version)
		}
	}

	return s
}
