package analysis

import (
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const maxReadme = 32 << 10 // maxReadme is the number of bytes of a readme that are indexed.

// Wildcard is the label of a server whose publisher names no host applications or platforms, so that it works with all. It is
// indexed in place of every single value, which would put each label on nearly every server and make every page count them.
const Wildcard = "any"

// Document returns what is indexed of a server and its latest version, except for who can see it.
func Document(srv *core.Server, v *core.Version) core.Document {
	d := core.Document{
		ID:           srv.ID,
		Name:         srv.Name,
		Title:        srv.Title,
		Description:  srv.Description,
		Readme:       v.Readme[:min(len(v.Readme), maxReadme)],
		Keywords:     srv.Keywords,
		Capabilities: v.Capabilities,
		Installs:     srv.Installs,
		Score:        srv.Described(),
		UpdatedAt:    srv.UpdatedAt,
		Ranks:        srv.Ranks(),
	}
	if srv.Latest.State == core.Deprecated || srv.Health.Failing() { // These servers come last when sorted by quality.
		d.Score = 0
	}

	origin := "here"
	if srv.Mirrored() {
		origin = "mirrored"
	}

	d.Labels = core.Labels{
		core.FacetCategory: srv.Categories, core.FacetPackage: srv.Latest.PackageTypes, core.FacetTransport: srv.Latest.Transports,
		core.FacetRuntime: listOf(srv.Latest.Runtime), core.FacetLicense: listOf(srv.License), core.FacetPublisher: listOf(srv.Name.Scope()),
		core.FacetOrigin: {origin}, core.FacetLanguage: languages(srv.Latest), core.FacetUse: srv.Uses(),
		core.FacetHost: {Wildcard}, core.FacetPlatform: {Wildcard}, core.FacetHealth: {string(srv.Health.OrUnknown())},
	}

	for least := 10; srv.Security.Known && least <= srv.Security.Points; least += 10 {
		d.Labels[core.FacetSecurity] = append(d.Labels[core.FacetSecurity], strconv.Itoa(least))
	}

	for _, c := range v.Capabilities {
		facet := c.Type.Facet()
		if facet != "" && !slices.Contains(d.Labels[facet], c.Name) {
			d.Labels[facet] = append(d.Labels[facet], c.Name)
		}
	}

	if m, _, err := manifest.Parse(v.Manifest); err == nil {
		manifestLabels(d.Labels, m)
	}

	for _, f := range core.Facets { // Filters are normalized, so other spellings would never be found.
		if values := d.Labels[f]; values != nil {
			d.Labels[f] = normalizeValues(f, values)
		}
	}

	return d
}

// normalizeValues returns the normalized values of a facet without duplicates: "Dev Tools" and "dev-tools" are one.
func normalizeValues(f core.Facet, list []string) []string {
	var out []string

	seen := map[string]bool{"": true}
	for _, v := range list {
		v = NormalizeValue(f, v)
		if !seen[v] {
			seen[v] = true
			out = append(out, v)
		}
	}

	return out
}

func listOf(value string) []string {
	if value == "" {
		return nil
	}

	return []string{value}
}

// languages returns the programming languages that the packages of a server indicate.
func languages(f core.LatestFacts) []string {
	var out []string

	add := func(lang string) {
		if lang != "" && !slices.Contains(out, lang) {
			out = append(out, lang)
		}
	}
	add(map[string]string{"node": "javascript", "python": "python", "go": "go"}[f.Runtime])

	for _, p := range f.PackageTypes {
		add(map[string]string{"npm": "javascript", "pypi": "python", "nuget": "csharp", "cargo": "rust"}[p])
	}

	return out
}

// Identifiers returns the packages that a server runs, without versions, and its addresses.
func Identifiers(m *manifest.Manifest) []string {
	var out []string

	for _, spec := range m.Servers {
		id := "remote:" + spec.URL
		if spec.Remote != nil {
			id = "remote:" + spec.Remote.URL
		}

		if p, ok := m.PackageOf(spec); ok {
			id = p.RegistryType + ":" + p.Identifier
		}

		id = NormalizeValue(core.FacetIdentifier, id)
		if !strings.HasSuffix(id, ":") && !slices.Contains(out, id) {
			out = append(out, id)
		}
	}

	slices.Sort(out)

	return out
}

func manifestLabels(l core.Labels, m *manifest.Manifest) {
	if len(m.Hosts) > 0 {
		l[core.FacetHost] = normalizeValues(core.FacetHost, m.Hosts)
	}

	if systems := manifest.Systems(m); len(systems) > 0 {
		l[core.FacetPlatform] = systems
	}

	l[core.FacetProtocol] = listOf(m.Engines["mcp"])
	l[core.FacetIdentifier] = Identifiers(m)

	p := m.Permissions
	if p == nil {
		return
	}

	var asks []string

	add := func(what string, is bool) {
		if is {
			asks = append(asks, what)
		}
	}
	add("environment", len(p.Environment) > 0)
	add("files", len(p.Filesystem) > 0)
	add("network", p.Network != nil && len(p.Network.Outbound) > 0)
	add("secrets", len(p.Secrets) > 0)
	add("subprocess", p.Subprocess)

	l[core.FacetPermission] = asks
}

// Sorts returns the orders that users can ask for.
func Sorts() []core.SearchSort {
	return append([]core.SearchSort{core.ByInstalls, core.ByUpdated, core.ByScore, core.ByName}, core.RankedSorts...)
}

// SortNames lists Sorts for a message.
func SortNames() string {
	var names []string
	for _, sort := range Sorts() {
		names = append(names, string(sort))
	}

	return strings.Join(names, ", ")
}
