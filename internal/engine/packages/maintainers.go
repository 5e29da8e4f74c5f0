package packages

import "context"

// Maintainers returns who could publish a locked npm package, or nil if its registry does not say.
func (pm *Manager) Maintainers(ctx context.Context, doc *Document) []string {
	engine, err := pm.npmEngine(ctx, doc.Registry)
	if err != nil {
		return nil
	}

	names, _ := engine.Maintainers(ctx, doc.Name, doc.Version) // Many mirrors have no such route.

	return names
}
