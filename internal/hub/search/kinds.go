package search

import (
	"iter"
	"math"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search/vec"
)

// A sum of word vectors is easily skewed by one word, and a one-line description has few words. So the built-in model knows about
// 1,300 kinds of servers, each learned from many requests. Queries and descriptions are both moved toward their nearest kinds,
// which brings matching ones closer together. The values were chosen with bench/search.
const (
	queryKindWeight       = 0.8 // queryKindWeight is the weight of the kinds that are added to a request.
	descriptionKindWeight = 0.5 // descriptionKindWeight is that for a description, times its similarity to the nearest kind.
	kindSharpness         = 22  // kindSharpness is how much more the nearer kinds count.
	kindMargin            = 0.3 // kindMargin is how far behind the nearest kind another one still counts.
	conceptsBesideKinds   = 0.4 // conceptsBesideKinds replaces conceptWeight if the model has kinds.
)

// kindIndex holds the kinds of servers that a model knows, which may be none.
type kindIndex struct {
	asked, described vec.List
	descriptions     [][]float32
}

func newKindIndex(e core.Embedder) *kindIndex {
	k := &kindIndex{}

	model, ok := e.(interface {
		Kinds() iter.Seq2[[]float32, []float32]
	})
	if !ok {
		return k
	}

	for asked, described := range model.Kinds() {
		quantized, scale := quantize(asked)
		k.asked.Add(quantized, scale*float32(math.Sqrt(cosine(asked, asked)))) // It is longer if requests and description agree.
		k.described.Add(quantize(described))
		k.descriptions = append(k.descriptions, described)
	}

	return k
}

// nearest returns the blended descriptions of the kinds whose vectors in a list are nearest to v, and the highest
// similarity. It returns nil if there are no kinds for v.
func (k *kindIndex) nearest(list *vec.List, v []float32) (blend []float32, best float64) {
	quantized, scale := quantize(v)
	if scale == 0 || len(k.descriptions) == 0 || len(k.descriptions[0]) != len(v) {
		return nil, 0
	}

	similarities := list.Similarities(make([]float32, 0, similaritiesOnStack), quantized, 0, len(k.descriptions))
	blend = make([]float32, len(v))
	best = float64(slices.Max(similarities) * scale)

	for i, near := range similarities {
		if behind := best - float64(near*scale); behind < kindMargin {
			addScaled(blend, k.descriptions[i], math.Exp(-kindSharpness*behind))
		}
	}

	normalize(blend)

	return blend, best
}

// expandDescription moves the vector of a description toward the kinds that are described alike.
func (k *kindIndex) expandDescription(v []float32) {
	if blend, best := k.nearest(&k.described, v); best > 0 {
		addScaled(v, blend, descriptionKindWeight*best)
		normalize(v)
	}
}

// expandQuery moves a query's vector toward the nearest concepts and, for a request in a sentence, toward the nearest kinds.
// Keywords skip the kinds: they already use the words of descriptions, and a product's name would drift toward its competitors.
func expandQuery(v []float32, index *conceptIndex, request bool) []float32 {
	if index == nil || len(index.kinds.descriptions) == 0 {
		return addConcepts(v, index, conceptWeight)
	}

	out := slices.Clone(addConcepts(v, index, conceptsBesideKinds))

	if request {
		blend, _ := index.kinds.nearest(&index.kinds.asked, v)
		addScaled(out, blend, queryKindWeight)
		normalize(out)
	}

	return out
}
