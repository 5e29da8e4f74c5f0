package ui

import (
	"cmp"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
)

// facetLabels are the values that people write otherwise.
var facetLabels = map[core.Facet]map[string]string{
	core.FacetPackage:   {"pypi": "PyPI", "oci": "Container", "mcpb": "MCPB", "nuget": "NuGet", "bundle": "Bundle", "remote": "Remote"},
	core.FacetTransport: {"streamable-http": "Streamable HTTP", "sse": "SSE"},
	core.FacetOrigin:    {"here": "Published on this hub", "mirrored": "Imported"},
	core.FacetPlatform:  {"darwin": "macOS", "linux": "Linux", "windows": "Windows"},
	core.FacetLanguage:  {"javascript": "JavaScript", "python": "Python", "go": "Go", "rust": "Rust", "csharp": "C#"},
}

// FacetLabel is how people write a value of a facet.
func FacetLabel(f core.Facet, value string) string {
	if f == core.FacetSecurity {
		return value + " or more"
	}

	if f == core.FacetHealth {
		return core.Health(value).Label()
	}

	if c, ok := core.CategoryOf(value); ok && f == core.FacetUse {
		return c.Label
	}

	if f == core.FacetHost {
		if h, ok := hosts.ByID(value); ok {
			return h.Name
		}
	}

	return cmp.Or(facetLabels[f][value], value)
}

// HealthLabel returns the health of a server in words.
func HealthLabel(srv *core.Server) string {
	return StateLabel(srv.Health, !slices.Contains(srv.Latest.PackageTypes, core.RemotePackage))
}

// StateLabel returns a state in words. A local server is not up anywhere: it starts.
func StateLabel(h core.Health, local bool) string {
	switch {
	case local && h == core.HealthUp:
		return "Starts"
	case local && h == core.HealthDown:
		return "Does not start"
	}

	return h.Label()
}
