package search

import (
	"cmp"
	"context"
	"math"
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

// deprecatedPenalty is the factor for the score of a deprecated or dead server.
const deprecatedPenalty = 0.5

// soundScore is the security score below which a server ranks lower, by up to a half. Above, scores differ more by what was
// measured than by risk.
const soundScore = 70

// addQuality adds a small bonus for quality, which decides between results that match about equally well. Deprecated
// and dead servers do not rank first for their name.
func addQuality(hits []core.Hit, standings []core.Standing) {
	for i := range hits {
		if standings[i].Deprecated || standings[i].Health.Failing() {
			hits[i].Tier = core.TierWords
			hits[i].Score *= deprecatedPenalty
		}

		if s := standings[i].Security; (s.Known || s.Points > 0) && s.Points < soundScore {
			hits[i].Score *= 0.5 + 0.5*float64(s.Points)/soundScore
		}

		hits[i].Score += maxQualityBonus * vectorWeight / (fusionConstant + 1) * qualityOf(standings[i])
	}

	slices.SortFunc(hits, compareHits)
}

// qualityOf rates a server from 0 to 1: half for its documentation, half for its installs, on a logarithmic scale up to
// ten thousand.
func qualityOf(st core.Standing) float64 {
	installs := math.Log10(1+float64(max(0, st.Installs))) / 4
	return 0.5*float64(st.Score)/100 + 0.5*min(1, installs)
}

// demoteDead lowers the dead servers among hits of the text index alone, which are not ranked by quality.
func (s *Service) demoteDead(ctx context.Context, hits []core.Hit) ([]core.Hit, error) {
	hits = slices.Clone(hits)
	best := hits[:min(len(hits), rerankLimit)]

	standings, err := s.standings.get(ctx, idsOf(best))
	if err != nil || !slices.ContainsFunc(standings, func(st core.Standing) bool { return st.Health.Failing() }) {
		return hits, err
	}

	for i := range best {
		if standings[i].Health.Failing() {
			best[i].Tier, best[i].Score = core.TierWords, best[i].Score*deprecatedPenalty
		}
	}

	slices.SortFunc(best, compareHits)

	return hits, nil
}
