package web

import (
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// The functions that templates use to format values.

// scopeOf is a namespace as people write it.
func scopeOf(n core.Name) string { return strings.TrimSuffix(core.Name(n.Scope()+"/x").String(), "/x") }

func publisherPath(n core.Name) string { return "/publishers/" + url.PathEscape(scopeOf(n)) }

// namePath is the path of a server that is named in a text.
func namePath(name string) string { return ui.ServerPath(core.Name(strings.TrimPrefix(name, "@"))) }

// capID is the address of a capability on its page.
func capID(c core.Capability) string {
	return string(c.Type) + "-" + strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || r == '-' || r == '_' || r == '.' {
			return r
		}

		return '-'
	}, c.Name)
}

func yesNo(b bool) string {
	if b {
		return "Yes"
	}

	return "No"
}

func sorted(m map[string]string) [][2]string {
	var out [][2]string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		out = append(out, [2]string{k, m[k]})
	}

	return out
}

// labels lists values of a facet as people write them.
func labels(f core.Facet, values []string) string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = ui.FacetLabel(f, analysis.NormalizeValue(f, v))
	}

	return strings.Join(out, ", ")
}

func engineLabel(e string) string {
	if word := map[string]string{"mcp": "MCP", "node": "Node.js", "python": "Python"}[e]; word != "" {
		return word
	}

	return e
}

// placeLabel returns what a configuration file is used for: "macOS", "Projects on Linux".
func placeLabel(p hosts.Path) string {
	system := map[string]string{"linux": "Linux", "darwin": "macOS", "windows": "Windows"}[p.OS]

	switch {
	case p.Scope != hosts.Project:
		return system
	case system == "":
		return "Projects"
	}

	return "Projects on " + system
}

// packageWords lists types of packages: "npm, container".
func packageWords(kinds []string) string {
	out := make([]string, len(kinds))
	for i, kind := range kinds {
		out[i] = ui.PackageWord(kind)
	}

	return strings.Join(out, ", ")
}

// catalogName is the catalog that lists a server: "Docker MCP catalog".
func catalogName(srv *core.Server) string {
	if srv.Origin == "" {
		return "this hub"
	}

	return strings.TrimPrefix(core.OriginName(srv.Origin), "the ")
}

func withdrawn(versions []*core.Version) []*core.Version {
	var out []*core.Version

	for _, v := range versions {
		if v.State != core.Published {
			out = append(out, v)
		}
	}

	return out
}

// capabilityHeading names the kinds of capabilities that a version has: "Tools and prompts".
func capabilityHeading(f core.LatestFacts) string {
	var kinds []string

	for _, kind := range []struct {
		n    int
		name string
	}{{f.Tools, "tools"}, {f.Skills, "skills"}, {f.Resources, "resources"}, {f.Prompts, "prompts"}} {
		if kind.n > 0 {
			kinds = append(kinds, kind.name)
		}
	}

	if len(kinds) == 0 {
		return "Tools"
	}

	return capitalize(core.List(kinds))
}

func capitalize(s string) string {
	first, size := utf8.DecodeRuneInString(s)
	if size == 0 {
		return ""
	}

	return string(unicode.ToUpper(first)) + s[size:]
}

// These functions label unknown values explicitly, so that an unknown value never looks like a good one.

func healthText(srv *core.Server) string {
	if srv.Health.OrUnknown() == core.HealthUnknown {
		return "Not checked"
	}

	return ui.HealthLabel(srv)
}

func tokensText(n int) string {
	if n == 0 {
		return "Unknown"
	}

	return "About " + core.Rounded(n) + " tokens"
}

func installsText(n int64) string {
	if n == 0 {
		return "None reported"
	}

	return core.Thousands(n)
}
