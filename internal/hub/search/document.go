package search

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const (
	maxReadme = 32 << 10 // maxReadme is the number of bytes of a readme that are indexed.
	// A server has a vector for its description, one for its readme, and one for each capability up to this number.
	maxCapabilityVectors = 40
	aboutServer          = 1.5 // aboutServer is the weight of the description in the vector of a capability.
	// Texts in one request to the embedder, so that a rejected request loses few of them.
	embedBatch = 64
)

// Document returns what is indexed of a server and its latest version.
func Document(srv *core.Server, v *core.Version) core.Document {
	d := core.Document{ID: srv.ID, Name: srv.Name, Title: srv.Title, Description: srv.Description, Readme: v.Readme[:min(len(v.Readme), maxReadme)],
		Keywords: srv.Keywords, Capabilities: v.Capabilities, Installs: srv.Installs, Score: srv.Described(), UpdatedAt: srv.UpdatedAt}
	if srv.Latest.State == core.Deprecated { // Deprecated servers come last when sorted by quality.
		d.Score = 0
	}

	origin := "here"
	if srv.Mirrored() {
		origin = "mirrored"
	}

	d.Labels = core.Labels{
		core.FacetCategory: srv.Categories, core.FacetPackage: srv.Latest.PackageTypes, core.FacetTransport: srv.Latest.Transports,
		core.FacetRuntime: listOf(srv.Latest.Runtime), core.FacetLicense: listOf(srv.License), core.FacetPublisher: listOf(srv.Name.Scope()),
		core.FacetOrigin: {origin}, core.FacetAudience: audienceOf(srv), core.FacetLanguage: languages(srv.Latest),
		core.FacetHost: {wildcardLabel}, core.FacetPlatform: {wildcardLabel},
	}

	for least := 10; srv.Security.Known && least <= srv.Security.Points; least += 10 {
		d.Labels[core.FacetSecurity] = append(d.Labels[core.FacetSecurity], strconv.Itoa(least))
	}

	for _, c := range v.Capabilities {
		facet := map[core.CapabilityType]core.Facet{core.Tool: core.FacetTool, core.Resource: core.FacetResource, core.Prompt: core.FacetPrompt}[c.Type]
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
		if v = NormalizeValue(f, v); !seen[v] {
			seen[v], out = true, append(out, v)
		}
	}

	return out
}

