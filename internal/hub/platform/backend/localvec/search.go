package localvec

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search/vec"
)

// A query is compared with up to probeFactor * sqrt(number of vectors) vectors, from the nearest clusters. They have about 95% of the
// 60 nearest servers among 27,000, and 97% among a million.
const probeFactor = 20

// A search ends early when the latest clusters had nothing better, and they hold this fraction of the vectors to compare.
const patienceFraction = 4

func (s *set) nearest(q core.VectorQuery) []core.Hit {
	query, scale := vec.Quantize(q.Vector)
	if scale == 0 {
		return nil // A zero vector is similar to nothing.
	}

	allowed := s.filter(q.Filter)
	top := topServers{k: q.Limit, list: make([]candidate, 0, q.Limit), minSimilarity: float32(math.Inf(-1))}

	left := max(minGroupedParts, int(probeFactor*math.Sqrt(float64(len(s.places)))))
	inVain := 0
	patience := left / patienceFraction

	for i := range s.nearestGroups(query, scale) {
		before := top.changes
		compared := s.groups[i].search(query, allowed, &top)
		left -= compared
		inVain += compared

		if top.changes != before || len(top.list) < top.k {
			inVain = 0
		}

		if left <= 0 || inVain >= patience {
			break
		}
	}

	hits := make([]core.Hit, len(top.list))
	for i, it := range top.list {
		hits[i] = core.Hit{ID: s.ids.At(int(it.n)), Score: float64(it.near * scale)}
	}

	slices.SortFunc(hits, func(a, b core.Hit) int {
		if a.Score != b.Score {
			return cmp.Compare(b.Score, a.Score)
		}

		return strings.Compare(a.ID, b.ID)
	})

	return hits
}

// nearestGroups returns the clusters, the one nearest to a query first.
func (s *set) nearestGroups(query []int8, scale float32) iter.Seq[int] {
	return func(yield func(int) bool) {
		if len(s.groups) == 1 {
			yield(0)
			return
		}

		keys := make([]uint64, 0, maxGroups) // Integers are sorted faster than with a comparison function.

		for i, near := range s.centroids.Similarities(make([]float32, 0, maxGroups), query, 0, len(s.groups)) {
			far := 2 - near*scale // Positive floats sort like their bits.
			keys = append(keys, uint64(math.Float32bits(far))<<32|uint64(i))
		}

		slices.Sort(keys)

		for _, key := range keys {
			if !yield(int(uint32(key))) {
				return
			}
		}
	}
}

// search adds the servers of a cluster to top, only those in allowed if it is not nil, and returns how many vectors it
// compared.
func (g *group) search(question []int8, allowed []bool, top *topServers) int {
	looked := 0

	var picked, products [vec.BatchSize]int32
	for from := 0; from < len(g.owner); from += vec.BatchSize {
		owners := g.owner[from:min(from+vec.BatchSize, len(g.owner))]

		places := vec.Sequence[:len(owners)]
		if allowed != nil {
			places = picked[:0]

			for i, n := range owners {
				if n >= 0 && allowed[n] {
					places = append(places, int32(i))
				}
			}
		}

		vec.DotEach(question, g.Bytes[from*len(question):], places, products[:])

		looked += len(places)
		for i, at := range places {
			if near := float32(products[i]) * g.Scales[from+int(at)]; near >= top.minSimilarity && owners[at] >= 0 {
				top.add(candidate{owners[at], near})
			}
		}
	}

	return looked
}

// candidate is a server and its similarity to the query.
type candidate struct {
	n    int32
	near float32
}

// topServers keeps the k most similar servers, each with its most similar vector. Equal ones are sorted by number.
type topServers struct {
	k             int
	list          []candidate
	minSimilarity float32 // Servers below minSimilarity can be skipped.
	changes       int
}

func (t *topServers) add(it candidate) {
	if len(t.list) == t.k && !ranksBefore(it, t.list[t.k-1]) {
		return
	}

	at := len(t.list)
	for i := range t.list {
		if t.list[i].n == it.n {
			at = i
			break
		}
	}

	switch {
	case at < len(t.list):
		if t.list[at].near >= it.near {
			return
		}
	case at == t.k:
		at--
	default:
		t.list = append(t.list, it)
	}

	for ; at > 0 && ranksBefore(it, t.list[at-1]); at-- {
		t.list[at] = t.list[at-1]
	}

	t.list[at] = it
	t.changes++

	if len(t.list) == t.k {
		t.minSimilarity = t.list[t.k-1].near
	}
}

func ranksBefore(a, b candidate) bool {
	return a.near > b.near || (a.near == b.near && a.n < b.n)
}
