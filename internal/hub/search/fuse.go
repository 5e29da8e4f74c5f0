package search

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Fuse combines the hits of the text index and of the vectors by reciprocal rank fusion: each hit scores 1/(k+rank) in
// either list. Exact and prefix matches of the name stay first. Equal scores are sorted by ID.
func Fuse(textHits, vectorHits []core.Hit) []core.Hit {
	out := make([]core.Hit, 0, len(textHits)+len(vectorHits))
	position := make(map[string]int, len(vectorHits))
	rank := 0

	for i, h := range vectorHits {
		if i == 0 || h.Score != vectorHits[i-1].Score { // Equal scores have the same rank.
			rank = i + 1
		}

		position[h.ID] = i
		out = append(out, core.Hit{ID: h.ID, Tier: h.Tier, Score: vectorWeight / float64(fusionConstant+rank)})
	}

	for i, h := range textHits {
		if i == 0 || h.Score != textHits[i-1].Score {
			rank = i + 1
		}

		score := textWeight / float64(fusionConstant+rank)

		if known, ok := position[h.ID]; ok {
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
