package search

import (
	"cmp"
	"context"
	_ "embed" // The file concepts.txt is embedded.
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search/topk"
	"github.com/mcphub/mcphub/internal/hub/search/vec"
)

//go:embed concepts.txt
var conceptText string

// People describe what they want in words that no server uses: "who joined the guild today" means a Discord server. So
// concepts.txt lists such phrases by topic. A query that is similar to an example is moved toward the topics of its
// nearest concepts before it is compared with servers. The values were chosen by leaving out one example at a time and
// checking that it still finds its concept.
const (
	minExampleSimilarity = 0.40 // minExampleSimilarity is the cosine from which a query counts as similar to an example.
	conceptWeight        = 0.8  // conceptWeight is the weight of the topics that are added to the query.
	topicWeight          = 0.5  // topicWeight is the weight of the similarity to the topic, compared with that to the nearest example.
	maxConcepts          = 3    // maxConcepts is the number of concepts that a query is moved toward, at most.
	sharpness            = 10   // sharpness is how much more the nearer concepts count.
	candidateConcepts    = 20   // candidateConcepts is the number of concepts whose examples are compared: those with the nearest centroids.
)

// similaritiesOnStack is enough for all concepts or all kinds. A list with a constant capacity needs no garbage collection.
const similaritiesOnStack = 1536

// conceptIndex holds all concepts, their centroids in one list for a quick comparison, and the kinds of the model.
type conceptIndex struct {
	concepts  []concept
	centroids vec.List
	kinds     *kindIndex
}

func newConceptIndex(all []concept) *conceptIndex {
	w := &conceptIndex{concepts: all}
	for _, c := range all {
		w.centroids.Add(quantize(c.centroid))
	}

	return w
}

// quantize is vec.Quantize with padding to a multiple of 32 numbers, the length that is compared fastest.
func quantize(v []float32) ([]int8, float32) {
	quantized := make([]int8, len(v)+(-len(v)&31))
	return quantized, vec.QuantizeInto(quantized, v)
}

// conceptLoader embeds the concepts when the service starts or when they are first needed, whichever comes first.
type conceptLoader struct {
	loading sync.Mutex
	loaded  atomic.Pointer[conceptIndex]
	partial [][]float32 // partial has the vectors of the first texts, kept if a later one fails; guarded by loading.
	retryAt time.Time   // retryAt is when the model accepts requests again. It is guarded by loading.
}

// concept is something that people want. Its vectors have length 1.
type concept struct {
	topic    []float32
	examples vec.List
	centroid []float32
}

func newConcept(about []float32, sayings [][]float32) concept {
	// The vectors share their memory with the examples, which are only kept as bytes.
	c := concept{topic: slices.Clone(about), centroid: slices.Clone(about)}
	for _, s := range sayings {
		addScaled(c.centroid, s, 1)
		c.examples.Add(quantize(s))
	}

	normalize(c.centroid)

	return c
}

// parseConcepts reads lines of "topic: example; example". texts has the topic of each concept followed by its examples,
// and sizes the number of examples of each.
func parseConcepts(text string) (texts []string, sizes []int) {
	for line := range strings.Lines(text) {
		about, list, ok := strings.Cut(line, ":")
		if !ok || strings.HasPrefix(line, "#") {
			continue
		}

		sayings := strings.Split(list, ";")

		texts = append(texts, about)
		sizes = append(sizes, len(sayings))
		for _, s := range sayings {
			texts = append(texts, strings.TrimSpace(s))
		}
	}

	return texts, sizes
}

// load returns the concepts, and embeds them first if necessary. With an embedder on the network that takes seconds: a
// caller with wait false gets nil while another one embeds them. After an error, the next call tries again.
func (c *conceptLoader) load(ctx context.Context, e core.Embedder, wait bool) (*conceptIndex, error) {
	if all := c.loaded.Load(); all != nil {
		return all, nil
	}

	if wait {
		c.loading.Lock()
	} else if !c.loading.TryLock() {
		return nil, nil
	}
	defer c.loading.Unlock()

	if all := c.loaded.Load(); all != nil {
		return all, nil
	}

	if !wait && time.Now().Before(c.retryAt) {
		return nil, nil
	}

	texts, sizes := parseConcepts(conceptText)
	for len(c.partial) < len(texts) {
		part, err := e.Embed(ctx, texts[len(c.partial):min(len(c.partial)+embedBatch, len(texts))])
		if err != nil {
			c.retryAt = time.Now().Add(core.RetryAfter(err))
			return nil, err
		}

		c.partial = append(c.partial, part...)
	}

	vectors := c.partial
	c.partial = nil

	loaded := make([]concept, len(sizes))
	for i, n := range sizes {
		loaded[i] = newConcept(vectors[0], vectors[1:1+n])
		vectors = vectors[1+n:]
	}

	w := newConceptIndex(loaded)
	w.kinds = newKindIndex(e)
	c.loaded.Store(w)

	return w, nil
}

// conceptMatch is how similar a query is to a concept.
type conceptMatch struct {
	concept *concept
	score   float64
}

func compareMatches(a, b conceptMatch) int { return cmp.Compare(b.score, a.score) }

// addConcepts moves a query toward its nearest concepts, if it is similar to one of their examples. It blends several concepts,
// because the same words can ask for different things.
func addConcepts(query []float32, index *conceptIndex, weight float64) []float32 {
	if index == nil || len(index.concepts) == 0 || len(index.concepts[0].topic) != len(query) { // The vectors may be from another model.
		return query
	}

	quantized, scale := quantize(query)

	top := topk.New(candidateConcepts, compareMatches)
	for i, near := range index.centroids.Similarities(make([]float32, 0, similaritiesOnStack), quantized, 0, len(index.concepts)) {
		if !top.Full() || float64(near) > top.Worst().score {
			top.Add(conceptMatch{&index.concepts[i], float64(near)})
		}
	}

	found := top.Sorted()
	bestExample := 0.0
	buffer := make([]float32, 0, 64)

	for i, l := range found {
		best := 0.0
		for _, near := range l.concept.examples.Similarities(buffer[:0], quantized, 0, len(l.concept.examples.Scales)) {
			best = max(best, float64(near*scale))
		}

		bestExample = max(bestExample, best)
		found[i].score = best + topicWeight*cosine(query, l.concept.topic)
	}

	if bestExample < minExampleSimilarity {
		return query
	}

	slices.SortFunc(found, compareMatches)
	found = found[:min(len(found), maxConcepts)]

	sum := make([]float32, len(query))
	for _, l := range found {
		addScaled(sum, l.concept.topic, math.Exp(sharpness*(l.score-found[0].score)))
	}

	normalize(sum)

	out := slices.Clone(query)
	addScaled(out, sum, weight)

	if !normalize(out) {
		return query
	}

	return out
}

// addScaled adds factor times v to sum.
func addScaled(sum, v []float32, factor float64) {
	vec.AddScaled(sum, v, float32(factor))
}

// normalize gives v length 1. It returns false if v has length 0.
func normalize(v []float32) bool {
	size := float32(math.Sqrt(cosine(v, v)))
	if size == 0 {
		return false
	}

	for i := range v {
		v[i] /= size
	}

	return true
}

// cosine returns the cosine of two vectors of length 1, or 0 if their dimensions differ.
func cosine(a, b []float32) float64 {
	if len(a) != len(b) {
		return 0
	}

	return float64(vec.Dot(a, b))
}
