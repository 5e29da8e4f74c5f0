package search

import (
	"cmp"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

// platforms are the values of the platform facet, the most common one first.
var platforms = []string{"linux", "darwin", "windows"}

// wildcardFacets are the facets that can have the wildcard label.
var wildcardFacets = []core.Facet{core.FacetHost, core.FacetPlatform}

// facetValues returns the values that the wildcard label stands for, the most popular one first.
func (s *Service) facetValues(f core.Facet) []string {
	switch f {
	case core.FacetHost:
		return s.hosts
	case core.FacetPlatform:
		return platforms
	}

	return nil
}

// withWildcard adds the wildcard label to a filter, so that it also matches servers that have it.
func (s *Service) withWildcard(filter core.Labels) core.Labels {
	for _, f := range wildcardFacets {
		if slices.ContainsFunc(filter[f], func(v string) bool { return slices.Contains(s.facetValues(f), v) }) {
			with := append([]string{analysis.Wildcard}, filter[f]...)
			filter = withoutFacet(filter, f)
			filter[f] = with
		}
	}

	return filter
}

// expandWildcard adds the count of the wildcard label to every value that it stands for. Values with equal counts are
// in the order of facetValues.
func (s *Service) expandWildcard(f core.Facet, counts []core.FacetCount) []core.FacetCount {
	choices := s.facetValues(f)
	if choices == nil {
		return counts
	}

	if i := slices.IndexFunc(counts, func(c core.FacetCount) bool { return c.Value == analysis.Wildcard }); i >= 0 {
		wildcard := counts[i].Count

		counts = slices.Grow(slices.Delete(counts, i, i+1), len(choices))
		for _, v := range choices {
			if j := slices.IndexFunc(counts, func(c core.FacetCount) bool { return c.Value == v }); j >= 0 {
				counts[j].Count += wildcard
				continue
			}

			counts = append(counts, core.FacetCount{Value: v, Count: wildcard})
		}
	}

	position := func(v string) int {
		if i := slices.Index(choices, v); i >= 0 {
			return i
		}

		return len(choices)
	}

	slices.SortStableFunc(counts, func(a, b core.FacetCount) int {
		if a.Count != b.Count {
			return cmp.Compare(b.Count, a.Count)
		}

		return cmp.Compare(position(a.Value), position(b.Value))
	})

	return counts
}
