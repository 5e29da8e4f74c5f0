package search

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/manifest"
	"golang.org/x/text/unicode/norm"
)

// Query is a search and the page of its results to return. Its JSON is the cursor of the next page.
type Query struct {
	Text   string         `json:"q,omitempty"` // words, with filters among them: see ParseFilters
	Filter hub.Labels     `json:"f,omitempty"` // further filters
	Sort   hub.SearchSort `json:"o,omitempty"`
	Exact  bool           `json:"e,omitempty"` // do not correct the words
	Offset int            `json:"k"`           // number of results before this page
	After  string         `json:"a"`           // server ID of the last result of the previous page; this page starts after it, even if it moved
	Limit  int            `json:"-"`           // 1 to 100
	Facets []hub.Facet    `json:"-"`

	Among       []string `json:"-"` // only servers with these IDs (at most hub.MaxSearch); nil for all
	Unexplained bool     `json:"-"` // leave out why results match
	Unmerged    bool     `json:"-"` // keep all entries for the same package
}

// facetAliases are other names of facets.
var facetAliases = map[string]hub.Facet{"language": hub.FacetLanguage, "licence": hub.FacetLicense, "scope": hub.FacetPublisher, "type": hub.FacetPackage,
	"pkg": hub.FacetPackage, "registry": hub.FacetPackage, "os": hub.FacetPlatform, "system": hub.FacetPlatform, "author": hub.FacetPublisher, "topic": hub.FacetCategory}

// valueAliases are other spellings of facet values.
var valueAliases = map[hub.Facet]map[string]string{
	hub.FacetLanguage:  {"js": "javascript", "ts": "javascript", "typescript": "javascript", "node": "javascript", "py": "python", "golang": "go", "c#": "csharp", "dotnet": "csharp"},
	hub.FacetHost:      {"claude": "claude-desktop", "code": "vscode", "vs-code": "vscode", "gemini": "gemini-cli", "copilot": "copilot-cli", "lmstudio": "lm-studio", "roo": "roo-code", "kimi": "kimi-cli"},
	hub.FacetPlatform:  {"mac": "darwin", "macos": "darwin", "osx": "darwin", "win": "windows", "win32": "windows"},
	hub.FacetSecurity:  {"high": "90", "medium": "70"},
	hub.FacetTransport: {"http": "streamable-http", "streamable": "streamable-http"},
	hub.FacetPackage:   {"docker": "oci", "python": "pypi", "node": "npm"},
	hub.FacetCategory: {
		"database": "databases", "db": "databases", "dev tools": "developer tools", "devtools": "developer tools", "development": "developer tools", "developer": "developer tools",
		"dev ops": "devops", "ai ml": "ai", "ai systems": "ai", "artificial intelligence": "ai", "e commerce": "ecommerce", "commerce": "ecommerce",
		"data analytics": "analytics", "payment": "payments", "file": "files", "file system": "files", "filesystem": "files", "games": "gaming", "game": "gaming",
		"docs": "documentation", "observability": "monitoring", "messages": "messaging", "web service": "web services", "tool": "tools", "knowledge": "knowledge base",
	},
}

// ParseFilters splits a query into its words and its filters, such as tool:query, lang:python or license:mit. The part
// before the colon is a facet; a value with spaces is in double quotes. An unknown facet is part of the words.
func ParseFilters(text string) (rest string, filter hub.Labels) {
	text, filter = norm.NFKC.String(text), hub.Labels{} // keyboards for Japanese also write spaces and colons in full width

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

// MaxFilter is how many values of one facet a filter may have. AddFilter keeps one more, so that checkFilter can refuse it.
const MaxFilter = 50

// AddFilter adds the values that a user wrote for a facet, separated by commas.
func AddFilter(filter hub.Labels, facet hub.Facet, written string) {
	for v := range strings.SplitSeq(written, ",") {
		if v = NormalizeValue(facet, v); v != "" && !slices.Contains(filter[facet], v) && len(filter[facet]) <= MaxFilter {
			filter[facet] = append(filter[facet], v)
		}
	}
}

// checkFilter refuses a filter with too many values, because results without them would look complete.
func checkFilter(filter hub.Labels) error {
	for facet, values := range filter {
		if len(values) > MaxFilter {
			return hub.Errorf(hub.Invalid, "the filter %s has more than %d values", facet, MaxFilter).WithHint("search for them in several parts")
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
func FacetNamed(name string) (hub.Facet, bool) {
	name = strings.ToLower(name)
	if f, ok := facetAliases[name]; ok {
		return f, true
	}

	return hub.Facet(name), slices.Contains(hub.Facets, hub.Facet(name))
}

// FacetsNamed returns the facets of a comma-separated list, or all facets for "all". It returns an Invalid error for an
// unknown facet.
func FacetsNamed(list string) ([]hub.Facet, error) {
	if list == "all" {
		return hub.Facets, nil
	}

	var out []hub.Facet

	for name := range strings.SplitSeq(list, ",") {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}

		f, ok := FacetNamed(name)
		if !ok {
			return nil, hub.Errorf(hub.Invalid, "unknown facet %q", name).WithHint("facets are %s", facetList())
		}

		out = append(out, f)
	}

	return out, nil
}

// facetList returns the names of all facets for messages.
func facetList() string {
	out := make([]string, len(hub.Facets))
	for i, f := range hub.Facets {
		out[i] = string(f)
	}

	return strings.Join(out, ", ")
}

// NormalizeValue returns the stored form of a facet value that a user wrote.
func NormalizeValue(facet hub.Facet, v string) string {
	v = strings.TrimSpace(v)

	switch facet {
	case hub.FacetLicense:
		return manifest.License(v)
	case hub.FacetPublisher:
		return strings.ToLower(strings.TrimPrefix(v, "@"))
	case hub.FacetCategory:
		v = strings.Join(strings.FieldsFunc(v, func(r rune) bool { return r == ' ' || r == '-' || r == '_' || r == ',' }), " ")
	case hub.FacetTool, hub.FacetResource, hub.FacetPrompt, hub.FacetProtocol:
		return v
	case hub.FacetIdentifier:
		return normalizeIdentifier(v)
	}

	v = strings.ToLower(v)
	if facet == hub.FacetHost { // manifests write "Claude Desktop"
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

// mergeFilters returns the union of two filters.
func mergeFilters(a, b hub.Labels) hub.Labels {
	out := hub.Labels{}

	for _, l := range []hub.Labels{a, b} {
		for f, vs := range l {
			for _, v := range vs {
				if !slices.Contains(out[f], v) {
					out[f] = append(out[f], v)
				}
			}
		}
	}

	return out
}

func withoutFacet(l hub.Labels, facet hub.Facet) hub.Labels {
	out := hub.Labels{}

	for f, vs := range l {
		if f != facet {
			out[f] = vs
		}
	}

	return out
}
