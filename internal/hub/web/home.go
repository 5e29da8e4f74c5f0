package web

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
	"github.com/mcphub/mcphub/internal/lib/cache"
)

// CatalogPages are the home page, the search, and the lists of servers.
type CatalogPages struct {
	*view.Site

	Searches core.Cache // Searches keeps the expensive pages of results, so that many cheap pages do not evict them. It may be nil.
	McpmWays McpmWays

	receptions cache.Cache[core.Reception]
}

// Routes implements view.Feature.
func (s *CatalogPages) Routes(mux view.Router) {
	s.receptions = cache.New(cache.Options[core.Reception]{Max: 16, TTL: func(core.Reception) time.Duration { return receptionTTL }})

	mux.HandleFunc("GET /{$}", s.Cached(s.home))
	mux.HandleFunc("GET /search", s.CachedIn(s.Searches, s.search))
	mux.HandleFunc("GET /suggest", s.Cached(s.suggest))
	mux.HandleFunc("GET /servers", s.Cached(s.browse))
	mux.HandleFunc("GET /categories", s.Cached(s.categories))
	mux.HandleFunc("GET /categories/{use}", s.Cached(s.category))
	mux.HandleFunc("GET /publishers/{scope}", s.Cached(s.publisher))
	mux.HandleFunc("GET /capabilities", s.Cached(s.capabilities))
	mux.HandleFunc("GET /capabilities/{type}/{name...}", s.Cached(s.capability))
}

// homeView has the data of the home page.
type homeView struct {
	*ui.Frame
	registry.Overview
	Ways        []McpmWay
	SignUp      bool
	Popular     []*core.Server
	Chosen      bool // Chosen reports whether administrators chose the servers in Popular.
	Newest      []*core.Server
	Trending    []*core.Server // Trending has the servers with the most recent installs.
	Updated     []*core.Server
	Withdrawals []registry.Withdrawal
}

// examples are searches that find good matches in the starter catalog, too.
var examples = []string{"query a postgres database", "read and write files", "search the web"}

const (
	homeTiles      = 6
	homeShort      = 5
	homeCategories = 12
	trendDays      = 7
	maxInstalled   = 50 // maxInstalled is how many of the most installed servers are candidates for Popular.
)

func (s *CatalogPages) home(w http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	v := &homeView{Frame: s.Frame(r, s.UI.HubName(), "Find the right MCP server. Know what it does before it runs. Install it with one command.", "/")}
	v.Ways = s.McpmWays.orFromSource(ctx)
	v.SignUp = s.Auth.Registration.SignUpOffered()
	v.NoSearch = true
	v.Feed = "/feed.atom"
	v.Data = map[string]any{"@context": "https://schema.org", "@type": "WebSite", "name": s.UI.HubName(), "url": s.BaseURL + "/",
		"potentialAction": map[string]any{"@type": "SearchAction", "target": s.BaseURL + "/search?q={q}", "query-input": "required name=q"}}

	var err error
	if v.Overview, err = s.Registry.Directory().Overview(ctx); err != nil {
		return err
	}

	if v.Popular, err = s.Registry.Oversight.Featured(ctx); err != nil {
		return err
	}

	v.Chosen = len(v.Popular) > 0
	if !v.Chosen {
		if v.Popular, err = s.popular(ctx); err != nil {
			return err
		}
	}

	if v.Trending, err = s.Registry.Statistics.Trending(ctx, trendDays, homeShort); err != nil {
		return err
	}

	if err := s.newest(ctx, v); err != nil {
		return err
	}

	if v.Withdrawals, err = incidents(ctx, s.Registry.Directory(), 3); err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, homePage(v))
}

// popular returns the servers for the home page's tiles. It reads more candidates only if the first ones cannot fill the tiles.
func (s *CatalogPages) popular(ctx context.Context) ([]*core.Server, error) {
	installed, err := s.Registry.Servers(ctx, core.ServerQuery{Sort: core.SortInstalls, Limit: homeTiles})
	if err == nil && len(installed) == homeTiles && search.NeedsMoreCandidates(installed) {
		installed, err = s.Registry.Servers(ctx, core.ServerQuery{Sort: core.SortInstalls, Limit: maxInstalled})
	}

	if err != nil {
		return nil, err
	}

	return s.Search.Popular(ctx, installed, homeTiles)
}

// newest fills in the lists of new and updated servers. If all servers are new, as after the first import, mirrored servers do not
// count as new.
func (s *CatalogPages) newest(ctx context.Context, v *homeView) error {
	newest, err := s.Registry.Recommendable(ctx, v.Overview.Newest[:min(2*homeShort, len(v.Overview.Newest))]) //nolint:gocritic // The page links to the whole list.
	if err != nil {
		return err
	}

	if int64(v.NewThisWeek) == v.Servers {
		newest = slices.DeleteFunc(newest, (*core.Server).Mirrored)
	}

	if v.Newest, err = s.shortList(ctx, newest); err != nil {
		return err
	}

	updated, err := s.Search.Find(ctx, search.Query{Sort: core.ByReleased, Limit: homeShort, Unexplained: true})
	if err != nil {
		return err
	}

	for _, res := range updated.Results {
		if !res.Server.ReleasedAt.IsZero() {
			v.Updated = append(v.Updated, res.Server)
		}
	}

	return nil
}

// shortList returns the first few servers, one for each package.
func (s *CatalogPages) shortList(ctx context.Context, list []*core.Server) ([]*core.Server, error) {
	merged, err := s.Search.WithoutCopies(ctx, list)

	var out []*core.Server
	for _, res := range merged[:min(homeShort, len(merged))] { //nolint:gocritic // The page links to the whole list.
		out = append(out, res.Server)
	}

	return out, err
}
