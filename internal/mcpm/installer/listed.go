package installer

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// withListedTools adds the names of the tools that an installed server has listed to a manifest without tools, so that an update can
// show which are new or gone. A package has such a manifest if it did not start before the user's consent. m may be nil.
func withListedTools(m *manifest.Manifest, names []string) *manifest.Manifest {
	if m == nil || len(m.Servers) != 1 || len(names) == 0 || len(manifest.CapabilitiesOf(m)) > 0 {
		return m
	}

	var tools []core.Capability
	for _, name := range names {
		tools = append(tools, core.Capability{Type: core.Tool, Name: name})
	}

	known := *m
	known.Servers = map[string]manifest.ServerSpec{}

	for key, spec := range m.Servers {
		spec.Capabilities = manifest.Declare(tools)
		known.Servers[key] = spec
	}

	return &known
}
