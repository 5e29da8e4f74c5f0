package api

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

// Filters are the filters of lists and searches. Several values of a filter are alternatives, separated by commas or in
// repeated parameters.
type Filters struct {
	Package    []string `query:"package,explode" doc:"Package type: npm, pypi, oci, mcpb, nuget, cargo, bundle, remote. Separate alternatives with commas, as in every filter." example:"npm"`
	Transport  []string `query:"transport,explode" doc:"stdio, streamable-http or sse." example:"stdio"`
	Runtime    []string `query:"runtime,explode" doc:"docker, node, python, go, binary or remote." example:"node"`
	License    []string `query:"license,explode" doc:"SPDX expression." example:"MIT"`
	Category   []string `query:"category,explode" doc:"Category set by the publisher." example:"databases"`
	Use        []string `query:"use,explode" doc:"Category of this hub, as in the address of its page." example:"data"`
	Publisher  []string `query:"publisher,explode" doc:"Namespace, with or without @." example:"acme"`
	Scope      []string `query:"scope,explode" doc:"The same as publisher." example:"acme"`
	Origin     []string `query:"origin,explode" doc:"here or mirrored." example:"here"`
	Mirrored   string   `query:"mirrored" doc:"true: only imported servers. false: only servers published on this hub." enum:"true,false"`
	Host       []string `query:"host,explode" doc:"AI application, such as cursor or vscode." example:"cursor"`
	Identifier []string `query:"identifier,explode" doc:"Package that the server runs, or its address, after its type." example:"npm:@acme/postgres"`
	Language   []string `query:"lang,explode" doc:"Programming language." example:"python"`
	Tool       []string `query:"tool,explode" doc:"Exact tool name." example:"query"`
	Resource   []string `query:"resource,explode" doc:"Exact name of a resource or a skill." example:"schema"`
	Prompt     []string `query:"prompt,explode" doc:"Exact prompt name." example:"explain"`
	Permission []string `query:"permission,explode" doc:"Permission: network, files, environment, secrets or subprocess." example:"network"`
	Platform   []string `query:"platform,explode" doc:"Operating system: linux, darwin (or macos) or windows." example:"linux"`
	Security   []string `query:"security,explode" doc:"Lowest security score: 10, 20, and so on up to 100. Leaves out servers that were not scanned." example:"80"`
	Health     []string `query:"health,explode" doc:"up, sign-in, not-mcp, down or unknown." example:"up"`
	Protocol   []string `query:"protocol,explode" doc:"MCP protocol version." example:"2025-11-25"`
}

// origins maps each value of the mirrored parameter to a value of the origin facet.
var origins = map[string]string{"true": "mirrored", "false": "here"}

// labels returns the filters in their stored form.
func (in *Filters) labels() core.Labels {
	given := core.Labels{core.FacetPackage: in.Package, core.FacetTransport: in.Transport, core.FacetRuntime: in.Runtime, core.FacetLicense: in.License,
		core.FacetCategory: in.Category, core.FacetPublisher: slices.Concat(in.Publisher, in.Scope), core.FacetOrigin: in.Origin, core.FacetHost: in.Host,
		core.FacetLanguage: in.Language, core.FacetTool: in.Tool, core.FacetResource: in.Resource, core.FacetPrompt: in.Prompt,
		core.FacetPermission: in.Permission, core.FacetProtocol: in.Protocol, core.FacetPlatform: in.Platform, core.FacetIdentifier: in.Identifier,
		core.FacetSecurity: in.Security, core.FacetHealth: in.Health, core.FacetUse: in.Use}
	out := core.Labels{}

	for facet, values := range given {
		for _, v := range values {
			analysis.AddFilter(out, facet, v)
		}
	}

	if in.Mirrored != "" {
		out[core.FacetOrigin] = []string{origins[in.Mirrored]}
	}

	return out
}

// publisherAsTyped returns a publisher with the capitalization that the request used.
func (in *Filters) publisherAsTyped(publisher string) string {
	for _, v := range slices.Concat(in.Publisher, in.Scope) {
		v = stripAt(v)
		if strings.EqualFold(v, publisher) {
			return v
		}
	}

	return publisher
}