// Keywords returns the categories and keywords of a server without duplicates in another spelling.
func Keywords(srv *core.Server) []string {
	var out []string

	seen := map[string]bool{}
	for _, w := range slices.Concat(srv.Categories, srv.Keywords) {
		if key := NormalizeValue(core.FacetCategory, w); key != "" && !seen[key] {
			seen[key] = true

			out = append(out, w)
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

// identifiers returns the packages that a server runs, without versions, and its addresses.
func identifiers(m *manifest.Manifest) []string {
	var out []string

	for _, spec := range m.Servers {
		id := "remote:" + spec.URL
		if spec.Remote != nil {
			id = "remote:" + spec.Remote.URL
		}

		if p, ok := m.PackageOf(spec); ok {
			id = p.RegistryType + ":" + p.Identifier
		}

		if id = NormalizeValue(core.FacetIdentifier, id); !strings.HasSuffix(id, ":") && !slices.Contains(out, id) {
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
	l[core.FacetIdentifier] = identifiers(m)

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

// vectorTexts returns the texts whose vectors represent a document.
func vectorTexts(d core.Document) []string {
	out := []string{describe(d)}
	for _, c := range d.Capabilities[:min(len(d.Capabilities), maxCapabilityVectors)] {
		out = append(out, strings.TrimSuffix(nameToWords(c.Name)+": "+c.Description, ": "))
	}

	if d.Readme != "" {
		out = append(out, d.Readme)
	}

	return out
}

// describe returns the texts about the server as a whole.
func describe(d core.Document) string {
	parts := slices.Concat([]string{d.Title, nameToWords(d.Name.Base()), d.Description}, d.Keywords, d.Labels[core.FacetCategory])
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ". ")
}

var separators = strings.NewReplacer("-", " ", "_", " ", ".", " ", "/", " ")

// nameToWords replaces the separators in a name by spaces.
func nameToWords(name string) string {
	return separators.Replace(name)
}

func (s *Service) loadDocuments(ctx context.Context, servers []*core.Server) ([]core.Document, error) {
	ids := make([]string, len(servers))
	for i, srv := range servers {
		ids[i] = srv.Latest.VersionID
	}

	versions, err := s.store.VersionsByID(ctx, ids)
	if err != nil {
		return nil, err
	}

	out := make([]core.Document, 0, len(servers))
	for _, srv := range servers {
		if v := versions[srv.Latest.VersionID]; v != nil { // The version is missing if it was just replaced, and then its event follows.
			out = append(out, Document(srv, v))
		}
	}

	return out, nil
}

func (s *Service) updateText(ctx context.Context, found []*core.Server, gone []string) (func(context.Context) error, error) {
	docs, err := s.loadDocuments(ctx, found)

	return func(ctx context.Context) error {
		if len(docs) > 0 {
			if err := s.index.Put(ctx, docs); err != nil {
				return err
			}
		}

		return s.index.Delete(ctx, gone)
	}, err
}

func (s *Service) rebuildText(ctx context.Context, each func(put func([]*core.Server) error) error) error {
	return s.index.Rebuild(ctx, func(put func(context.Context, []core.Document) error) error {
		var waiting []core.Document

		flush := func() error {
			if len(waiting) == 0 {
				return nil
			}

			err := s.textFollower.retryWhenBusy(ctx, func() error { return put(ctx, waiting) })
			waiting = waiting[:0]

			return err
		}

		err := each(func(servers []*core.Server) error {
			docs, err := s.loadDocuments(ctx, servers)
			if waiting = append(waiting, docs...); err != nil || len(waiting) < 1000 {
				return err
			}

			return flush()
		})
		if err != nil {
			return err
		}

		return flush()
	})
}

func (s *Service) updateVectors(ctx context.Context, found []*core.Server, gone []string) (func(context.Context) error, error) {
	docs, err := s.vectorDocs(ctx, found)

	return func(ctx context.Context) error {
		if len(docs) > 0 {
			if err := s.vectors.Put(ctx, docs); err != nil {
				return err
			}
		}

		return s.vectors.Delete(ctx, gone)
	}, err
}

func (s *Service) rebuildVectors(ctx context.Context, each func(put func([]*core.Server) error) error) error {
	return s.vectors.Rebuild(ctx, func(put func(context.Context, []core.VectorDoc) error) error {
		return each(func(servers []*core.Server) error {
			docs, err := s.vectorDocs(ctx, servers)
			if err != nil || len(docs) == 0 {
				return err
			}

			return s.vectorFollower.retryWhenBusy(ctx, func() error { return put(ctx, docs) })
		})
	})
}

// vectorDocs embeds servers. If the model limits the rate of requests, it waits and continues.
func (s *Service) vectorDocs(ctx context.Context, servers []*core.Server) ([]core.VectorDoc, error) {
	docs, err := s.loadDocuments(ctx, servers)
	if err != nil {
		return nil, err
	}

	var concepts *conceptIndex

	err = s.vectorFollower.retryWhenBusy(ctx, func() (err error) {
		concepts, err = s.concepts.load(ctx, s.embedder, true)
		return err
	})
	if err != nil {
		return nil, err
	}

	var list []string

	ends := make([]int, len(docs))
	for i, d := range docs {
		list = append(list, vectorTexts(d)...)
		ends[i] = len(list)
	}

	vectors := make([][]float32, 0, len(list))
	for part := range slices.Chunk(list, embedBatch) {
		err := s.vectorFollower.retryWhenBusy(ctx, func() error {
			v, err := s.embedder.Embed(ctx, part)
			vectors = append(vectors, v...)

			return err
		})
		if err != nil {
			return nil, err
		}
	}

	out := make([]core.VectorDoc, len(docs))

	start := 0
	for i, d := range docs {
		parts := vectors[start:ends[i]]
		for _, p := range parts[1:] {
			blendWithDescription(p, parts[0])
		}

		hubness := hubness(parts, concepts.concepts)
		for j, p := range parts {
			parts[j] = adjustDocument(p, hubness)
		}

		out[i] = core.VectorDoc{ID: d.ID, Labels: d.Labels, Parts: parts}
		start = ends[i]
	}

	return out, nil
}

// blendWithDescription adds the description's vector to that of a capability, since one of many tools says less about a
// server than its description does.
func blendWithDescription(v, about []float32) {
	var norm float64

	for i := range v {
		v[i] += aboutServer * about[i]
		norm += float64(v[i]) * float64(v[i])
	}

	if norm == 0 {
		return
	}

	scale := float32(1 / math.Sqrt(norm))
	for i := range v {
		v[i] *= scale
	}
}
