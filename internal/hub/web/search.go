package web

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

type facetHeading struct {
	facet core.Facet
	label string
}

// searchFacets are the filters of results, with their headings, in the order of the page.
var searchFacets = []facetHeading{{core.FacetUse, "Category"}, {core.FacetSecurity, "Security score"}, {core.FacetHealth, "Health"},
	{core.FacetTool, "Tool"}, {core.FacetHost, "Works with"}, {core.FacetPlatform, "Platform"}, {core.FacetLanguage, "Language"},
	{core.FacetPackage, "Package"}, {core.FacetTransport, "Transport"}, {core.FacetLicense, "License"}, {core.FacetPublisher, "Publisher"},
	{core.FacetPermission, "Permissions"}, {core.FacetOrigin, "Source"}}

type order struct {
	sort  core.SearchSort
	label string
	old   bool // old is for an order that only links have.
}

// orders are those of all lists of servers.
var orders = []order{
	{sort: core.ByRelevance, label: "Relevance"}, {sort: core.ByInstalls, label: "Most installed"}, {sort: core.BySecurity, label: "Security score"},
	{sort: core.ByRating, label: "Best rated"}, {sort: core.ByStars, label: "Most starred"}, {sort: core.ByHealth, label: "Health"},
	{sort: core.ByReleased, label: "Recently updated"}, {sort: core.ByTokens, label: "Fewest tokens"}, {sort: core.ByVerified, label: "Verified first"},
	{sort: core.ByName, label: "Name"}, {
		sort:  core.ByUpdated,
		label: "Recently changed",
		old:   true,
	}, {
		sort:  core.ByScore,
		label: "Metadata",
		old:   true,
	},
}

// offerSorts fills in the orders that tell the servers of a list apart.
func (v *resultsView) offerSorts(chosen core.SearchSort, words bool, unused []core.SearchSort, link func(core.SearchSort) string) {
	for _, o := range orders {
		if o.sort == core.ByRelevance && !words {
			o.label = "Popular"
		}

		if o.sort == chosen || !(o.old || slices.Contains(unused, o.sort)) {
			v.Sorts = append(v.Sorts, view.Choice{Label: o.label, URL: link(o.sort), Selected: o.sort == chosen})
		}
	}
}

// unusedSorts returns the orders by a figure that no server has yet.
func (s *CatalogPages) unusedSorts(ctx context.Context) (unused []core.SearchSort, _ error) {
	installed, err := s.Registry.Statistics.Installed(ctx)
	if err != nil {
		return nil, err
	}

	if !installed {
		unused = append(unused, core.ByInstalls)
	}

	if s.bestReception(ctx, core.ByRating).Ratings == 0 {
		unused = append(unused, core.ByRating)
	}

	if s.bestReception(ctx, core.ByStars).Stars == 0 {
		unused = append(unused, core.ByStars)
	}

	return unused, nil
}

const receptionTTL = 30 * time.Second

// bestReception returns the stars and ratings of the first server in an order. Visitors share it, so private servers do not count.
func (s *CatalogPages) bestReception(ctx context.Context, sort core.SearchSort) core.Reception {
	audience := core.Viewer{Internal: core.ViewerOf(ctx).Internal}
	key := fmt.Sprint(sort, audience.Internal)

	best, known := s.receptions.Get(key)
	if known {
		return best
	}

	found, err := s.Search.Find(core.WithViewer(ctx, audience), search.Query{Sort: sort, Limit: 1})
	if err != nil {
		s.Log.WarnContext(ctx, "cannot check an order", "error", err) // The list is useful without it.
		return best
	}

	if len(found.Results) > 0 {
		best = found.Results[0].Server.Reception
	}

	s.receptions.Set(key, best)

	return best
}

var securitySteps = []string{"60", "80", "90"}

// shownValues is how many values of a facet are shown.
const shownValues = 8

