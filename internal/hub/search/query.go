package search

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// Query is a search and the page of its results to return. Its JSON is the cursor of the next page.
type Query struct {
	Text   string          `json:"q,omitempty"` // Text can contain filters; see analysis.ParseFilters.
	Filter core.Labels     `json:"f,omitempty"`
	Sort   core.SearchSort `json:"o,omitempty"`
	Exact  bool            `json:"e,omitempty"` // Exact turns off the correction of words.
	Offset int             `json:"k"`
	// After is the server ID of the last result of the previous page; this page starts after it, even if it moved.
	After  string       `json:"a"`
	Limit  int          `json:"-"` // Limit is between 1 and 100.
	Facets []core.Facet `json:"-"`

	Among       []string `json:"-"` // Among limits the search to at most core.MaxSearch server IDs, unless it is nil.
	Unexplained bool     `json:"-"` // Unexplained leaves out why results match.
	Unmerged    bool     `json:"-"` // Unmerged keeps all entries for the same package.
}

// mergeFilters returns the union of two filters.
func mergeFilters(a, b core.Labels) core.Labels {
	out := core.Labels{}

	for _, l := range []core.Labels{a, b} {
		for f, vs := range l {
			for _, v := range vs {
				if !slices.Contains(out[f], v) {
					out[f] = append(out[f], v)
				}
			}
		}
	}

	return out
}

func withoutFacet(l core.Labels, facet core.Facet) core.Labels {
	out := core.Labels{}

	for f, vs := range l {
		if f != facet {
			out[f] = vs
		}
	}

	return out
}
