package web

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

type category = registry.Category

// listSorts are the orders in which all servers can be listed without the search index. The search has the others.
var listSorts = []core.SearchSort{core.ByRelevance, core.ByInstalls, core.ByName, core.ByUpdated, core.ByScore}

// sortedServers returns a page of servers in one of listSorts.
func (s *CatalogPages) sortedServers(ctx context.Context, sort core.SearchSort, q core.ServerQuery) ([]*core.Server, error) {
	if sort == core.ByRelevance || sort == core.ByName {
		return s.Registry.Directory().Browse(ctx, asShown(sort), q)
	}

	q.Sort = core.Sort(sort)

	return s.Registry.Servers(ctx, q)
}

// list fills v with one page of servers from the store. Its filter links lead to the search page.
func (s *CatalogPages) list(r *http.Request, path string, q core.ServerQuery, v *resultsView) error {
	params := r.URL.Query()
	shown := shownPages(params)

	q.Limit = shown*pageSize + 1
	q.After = ui.ParsePlace(params.Get("after"))
	if q.After != nil { // This page continues a list.
		q.Limit = pageSize + 1
	}

	unused, err := s.unusedSorts(r.Context())
	if err != nil {
		return err
	}

	chosen := sortOf(params)
	if !slices.Contains(listSorts, chosen) {
		chosen = core.ByRelevance
	}

	rows, err := s.sortedServers(r.Context(), chosen, q)
	if err != nil {
		return err
	}

	v.Section = "browse"
	v.Total = -1

	base := url.Values{}
	if q.Scope != "" {
		base.Set(string(core.FacetPublisher), q.Scope)
	}

	found, err := s.Search.Find(r.Context(), search.Query{Filter: filterOf(base), Limit: 1, Facets: facetNames()})
	if err != nil {
		return err
	}

	v.narrow("/search", base, found)
	v.Chosen = nil

	v.offerSorts(chosen, false, unused, func(sort core.SearchSort) string {
		if slices.Contains(listSorts, sort) {
			return address(path, ui.With(params, "sort", string(sort)))
		}

		return address("/search", ui.With(base, "sort", string(sort)))
	})

	if len(rows) == q.Limit {
		rows = rows[:len(rows)-1]
		last := rows[len(rows)-1]

		at := ui.Place{Name: last.Name, Micros: last.UpdatedAt.UnixMicro(), Number: last.Installs}
		if chosen == core.ByScore {
			at.Number = int64(last.Score)
		}

		next := ui.With(params, "after", at.String())
		if shown < maxShown {
			next.Set("shown", strconv.Itoa(shown+1))
		}

		v.More = after(path, params, shown, address(path, next))
	}

	if q.After != nil {
		v.Previous = address(path, ui.Kept(params))
	} else if v.More.URL == "" {
		v.Total = int64(len(rows))
	}

	v.First = (shown-1)*pageSize + 1
	if q.After == nil {
		v.First = 1
	}

	if q.Scope != "" {
		for _, srv := range rows {
			v.Hits = append(v.Hits, hit{Server: srv})
		}

		return nil
	}

	merged, err := s.Search.WithoutCopies(r.Context(), rows)
	if err != nil {
		return err
	}

	for _, res := range merged {
		v.Hits = append(v.Hits, hit{Server: res.Server, Also: res.Also})
	}

	return nil
}

func (s *CatalogPages) browse(w http.ResponseWriter, r *http.Request) error {
	if len(filterOf(r.URL.Query())) > 0 || r.URL.Query().Get("q") != "" || slices.Contains(core.RankedSorts, core.SearchSort(r.URL.Query().Get("sort"))) {
		return s.Redirect(w, http.StatusSeeOther, address("/search", ui.Kept(r.URL.Query())))
	}

	v := &resultsView{Frame: s.Frame(r, "All servers", "Browse all MCP servers on this hub.", "/servers"), Heading: "All servers"}

	v.Feed = "/feed.atom"
	if err := s.list(r, "/servers", core.ServerQuery{}, v); err != nil {
		return err
	}

	o, err := s.Registry.Directory().Overview(r.Context())
	if err != nil {
		return err
	}

	v.Total = o.Servers

	return s.Show(w, r, http.StatusOK, resultsPage(v))
}

func (s *CatalogPages) publisher(w http.ResponseWriter, r *http.Request) error {
	given := r.PathValue("scope")

	scope := strings.TrimPrefix(given, "@")
	if current, err := s.Registry.CurrentScope(r.Context(), scope); err == nil && !strings.EqualFold(current, scope) {
		scope = current
	} else if err != nil && core.KindOf(err) != core.Invalid {
		return err
	}

	spelled := strings.TrimSuffix(core.Name(scope+"/x").String(), "/x")

	path := "/publishers/" + url.PathEscape(spelled)
	if given != spelled {
		return s.Redirect(w, http.StatusMovedPermanently, path)
	}

	v := &resultsView{
		Frame:   s.Frame(r, spelled, "MCP servers published by "+spelled+".", path),
		Heading: spelled,
		Lede:    "Servers from this publisher",
	}
	if err := s.list(r, path, core.ServerQuery{Scope: scope}, v); err != nil {
		return err
	}

	if len(v.Hits) == 0 && r.URL.Query().Get("after") == "" {
		return core.Errorf(core.NotFound, "No publisher named %s.", view.OneLine(spelled, 100)).WithHint("check the spelling")
	}

	return s.Show(w, r, http.StatusOK, resultsPage(v))
}