// search shows the results, best first, and the filters.
func (s *CatalogPages) search(w http.ResponseWriter, r *http.Request) error {
	params := r.URL.Query()
	query := view.CleanQuery(params.Get("q"))

	filter := filterOf(params)
	if query == "" && len(filter) == 0 && params.Get("sort") == "" {
		return s.Redirect(w, http.StatusSeeOther, "/servers")
	}

	if query == "" && len(filter) == 1 && len(filter[core.FacetPublisher]) == 1 && params.Get("sort") == "" {
		return s.Redirect(w, http.StatusSeeOther, "/publishers/"+url.PathEscape(filter[core.FacetPublisher][0]))
	}

	// A complete name leads to that server.
	if len(params) == 1 && strings.Count(query, "/") == 1 && !strings.ContainsAny(query, " :") {
		if srv, err := s.Registry.Server(r.Context(), strings.TrimPrefix(query, "@")); err == nil {
			return s.Redirect(w, http.StatusSeeOther, ui.ServerPath(srv.Name))
		}
	}

	picked, err := s.pickedSuggestion(r.Context(), query)
	if err != nil {
		return err
	}

	if picked != "" && len(params) == 1 {
		return s.Redirect(w, http.StatusSeeOther, ui.ServerPath(picked))
	}

	v := &resultsView{Frame: s.Frame(r, query, "MCP servers for "+query, ""), Heading: "Results for “" + query + "”"}
	if query == "" {
		v.Heading = "Servers"
	}

	v.Query = query
	v.Section = "browse"

	found, err := s.find(w, r, "/search", search.Query{Text: query, Filter: filter}, v)
	if found == nil || err != nil {
		return err
	}

	if found.Corrected != "" {
		v.Heading = "Showing results for “" + found.Corrected + "”"
		v.Corrected = &view.Choice{Label: query, URL: address("/search", ui.With(params, "exact", "1"))}
	}

	if len(v.Hits) == 0 {
		if v.Near, err = s.Search.Similar(r.Context(), found.Text, 6); err != nil {
			return err
		}
	}

	return s.Show(w, r, http.StatusOK, resultsPage(v))
}

// find fills in a page of results with its filters and orders, which lead to path. It returns nil when it sent the browser to the
// first page, because there are fewer.
func (s *CatalogPages) find(w http.ResponseWriter, r *http.Request, path string, q search.Query, v *resultsView) (*search.Page, error) {
	params := r.URL.Query()
	page := pageNumber(params)
	shown := shownPages(params)

	unused, err := s.unusedSorts(r.Context())
	if err != nil {
		return nil, err
	}

	chosen := sortOf(params)
	q.Sort = asShown(chosen)
	q.Exact = params.Get("exact") != ""
	q.Facets = facetNames()
	q.Limit = pageSize
	q.Offset = (page - 1) * pageSize

	if shown > 1 {
		page = shown
		q.Limit = shown * pageSize
		q.Offset = 0
	}

	found, err := s.Search.Find(r.Context(), q)
	if err != nil {
		return nil, err
	}

	if found.Notice != "" {
		w.Header().Set("Cache-Control", view.NoStore) // The results are incomplete.
	}

	if page > 1 && len(found.Results) == 0 {
		return nil, s.Redirect(w, http.StatusSeeOther, address(path, ui.Kept(params)))
	}

	v.Total = found.Total
	v.Notice = found.Notice
	v.First = q.Offset + 1

	params = splitFilters(params, found) // Typed filters become parameters, so that links can remove them.
	params.Del(string(v.Fixed))
	v.narrow(path, params, found)

	v.offerSorts(chosen, found.Text != "", unused, func(sort core.SearchSort) string { return address(path, ui.With(params, "sort", string(sort))) })

	if page == maxPage && found.Total > core.MaxSearch {
		v.Notice = "only the first " + core.Thousands(core.MaxSearch) + " results can be shown; add words or filters to find the others"
	}

	for _, res := range found.Results {
		v.Hits = append(v.Hits, hit{Server: res.Server, Why: res.Why, Also: res.Also})
	}

	v.turn(path, params, page, found.Next && page < maxPage)

	return found, nil
}

func facetNames() (out []core.Facet) {
	for _, f := range searchFacets {
		out = append(out, f.facet)
	}

	return out
}

