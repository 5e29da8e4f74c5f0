package web

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/registry/enrichment"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const (
	maxCompared   = 4
	maxCandidates = 6
)

// ComparisonPages show servers side by side.
type ComparisonPages struct {
	*view.Site

	Profiles *enrichment.Service // Profiles may be nil.
	Security *scans.Service      // Security may be nil.
}

// Routes implements view.Feature.
func (s *ComparisonPages) Routes(mux view.Router) {
	mux.HandleFunc("GET /compare", s.Cached(s.sideBySide))
}

// sideBySideView compares servers.
type sideBySideView struct {
	*ui.Frame
	Columns    []column
	Notices    []string
	Find       string
	Candidates []*core.Server // Candidates can be added. They match Find, or resemble the first server.
}

// column is a version of one server.
type column struct {
	*core.Server
	Profile     enrichment.Profile
	Rating      core.Rating // Rating is that of the version.
	Asks        []describe.Ask
	Needs       []string
	Tools       []core.Capability
	Installable bool
	Undeclared  bool // It runs on the machine, and its catalog has no permissions.

	VersionLicense string
}

// comparisonPath returns the page that compares servers.
func comparisonPath(servers ...*core.Server) string {
	params := url.Values{}
	for _, srv := range servers {
		params.Add("server", srv.Name.String())
	}

	return address("/compare", params)
}

// servers returns the compared servers, except for one, which may be nil.
func (v *sideBySideView) servers(except *core.Server) (list []*core.Server) {
	for _, c := range v.Columns {
		if c.Server != except {
			list = append(list, c.Server)
		}
	}

	return list
}

func (v *sideBySideView) has(srv *core.Server) bool {
	return slices.ContainsFunc(v.Columns, func(c column) bool { return c.ID == srv.ID })
}

func (s *ComparisonPages) sideBySide(w http.ResponseWriter, r *http.Request) error {
	v := &sideBySideView{Frame: s.Frame(r, "Compare servers", "Compare MCP servers side by side.", ""), Find: view.CleanQuery(r.URL.Query().Get("q"))}
	v.Section = "browse"

	names, more := core.First(r.URL.Query()["server"], maxCompared)
	if more > 0 {
		v.Notices = append(v.Notices, "Up to 4 servers can be compared, so the last "+core.Plural(more, "server")+" had to be left out.")
	}

	for _, name := range names {
		c, err := s.column(r.Context(), strings.TrimPrefix(view.CleanQuery(name), "@"))

		kind := core.KindOf(err)
		switch {
		case kind == core.NotFound || kind == core.Invalid:
			v.Notices = append(v.Notices, "No server named “"+view.OneLine(name, 100)+"” was found.")
		case err != nil:
			return err
		case !v.has(c.Server):
			v.Columns = append(v.Columns, c)
		}
	}

	if err := s.candidates(r.Context(), v); err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, sideBySidePage(v))
}

func (s *ComparisonPages) column(ctx context.Context, name string) (c column, err error) {
	srv, err := s.Registry.Server(ctx, name)
	if err != nil {
		return c, err
	}

	version, err := s.Registry.VersionOf(ctx, srv, "latest")
	if err != nil {
		return c, err
	}

	return s.columnOf(ctx, srv, version)
}

// columnOf describes a version, which need not be the latest.
func (s *ComparisonPages) columnOf(ctx context.Context, srv *core.Server, version *core.Version) (c column, err error) {
	m, _, err := manifest.Parse(version.Manifest)
	if err != nil {
		return c, err
	}

	if c.Rating, err = s.Security.Rating(ctx, version); err != nil {
		return c, err
	}

	if c.Profile, err = s.Profiles.Of(ctx, srv, version); err != nil {
		return c, err
	}

	page := &serverView{Server: srv, Version: c.Profile.Complete(version), Manifest: m, Inputs: describe.Inputs(m)}
	c.Asks = describe.Asks(m)
	c.Needs = page.required()
	c.Tools = page.ofType(core.Tool)
	c.Installable = page.installable()
	c.Server = srv
	c.Undeclared = page.undeclared()
	c.VersionLicense = m.License

	if c.VersionLicense == "" && version.Latest {
		c.VersionLicense = srv.License
	}

	return c, nil
}

func (s *ComparisonPages) candidates(ctx context.Context, v *sideBySideView) (err error) {
	switch {
	case len(v.Columns) == maxCompared:
	case v.Find != "":
		found, err := s.Search.Find(ctx, search.Query{Text: v.Find, Limit: maxCandidates, Unexplained: true})
		if err != nil {
			return err
		}

		for _, res := range found.Results {
			v.Candidates = append(v.Candidates, res.Server)
		}
	case len(v.Columns) > 0:
		if v.Candidates, err = s.Search.Related(ctx, v.Columns[0].Server, maxCandidates); err != nil {
			s.Log.WarnContext(ctx, "related servers", "error", err) // The page is useful without them.
		}
	}

	v.Candidates = slices.DeleteFunc(slices.Clone(v.Candidates), v.has)

	return nil
}

var comparedFacts = []string{
	"Description", "Security", "Health", "Permissions", "Requires", "Tools", "Token cost", "Released", "Installs", "Rating", "GitHub", "License", "Install",
}

// facts returns the rows in which at least one server has a value.
func (v *sideBySideView) facts() []string {
	return slices.DeleteFunc(slices.Clone(comparedFacts), func(fact string) bool {
		return !slices.ContainsFunc(v.Columns, func(c column) bool { return c.has(fact) })
	})
}

func (c column) has(fact string) bool {
	switch fact {
	case "Health":
		return c.Health.OrUnknown() != core.HealthUnknown
	case "Requires":
		return c.runsOn() != "" || len(c.Needs) > 0
	case "Tools":
		return len(c.Tools) > 0
	case "Token cost":
		return core.ToolTokens(c.Tools) > 0
	case "Released":
		return !c.ReleasedAt.IsZero()
	case "Installs":
		return c.Installs > 0
	case "Rating":
		return c.Reception.Ratings > 0
	case "GitHub":
		return c.Profile.Repository.Found
	case "License":
		return c.License != ""
	}

	return true
}

// toolsText returns a text such as "8 tools, 1 destructive".
func (c column) toolsText() string {
	if len(c.Tools) == 0 {
		return "None listed"
	}

	text := core.Plural(len(c.Tools), "tool")
	readOnly := 0
	destructive := 0

	for _, tool := range c.Tools {
		if a := tool.Annotations; a != nil && a.ReadOnly {
			readOnly++
		} else if a != nil && a.Destructive {
			destructive++
		}
	}

	if readOnly > 0 {
		text += ", " + core.Thousands(readOnly) + " read-only"
	}

	if destructive > 0 {
		text += ", " + core.Thousands(destructive) + " destructive"
	}

	return text
}

// runsOn says what the machine needs.
func (c column) runsOn() string {
	return map[string]string{"node": "Node.js", "python": "Python", "docker": "Docker or Podman"}[c.Latest.Runtime]
}
