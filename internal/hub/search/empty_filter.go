package search

import (
	"context"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	maxListable = 40 // Facets with more values are not listed.
	maxListed   = 12 // maxListed is the number of values that are listed.
	maxChecked  = 10 // maxChecked is the number of values of a filter that are checked.
)

// explainEmptyFilter says which value of a filter no server has, and which values exist, or returns "".
func (s *Service) explainEmptyFilter(ctx context.Context, filter core.Labels) string {
	left := maxChecked

	for _, f := range core.Facets {
		for _, v := range filter[f] {
			left--

			if left < 0 {
				return ""
			}

			has, err := s.index.Search(ctx, core.SearchQuery{Filter: s.withWildcard(core.Labels{f: {v}})})
			if err != nil {
				return ""
			}

			if has.Total == 0 {
				return fmt.Sprintf("no server has %s:%s", f, v) + s.suggestValues(ctx, f, v)
			}
		}
	}

	return ""
}

// suggestValues lists the most frequent values of a facet. For publishers, it lists those with a similar name.
func (s *Service) suggestValues(ctx context.Context, f core.Facet, written string) string {
	var values []string

	if f == core.FacetPublisher {
		found, _ := s.index.Search(ctx, suggestQuery("@"+written)) // Without a result, there is nothing to list.

		servers, _ := s.serversByID(ctx, idsOf(found.Hits))
		for _, srv := range servers {
			values = append(values, srv.Name.Scope())
		}

		slices.Sort(values)
		values = slices.Compact(values)
	} else if all, err := s.index.Search(ctx, core.SearchQuery{Facets: []core.Facet{f}}); err == nil {
		for _, c := range s.expandWildcard(f, all.Facets[f]) {
			values = append(values, c.Value)
		}
	}

	if len(values) == 0 || len(values) > maxListable {
		return ""
	}

	return "; available: " + core.Some(values, maxListed)
}
