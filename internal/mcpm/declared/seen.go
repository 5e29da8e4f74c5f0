package declared

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Seen has the tools that a hub saw two versions offer. No signature covers them, so they only add to the differences between the
// manifests. The zero value adds nothing.
type Seen struct{ Old, New []core.Capability }

// Known reports whether the tools of both versions are known.
func (s Seen) Known() bool { return len(s.Old) > 0 && len(s.New) > 0 }

// Changes classifies the differences between two versions.
func (s Seen) Changes(old, new *manifest.Manifest) changes.List {
	list := changes.Versions(old, new)
	if !s.Known() {
		return list
	}

	return list.With(changes.Capabilities(s.Old, s.New))
}

// CapabilityChanges is like the function of that name.
func (s Seen) CapabilityChanges(old, new *manifest.Manifest) []Difference {
	if !s.Known() {
		return CapabilityChanges(old, new)
	}

	lines := CapabilityChanges(offering(s.Old), offering(s.New))
	if !changes.ListsTools(old, new) {
		return lines
	}

	for _, d := range CapabilityChanges(old, new) {
		if !slices.Contains(lines, d) {
			lines = append(lines, d)
		}
	}

	return lines
}

func offering(list []core.Capability) *manifest.Manifest {
	return &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": {Capabilities: manifest.Declare(list)}}}
}
