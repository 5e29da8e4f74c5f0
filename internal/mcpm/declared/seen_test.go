package declared_test

import (
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
)

func TestSeenToolsAddToManifests(t *testing.T) {
	t.Parallel()

	find := []core.Capability{{Type: core.Tool, Name: "find"}}
	more := append(slices.Clone(find), core.Capability{Type: core.Tool, Name: "delete_all"})
	with := func(list []core.Capability) *manifest.Manifest {
		return &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": {Capabilities: manifest.Declare(list)}}}
	}

	for name, c := range map[string]struct {
		seen     declared.Seen
		old, new *manifest.Manifest
	}{
		"only scans saw the tool":          {declared.Seen{Old: find, New: more}, with(nil), with(nil)},
		"the manifest leaves it out":       {declared.Seen{Old: find, New: more}, with(find), with(find)},
		"a hub cannot hide what is signed": {declared.Seen{Old: find, New: find}, with(find), with(more)},
		"both have it":                     {declared.Seen{Old: find, New: more}, with(find), with(more)},
	} {
		if got := c.seen.Changes(c.old, c.new); len(got) != 1 || got.Class() != changes.Risky {
			t.Errorf("%s: got %v", name, got)
		}

		if got := c.seen.CapabilityChanges(c.old, c.new); !slices.Equal(got, []declared.Difference{{Label: "tools", Mark: "+", Text: "delete_all"}}) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
