package ui

import (
	"cmp"

	"github.com/mcphub/mcphub/internal/hosts"
	"github.com/mcphub/mcphub/internal/hub"
)

// facetLabels are the values that people write otherwise.
var facetLabels = map[hub.Facet]map[string]string{
	hub.FacetPackage:   {"pypi": "PyPI", "oci": "Container", "mcpb": "MCPB", "nuget": "NuGet", "bundle": "Bundle", "remote": "Remote"},
	hub.FacetTransport: {"streamable-http": "Streamable HTTP", "sse": "SSE"},
	hub.FacetOrigin:    {"here": "Published on this hub", "mirrored": "Imported"},
	hub.FacetPlatform:  {"darwin": "macOS", "linux": "Linux", "windows": "Windows"},
	hub.FacetLanguage:  {"javascript": "JavaScript", "python": "Python", "go": "Go", "rust": "Rust", "csharp": "C#"},
}

// FacetLabel is how people write a value of a facet.
func FacetLabel(f hub.Facet, value string) string {
	if f == hub.FacetSecurity {
		return value + " or more"
	}

	if f == hub.FacetHost {
		if h, ok := hosts.ByID(value); ok {
			return h.Name
		}
	}

	return cmp.Or(facetLabels[f][value], value)
}
