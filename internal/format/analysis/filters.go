package analysis

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"golang.org/x/text/unicode/norm"
)

// facetAliases are other names of facets.
var facetAliases = map[string]core.Facet{"language": core.FacetLanguage, "licence": core.FacetLicense, "scope": core.FacetPublisher, "type": core.FacetPackage,
	"pkg": core.FacetPackage, "registry": core.FacetPackage, "os": core.FacetPlatform, "system": core.FacetPlatform,
	"author": core.FacetPublisher, "topic": core.FacetCategory, "skill": core.FacetResource}

// valueAliases are other spellings of facet values.
var valueAliases = map[core.Facet]map[string]string{
	core.FacetLanguage: {"js": "javascript", "ts": "javascript", "typescript": "javascript", "node": "javascript", "py": "python", "golang": "go",
		"c#": "csharp", "dotnet": "csharp"},
	core.FacetHost: {"claude": "claude-desktop", "code": "vscode", "vs-code": "vscode", "gemini": "gemini-cli", "copilot": "copilot-cli",
		"lmstudio": "lm-studio", "roo": "roo-code", "kimi": "kimi-cli"},
	core.FacetPlatform:  {"mac": "darwin", "macos": "darwin", "osx": "darwin", "win": "windows", "win32": "windows"},
	core.FacetHealth:    {"signin": "sign-in", "sign-in-required": "sign-in", "auth": "sign-in", "dead": "down"},
	core.FacetSecurity:  {"high": "90", "medium": "70"},
	core.FacetTransport: {"http": "streamable-http", "streamable": "streamable-http"},
	core.FacetPackage:   {"docker": "oci", "python": "pypi", "node": "npm"},
	core.FacetCategory: {
		"database": "databases", "db": "databases", "dev tools": "developer tools", "devtools": "developer tools",
		"development": "developer tools", "developer": "developer tools",
		"dev ops": "devops", "ai ml": "ai", "ai systems": "ai", "artificial intelligence": "ai", "e commerce": "ecommerce", "commerce": "ecommerce",
		"data analytics": "analytics", "payment": "payments", "file": "files", "file system": "files", "filesystem": "files",
		"games": "gaming", "game": "gaming",
		"docs": "documentation", "observability": "monitoring", "messages": "messaging", "web service": "web services",
		"tool": "tools", "knowledge": "knowledge base",
	},
}

// ParseFilters splits a query into its words and its filters, such as tool:query, lang:python or license:mit. The part
// before the colon is a facet; a value with spaces is in double quotes. An unknown facet is part of the words.
func ParseFilters(text string) (rest string, filter core.Labels) {
	text = norm.NFKC.String(text)
	filter = core.Labels{} // Keyboards for Japanese also write spaces and colons in full width.

	var words []string

	for _, w := range splitUnquoted(text) {
		name, value, ok := strings.Cut(w, ":")
		facet, known := FacetNamed(name)

		value = strings.Trim(value, `"`)
		if !ok || !known || value == "" {
			words = append(words, w)
			continue
		}

		AddFilter(filter, facet, value)
	}

	return strings.Join(words, " "), filter
}

// MaxFilter is how many values of one facet a filter may have. AddFilter keeps one more, so that CheckFilter can refuse it.
const MaxFilter = 50

// AddFilter adds the values that a user wrote for a facet, separated by commas.
func AddFilter(filter core.Labels, facet core.Facet, written string) {
	for v := range strings.SplitSeq(written, ",") {
		v = NormalizeValue(facet, v)
		if v != "" && !slices.Contains(filter[facet], v) && len(filter[facet]) <= MaxFilter {
			filter[facet] = append(filter[facet], v)
		}
	}
}

// CheckFilter refuses a filter with too many values, because results without them would look complete.
func CheckFilter(filter core.Labels) error {
	for facet, values := range filter {
		if len(values) > MaxFilter {
			return core.Errorf(core.Invalid, "the filter %s has more than %d values", facet, MaxFilter).WithHint("search for them in several parts")
		}
	}

	return nil
}

// splitUnquoted splits a text at spaces outside double quotes.
func splitUnquoted(text string) []string {
	quoted := false

	return strings.FieldsFunc(text, func(r rune) bool {
		if r == '"' {
			quoted = !quoted
		}

		return !quoted && (r == ' ' || r == '\t' || r == '\n' || r == '\r')
	})
}

// FacetNamed returns the facet with a name or alias.
func FacetNamed(name string) (core.Facet, bool) {
	name = strings.ToLower(name)
	if f, ok := facetAliases[name]; ok {
		return f, true
	}

	return core.Facet(name), slices.Contains(core.Facets, core.Facet(name))
}

// FacetsNamed returns the facets of a comma-separated list, or all facets for "all". It returns an Invalid error for an
// unknown facet.
func FacetsNamed(list string) ([]core.Facet, error) {
	if list == "all" {
		return core.Facets, nil
	}

	var out []core.Facet

	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if name == "" {
			continue
		}

		f, ok := FacetNamed(name)
		if !ok {
			return nil, core.Errorf(core.Invalid, "unknown facet %q", name).WithHint("facets are %s", facetList())
		}

		out = append(out, f)
	}

	return out, nil
}

// facetList returns the names of all facets for messages.
func facetList() string {
	out := make([]string, len(core.Facets))
	for i, f := range core.Facets {
		out[i] = string(f)
	}

	return strings.Join(out, ", ")
}

// NormalizeValue returns the stored form of a facet value that a user wrote.
func NormalizeValue(facet core.Facet, v string) string {
	v = strings.TrimSpace(v)

	switch facet {
	case core.FacetLicense:
		return manifest.License(v)
	case core.FacetPublisher:
		return strings.ToLower(strings.TrimPrefix(v, "@"))
	case core.FacetCategory:
		v = strings.Join(strings.FieldsFunc(v, func(r rune) bool { return r == ' ' || r == '-' || r == '_' || r == ',' }), " ")
	case core.FacetTool, core.FacetResource, core.FacetPrompt, core.FacetProtocol:
		return v
	case core.FacetIdentifier:
		return normalizeIdentifier(v)
	}

	v = strings.ToLower(v)
	if facet == core.FacetHost { // Manifests write "Claude Desktop".
		v = strings.NewReplacer(" ", "-", "_", "-").Replace(v)
	}

	if other, ok := valueAliases[facet][v]; ok {
		return other
	}

	return v
}

// normalizeIdentifier returns the same text for all spellings of a package: PyPI ignores case and separators, and images
// have optional parts.
func normalizeIdentifier(v string) string {
	kind, name, _ := strings.Cut(strings.ToLower(v), ":")

	switch kind {
	case "pypi":
		name = strings.Join(strings.FieldsFunc(name, func(r rune) bool { return r == '-' || r == '_' || r == '.' }), "-")
	case "oci":
		name, _, _ = strings.Cut(name, "@")
		if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') {
			name = name[:i]
		}

		for _, front := range []string{"docker.io/", "index.docker.io/", "library/"} {
			name = strings.TrimPrefix(name, front)
		}
	case "remote":
		name, _, _ = strings.Cut(name, "?")
		name = strings.TrimRight(name, "/")
	}

	return kind + ":" + name
}
