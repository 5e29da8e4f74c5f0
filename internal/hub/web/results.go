package web

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// resultsView is a list of servers with what narrows it: what was searched for, what was browsed, a use or a
// publisher. Everything in it has an address.
type resultsView struct {
	*ui.Frame
	Heading   string
	Lede      string
	Total     int64 // -1 when it is not known
	Notice    string
	Corrected *view.Choice // what was searched instead of what was typed, with the way back
	Facets    []facetGroup
	Chosen    []view.Choice // filters that are on; each link takes it away
	Sorts     []view.Choice
	Related   []view.Choice
	Hits      []hit
	First     int // number of the first hit
	Previous  string
	More      more
	Near      []*core.Server // when nothing was found
}

const (
	pageSize = 20
	maxPage  = core.MaxSearch / pageSize // as far as a search shows
)

func address(path string, p url.Values) string {
	if len(p) == 0 {
		return path
	}

	return path + "?" + p.Encode()
}

// more is what "Load more" leads to. Without scripts it is a longer page. Scripts load only the part that is missing, and
// then show the address of the longer page, to which the browser goes back.
type more struct {
	URL, Part string
}

// maxShown is how many pages one can show.
const maxShown = 5

// shownPages returns how many pages are shown at once, from the first on.
func shownPages(params url.Values) int {
	n, err := strconv.Atoi(params.Get("shown"))
	if err != nil {
		return 1
	}

	return min(max(n, 1), maxShown)
}

// replaced is the address that the browser shows after the next part is loaded.
func (m more) replaced(prefix string) string {
	if !strings.Contains(m.URL, "shown=") {
		return "false"
	}

	url, _, _ := strings.Cut(m.URL, "#")

	return prefix + url
}

// after returns the links from the n-th page to the next one, which has an address of its own.
func after(path string, params url.Values, n int, next string) more {
	if n >= maxShown {
		return more{URL: next, Part: next}
	}

	return more{URL: address(path, ui.With(params, "shown", strconv.Itoa(n+1))) + "#r" + strconv.Itoa(n*pageSize+1), Part: next}
}

// turn sets the links to the pages before and after.
func (v *resultsView) turn(path string, params url.Values, page int, more bool) {
	at := func(n int) string {
		if n == 1 {
			return address(path, ui.Kept(params))
		}

		return address(path, ui.With(params, "page", strconv.Itoa(n)))
	}
	if page > 1 && shownPages(params) == 1 {
		v.Previous = at(page - 1)
	}

	if more {
		v.More = after(path, params, page, at(page+1))
	}
}

func pageNumber(p url.Values) int {
	n, err := strconv.Atoi(p.Get("page"))
	if err != nil {
		return 1
	}

	return min(max(n, 1), maxPage)
}

// hit is one server in a list.
type hit struct {
	*core.Server
	Why  []core.Reason  // where it matches, none in lists that were not searched for
	Also []*core.Server // entries of other catalogs for the same package
}

// facetGroup is one way to narrow a list.
type facetGroup struct {
	Name, Label string
	Values      []facetValue
}

// facetValue is what a list can be narrowed to.
type facetValue struct {
	Value, Label, URL string
	Count             int64 // -1 when it is not known
	Selected          bool
}

// openFacets is how many filters show their values at first, so that a keyboard reaches the results soon.
const openFacets = 2

// matches names the places where a server matches a search.
func matches(why []core.Reason) (places []string) {
	for _, r := range why {
		switch r.Field {
		case "tool", "resource", "prompt", "input", "keyword", "category":
			places = append(places, r.Field+" “"+core.Plain(r.Value)+"”")
		case "meaning":
			places = append(places, "similar meaning")
		default:
			places = append(places, r.Field)
		}
	}

	return slices.Compact(places)
}

// describedWithMatches returns the description of a result, with its matches marked if it has any.
func describedWithMatches(h hit) []core.Fragment {
	for _, r := range h.Why {
		if r.Field == "description" {
			return r.Text
		}
	}

	return []core.Fragment{{Text: core.Plain(h.Description)}}
}
