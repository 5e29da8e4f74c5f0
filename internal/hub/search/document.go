package search

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

const (
	// A server has a vector for its description, one for its readme, and one for each capability up to this number.
	maxCapabilityVectors = 40
	aboutServer          = 1.5 // aboutServer is the weight of the description in the vector of a capability.
	// Texts in one request to the embedder, so that a rejected request loses few of them.
	embedBatch = 64
)

// placeholder is the description that uv gives a new project. One in twenty MCP packages on PyPI still has it.
const placeholder = "Add your description here"

// Document returns what is indexed of a server and its latest version.
func Document(srv *core.Server, v *core.Version) core.Document {
	d := analysis.Document(srv, v)
	d.Labels[core.FacetAudience] = audienceOf(srv)
	d.Ranks[core.ByPopular] = popularity(srv)

	if d.Description == placeholder {
		d.Description = ""
	}

	return d
}

// Keywords returns the categories and keywords of a server without duplicates in another spelling.
func Keywords(srv *core.Server) []string {
	var out []string

	seen := map[string]bool{}
	for _, w := range slices.Concat(srv.Categories, srv.Keywords) {
		if key := analysis.NormalizeValue(core.FacetCategory, w); key != "" && !seen[key] {
			seen[key] = true

			out = append(out, w)
		}
	}

	return out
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
		v := versions[srv.Latest.VersionID]
		if v == nil { // A version that was just replaced is missing. A later event indexes it.
			continue
		}

		if v, err = s.withTools(ctx, v); err != nil {
			return nil, err
		}

		s.audiences.note(srv)
		out = append(out, Document(srv, v))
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
			if err != nil {
				return err
			}

			waiting = append(waiting, docs...)

			if len(waiting) < 1000 {
				return nil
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
			if err != nil {
				return err
			}

			if len(docs) == 0 {
				return nil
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
			if err != nil {
				return err
			}

			vectors = append(vectors, v...)

			return nil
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
		concepts.kinds.expandDescription(parts[0])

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
