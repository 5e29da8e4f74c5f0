package search

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// hitFinder finds hits by ID. For so few hits, a list of hashes is faster than a map, and needs no garbage collection.
type hitFinder struct {
	hits   []core.Hit
	hashes [max(vectorLimit, rerankLimit)]uint64
	best   float64 // best is the highest score.
}

var hitSeed = maphash.MakeSeed()

// newHitFinder returns a finder for the first hits of an index.
func newHitFinder(hits []core.Hit) hitFinder {
	var f hitFinder

	f.hits = hits[:min(len(hits), len(f.hashes))]
	for i, h := range f.hits {
		f.hashes[i] = maphash.String(hitSeed, h.ID)
		f.best = max(f.best, h.Score)
	}

	return f
}

// find returns the position of a hit.
func (f *hitFinder) find(id string) (int, bool) {
	at := slices.Index(f.hashes[:len(f.hits)], maphash.String(hitSeed, id))
	return at, at >= 0 && f.hits[at].ID == id
}

// fuse combines the hits of the text index and of the vectors by reciprocal rank fusion: each hit scores 1/(k+rank) in
// either list. Exact and prefix matches of the name stay first. Equal scores are sorted by ID.
func fuse(textHits, vectorHits []core.Hit) []core.Hit {
	out := make([]core.Hit, 0, len(textHits)+len(vectorHits))
	byVector := newHitFinder(vectorHits)
	rank := 0

	for i, h := range vectorHits {
		if i == 0 || h.Score != vectorHits[i-1].Score { // Equal scores have the same rank.
			rank = i + 1
		}

		out = append(out, core.Hit{ID: h.ID, Tier: h.Tier, Score: vectorWeight / float64(fusionConstant+rank)})
	}

	for i, h := range textHits {
		if i == 0 || h.Score != textHits[i-1].Score {
			rank = i + 1
		}

		score := textWeight / float64(fusionConstant+rank)

		if known, ok := byVector.find(h.ID); ok {
			out[known].Tier = h.Tier
			out[known].Score += score

			continue
		}

		out = append(out, core.Hit{ID: h.ID, Tier: h.Tier, Score: score})
	}

	slices.SortFunc(out, compareHits)

	return out
}

func compareHits(a, b core.Hit) int {
	switch {
	case a.Tier != b.Tier:
		return cmp.Compare(b.Tier, a.Tier)
	case a.Score != b.Score:
		return cmp.Compare(b.Score, a.Score)
	}

	return strings.Compare(a.ID, b.ID)
}