// filterOf reads the filters of an address; several values of one facet are alternatives.
func filterOf(params url.Values) core.Labels {
	out := core.Labels{}

	for _, f := range core.Facets {
		for _, v := range params[string(f)] {
			analysis.AddFilter(out, f, view.CleanQuery(v))
		}
	}

	return out
}

// splitFilters returns the parameters of a search with all filters next to the words.
func splitFilters(params url.Values, found *search.Page) url.Values {
	out := ui.With(params, "q", found.Text)
	for f, values := range found.Filter {
		out[string(f)] = slices.Clone(values)
	}

	return out
}

// sortOf reads the order from an address.
func sortOf(params url.Values) core.SearchSort {
	for _, s := range orders {
		if string(s.sort) == params.Get("sort") {
			return s.sort
		}
	}

	return core.ByRelevance
}

// asShown returns the order that looks like the chosen one in a list, which shows titles in large type.
func asShown(chosen core.SearchSort) core.SearchSort {
	if chosen == core.ByName {
		return core.ByTitle
	}

	return chosen
}

// minToolShare is the part of the results that must have a tool for it to be a filter. A rarer one leads to one server and its copies.
const minToolShare = 0.2

// narrows reports whether it helps to offer a value of a facet for a number of results.
func narrows(facet core.Facet, c core.FacetCount, total int64) bool {
	switch {
	case facet == core.FacetTool:
		return c.Count > 1 && float64(c.Count) >= minToolShare*float64(total)
	case facet == core.FacetPublisher:
		return c.Count > 1
	case facet == core.FacetSecurity: // Ten steps are too many to choose from.
		return slices.Contains(securitySteps, c.Value)
	case facet == core.FacetHealth:
		return c.Value != string(core.Health("").OrUnknown())
	}

	return true
}

// narrow fills in facets and the filters that are on. Every choice has an address.
func (v *resultsView) narrow(path string, params url.Values, found *search.Page) {
	for _, t := range searchFacets {
		if t.facet == v.Fixed {
			continue
		}

		f := facetGroup{Name: string(t.facet), Label: t.label}

		chosen := found.Filter[t.facet]
		counts := slices.DeleteFunc(slices.Clone(found.Facets[t.facet]), func(c core.FacetCount) bool {
			inAll := len(chosen) == 0 && int64(c.Count) >= found.Total
			return !slices.Contains(chosen, c.Value) && (inAll || !narrows(t.facet, c, found.Total))
		})

		if t.facet == core.FacetSecurity {
			slices.Reverse(counts)
		}

		for _, on := range chosen {
			if !slices.ContainsFunc(counts, func(c core.FacetCount) bool { return c.Value == on }) {
				counts = append([]core.FacetCount{{Value: on}}, counts...)
			}
		}

		var shown []core.FacetCount

		for i, c := range counts {
			if i < shownValues || slices.Contains(chosen, c.Value) {
				shown = append(shown, c)
			}
		}

		if len(shown) == 0 {
			continue
		}

		with := ui.Adding(path, params, f.Name)

		for _, c := range shown {
			value := facetValue{
				Value:    c.Value,
				Label:    ui.FacetLabel(t.facet, c.Value),
				Count:    int64(c.Count),
				Selected: slices.Contains(chosen, c.Value),
			}
			if value.Selected {
				value.URL = address(path, ui.Toggled(params, f.Name, c.Value))
				v.Chosen = append(v.Chosen, view.Choice{Label: t.label + ": " + value.Label, URL: value.URL})
			} else {
				value.URL = with(c.Value)
			}

			f.Values = append(f.Values, value)
		}

		v.Facets = append(v.Facets, f)
	}

	for _, f := range core.Facets {
		if slices.ContainsFunc(searchFacets, func(t facetHeading) bool { return t.facet == f }) {
			continue
		}

		for _, on := range found.Filter[f] {
			v.Chosen = append(v.Chosen, view.Choice{Label: string(f) + ": " + on, URL: address(path, ui.Toggled(params, string(f), on))})
		}
	}
}
