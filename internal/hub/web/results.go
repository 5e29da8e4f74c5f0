package web

import (
	"cmp"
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
	Total     int64 // Total is -1 if it is unknown.
	Notice    string
	Corrected *view.Choice // Corrected has the corrected query, and a link to the original one.
	Fixed     core.Facet   // Fixed is a filter that the path of the page sets.
	Facets    []facetGroup
	Chosen    []view.Choice // Chosen has the active filters, each with a link that removes it.
	Sorts     []view.Choice
	Related   []view.Choice
	Hits      []hit
	First     int // First is the number of the first result.
	Previous  string
	More      loadMore
	Near      []*core.Server // Near has suggestions if nothing was found.
}

const (
	pageSize = 20
	maxPage  = core.MaxSearch / pageSize
)

func address(path string, p url.Values) string {
	if len(p) == 0 {
		return path
	}

	return path + "?" + p.Encode()
}

// loadMore has the targets of "Load more". Without scripts, the link leads to a longer page. Scripts load only the missing part, and
// then show the address of the longer page, to which the browser goes back.
type loadMore struct {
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
func (m loadMore) replaced(prefix string) string {
	if !strings.Contains(m.URL, "shown=") {
		return "false"
	}

	url, _, _ := strings.Cut(m.URL, "#")

	return prefix + url
}

// after returns the links from the n-th page to the next one, which has an address of its own.
func after(path string, params url.Values, n int, next string) loadMore {
	if n >= maxShown {
		return loadMore{URL: next, Part: next}
	}

	return loadMore{URL: address(path, ui.With(params, "shown", strconv.Itoa(n+1))) + "#r" + strconv.Itoa(n*pageSize+1), Part: next}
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
	Why  []core.Reason  // Why says where the query matches.
	Also []*core.Server // Also has the entries of other catalogs for the same package.
}

// details returns the facts that matter less.
func (h hit) details() (facts []string) {
	if h.Latest.Tools > 0 {
		facts = append(facts, core.Plural(h.Latest.Tools, "tool"))
	}

	if h.Latest.Skills > 0 {
		facts = append(facts, core.Plural(h.Latest.Skills, "skill"))
	}

	facts = append(facts, cmp.Or(packageWords(h.Latest.PackageTypes), "Nothing to install"), h.License, hiddenMatch(h.Why))

	return slices.DeleteFunc(facts, func(fact string) bool { return fact == "" })
}

// sorted returns the label of the order.
func (v *resultsView) sorted() string {
	if i := slices.IndexFunc(v.Sorts, func(c view.Choice) bool { return c.Selected }); i >= 0 {
		return v.Sorts[i].Label
	}

	return ""
}

// facetGroup is one way to narrow a list.
type facetGroup struct {
	Name, Label string
	Values      []facetValue
}

// facetValue is one value of a filter.
type facetValue struct {
	Value, Label, URL string
	Count             int64 // Count is -1 if it is unknown.
	Selected          bool
}

// openFacets is how many filters show their values at first, so that a keyboard reaches the results soon.
const openFacets = 2

// hiddenMatch names the tool, resource, or prompt that matches a search, if nothing that the result shows does.
func hiddenMatch(why []core.Reason) string {
	shown := []string{"name", "title", "description"}
	if slices.ContainsFunc(why, func(r core.Reason) bool { return slices.Contains(shown, r.Field) }) {
		return ""
	}

	for _, r := range why {
		if slices.Contains(core.CapabilityTypes, core.CapabilityType(r.Field)) {
			return "has the " + r.Field + " “" + core.Plain(r.Value) + "”"
		}
	}

	return ""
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