type categoriesView struct {
	*ui.Frame
	Categories []category
}

func (s *CatalogPages) categories(w http.ResponseWriter, r *http.Request) error {
	o, err := s.Registry.Directory().Overview(r.Context())
	if err != nil {
		return err
	}

	v := &categoriesView{Frame: s.Frame(r, "Categories", "Browse MCP servers by category.", "/categories"), Categories: o.Categories}
	v.Section = "browse"

	return s.Show(w, r, http.StatusOK, categoriesPage(v))
}

func (s *CatalogPages) category(w http.ResponseWriter, r *http.Request) error {
	c, ok := core.CategoryOf(r.PathValue("use"))
	if !ok {
		return core.Errorf(core.NotFound, "unknown category %.100q", r.PathValue("use")).WithHint("see /categories for all categories")
	}

	path := "/categories/" + c.Slug
	filter := filterOf(r.URL.Query())
	v := &resultsView{
		Frame:   s.Frame(r, c.Label, "MCP servers for "+strings.ToLower(c.Label)+".", path),
		Heading: c.Label,
		Lede:    "Based on the categories and keywords that publishers set.",
		Fixed:   core.FacetUse,
	}
	v.Section = "browse"
	filter[core.FacetUse] = []string{c.Slug}

	found, err := s.find(w, r, path, search.Query{Filter: filter}, v)
	if found == nil || err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, resultsPage(v))
}

type capabilitiesView struct {
	*ui.Frame
	Prefix string
	Types  []view.Choice
	Rows   []core.CapabilityCount
	Next   string
}

const capabilityRows = 100

func (s *CatalogPages) capabilities(w http.ResponseWriter, r *http.Request) error {
	params := r.URL.Query()
	q := core.CapabilityQuery{
		Type:   core.CapabilityType(params.Get("type")),
		Prefix: view.CleanQuery(params.Get("prefix")),
		Limit:  capabilityRows + 1,
	}
	v := &capabilitiesView{
		Frame: s.Frame(r, "Tools, resources, and prompts", "Browse the tools, resources, and prompts of MCP servers.", "/capabilities"), Prefix: q.Prefix,
	}
	v.Section = "browse"

	for _, t := range []view.Choice{{Label: "all"}, {Label: "tool"}, {Label: "resource"}, {Label: "prompt"}, {Label: "skill"}} {
		p := ui.With(params, "type", "")
		if t.Label != "all" {
			p.Set("type", t.Label)
		}

		t.URL = address("/capabilities", p)
		t.Selected = p.Get("type") == string(q.Type)
		v.Types = append(v.Types, t)
	}

	if n, name, ok := strings.Cut(params.Get("after"), " "); ok {
		kind, name, _ := strings.Cut(name, " ")
		if servers, err := strconv.Atoi(n); err == nil {
			q.After = &core.CapabilityCount{Servers: servers, Type: core.CapabilityType(kind), Name: name}
		}
	}

	rows, err := s.Registry.Capabilities(r.Context(), q)
	if err != nil {
		return err
	}

	if len(rows) > capabilityRows {
		rows = rows[:capabilityRows]
		last := rows[len(rows)-1]
		p := ui.Kept(params)
		p.Set("after", strconv.Itoa(last.Servers)+" "+string(last.Type)+" "+last.Name)
		v.Next = address("/capabilities", p)
	}

	v.Rows = rows

	return s.Show(w, r, http.StatusOK, capabilitiesPage(v))
}

type capabilityView struct {
	*ui.Frame
	Type  core.CapabilityType
	Name  string
	Total int
	Rows  []offer
}

// offer is a capability as one server declares it.
type offer struct {
	*core.Server
	Capability core.Capability
}

// capability shows the servers that offer one tool, resource or prompt.
func (s *CatalogPages) capability(w http.ResponseWriter, r *http.Request) error {
	kind := core.CapabilityType(r.PathValue("type"))
	name := r.PathValue("name")
	v := &capabilityView{
		Frame: s.Frame(r, string(kind)+" "+name, "MCP servers with the "+string(kind)+" "+name+".", capabilityPath(kind, name)),
		Type:  kind,
		Name:  name,
	}
	v.Section = "browse"

	counts, err := s.Registry.Capabilities(r.Context(), core.CapabilityQuery{Type: kind, Prefix: name, Limit: 500})
	if err != nil {
		return err
	}

	for _, c := range counts {
		if c.Type == kind && c.Name == name {
			v.Total = c.Servers
		}
	}

	if v.Total == 0 {
		return core.Errorf(core.NotFound, "No server has a %s named %s.", view.OneLine(string(kind), 20), view.OneLine(name, 100)).
			WithHint("check the spelling, including upper and lower case")
	}

	found, err := s.Search.Find(r.Context(), search.Query{Filter: core.Labels{kind.Facet(): {name}}, Limit: 40})
	if err != nil {
		return err
	}

	for _, hit := range found.Results {
		srv := hit.Server

		version, err := s.Registry.VersionWithToolsOf(r.Context(), srv, "latest")
		if err != nil {
			continue // The server was withdrawn in the meantime.
		}

		for _, c := range version.Capabilities {
			if c.Type == kind && c.Name == name {
				v.Rows = append(v.Rows, offer{srv, c})
			}
		}
	}

	return s.Show(w, r, http.StatusOK, capabilityPage(v))
}

func capabilityPath(kind core.CapabilityType, name string) string {
	return "/capabilities/" + url.PathEscape(string(kind)) + "/" + url.PathEscape(name)
}
