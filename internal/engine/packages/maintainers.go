package packages

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
)

// Maintainers returns who could publish a locked npm package, or nil if its registry does not say.
func (pm *Manager) Maintainers(ctx context.Context, doc *Document) []string {
	engine, err := pm.npmEngine(ctx, doc.Registry)
	if err != nil {
		return nil
	}

	names, _ := engine.Maintainers(ctx, doc.Name, doc.Version) // Many mirrors have no such route.

	return names
}

// About returns what the registry says about a version of an npm package. The index of PyPI has no such facts.
func (pm *Manager) About(ctx context.Context, name core.Name, version string) (about npm.About) {
	kind, identifier := name.Package()
	if kind != core.NPMPackage {
		return about
	}

	if engine, err := pm.npmEngine(ctx, ""); err == nil {
		about, _ = engine.About(ctx, identifier, version) // Many mirrors have no such route.
	}

	return about
}
