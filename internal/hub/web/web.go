// Package web is the pages of the hub. They are drawn on the server, work without JavaScript, and load
// nothing from elsewhere. Parts of pages are in packages inside: ui (frame and parts), markdown, describe (manifests in
// words), explorer (the API), pictures (icons and images of publishers), svg (cards, badges, graphs), and static (what pages load).
package web

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/limiter"
	"github.com/mcphub/mcphub/internal/hub/playground"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/web/pictures"
	"github.com/mcphub/mcphub/internal/hub/web/static"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

//go:generate go tool templ generate

// Config is what the pages are made from.
type Config struct {
	OAuthConfig
	PublishingConfig
	TrustConfig
	AdvisoryConfig
	SecurityConfig

	Registry *registry.Service
	Search   *search.Service
	Auth     *auth.Service
	Cache    core.Cache                 // keeps drawn pages, nil for none
	Searches core.Cache                 // keeps pages of results, which cost most, so that many cheap pages do not push them out; nil for none
	Limiter  core.Limiter               // bounds guesses of passwords, nil for no bound
	Client   func(*http.Request) string // the caller's address, nil for that of the connection
	Now      func() time.Time

	McpmWays   func(context.Context) []McpmWay // the ways to get mcpm, the easiest first; nil or none: from its source
	OpenAPI    func() ([]byte, error)          // the document of the API; nil for no explorer
	Playground *playground.Service             // nil: tools cannot be tried
	TryAnyone  bool                            // by visitors without an account too
	Pictures   *pictures.Store                 // icons and pictures in readmes; nil to show none
	Rendering  *limiter.Limiter                // bounds how many pages are rendered at once, and searches with them; nil for no limit

	Settings []Setting // for administrators

	BaseURL string
	Prefix  string
	Version string
	Log     *slog.Logger
}

type site struct {
	Config
	ui        *ui.Site
	directory *registry.Directory
	manual    func() *manual // made when it is first asked for: it takes as long as half a start
	sessions  renewals
}

// Paths are the addresses of pages, as patterns of internal/hub/api's router. Of those, Forms take POST.
func Paths() (pages, forms []string) {
	both := []string{"/servers/*path", "/setup", "/login", "/login/*path", "/signup", "/signup/*path", "/account", "/account/*path",
		"/authorize", "/device", "/manage/*path", "/orgs/*path", "/admin", "/admin/*path", "/security/*path"}

	return append([]string{"/", "/search", "/suggest", "/servers", "/categories", "/categories/:use", "/publishers/:scope",
		"/capabilities", "/capabilities/*path", "/start", "/start/:host", "/docs", "/docs/:page", "/docs/api/:operation", "/security",
		"/feed.atom", "/feeds/:feed", "/sitemap.xml", "/sitemaps/:part", "/robots.txt", "/.well-known/security.txt", "/opensearch.xml", "/favicon.ico", "/card.png",
		"/assets/*file"}, both...), append(both, "/logout")
}

// router is where pages are registered.
type router interface {
	HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request))
}

// listedMux remembers its routes.
type listedMux struct {
	*http.ServeMux
	routes []string
}

// HandleFunc implements router.
func (m *listedMux) HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request)) {
	m.routes = append(m.routes, pattern)
	m.ServeMux.HandleFunc(pattern, handler)
}

type handler struct {
	http.HandlerFunc
	routes []string
}

// Routes returns the patterns of all pages and forms.
func (h handler) Routes() []string { return h.routes }

func (s *site) routes(mux router) {
	s.findRoutes(mux)
	s.serverRoutes(mux)
	s.machineRoutes(mux)
	s.accountRoutes(mux)
	s.keyRoutes(mux)
	s.oauthRoutes(mux)
	s.publisherRoutes(mux)
	s.dashboardRoutes(mux)
	s.manageRoutes(mux)
	s.organizationRoutes(mux)
	s.adminRoutes(mux)
	s.auditRoutes(mux)
	s.trustRoutes(mux)
	s.advisoryRoutes(mux)
	s.centerRoutes(mux)
}

// New makes the handler of all pages. Paths come without Config.Prefix.
func New(c Config) http.Handler {
	if c.Now == nil {
		c.Now = time.Now
	}

	s := &site{Config: c, directory: registry.NewDirectory(c.Registry), manual: sync.OnceValue(func() *manual { return newManual(c.Prefix) })}
	s.ui = &ui.Site{Prefix: c.Prefix, BaseURL: c.BaseURL, Version: c.Version, Assets: static.Load(), Now: c.Now, Icons: c.Pictures.Remote()}
	mux := &listedMux{ServeMux: http.NewServeMux()}
	s.routes(mux)
	mux.Handle("GET /assets/", s.ui.Assets)
	mux.ServeMux.HandleFunc("/", s.page(s.nothing))

	guard := http.NewCrossOriginProtection()
	if u, err := url.Parse(c.BaseURL); err == nil && u.Host != "" {
		_ = guard.AddTrustedOrigin(u.Scheme + "://" + u.Host) // an origin it cannot read stays untrusted
	}

	guard.SetDenyHandler(s.page(s.foreign))
	pages := guard.Handler(mux)

	return handler{routes: mux.routes, HandlerFunc: func(w http.ResponseWriter, r *http.Request) {
		r = r.WithContext(core.SeeingPublic(r.Context())) // only cookies count, since pages without them are cached

		if p := r.URL.Path; path.Clean(p) != p { // the mux would send it elsewhere, without our prefix
			s.page(s.nothing)(w, r)
			return
		}

		pages.ServeHTTP(w, r)
	}}
}

func (s *site) findRoutes(mux router) {
	mux.HandleFunc("GET /{$}", s.kept(s.home))
	mux.HandleFunc("GET /search", s.keptIn(s.Searches, s.search))
	mux.HandleFunc("GET /suggest", s.kept(s.suggest))
	mux.HandleFunc("GET /servers", s.kept(s.browse))
	mux.HandleFunc("GET /categories", s.kept(s.categories))
	mux.HandleFunc("GET /categories/{use}", s.kept(s.category))
	mux.HandleFunc("GET /publishers/{scope}", s.kept(s.publisher))
	mux.HandleFunc("GET /capabilities", s.kept(s.capabilities))
	mux.HandleFunc("GET /capabilities/{type}/{name...}", s.kept(s.capability))
	mux.HandleFunc("GET /start", s.kept(s.start))
	mux.HandleFunc("GET /start/{host}", s.kept(s.start))
	mux.HandleFunc("GET /docs", s.kept(s.docs))
	mux.HandleFunc("GET /docs/api", s.kept(s.apiIndex))
	mux.HandleFunc("GET /docs/api/{operation}", s.kept(s.apiOperation))
	mux.HandleFunc("GET /docs/{page}", s.kept(s.docs))
}

func (s *site) serverRoutes(mux router) {
	mux.HandleFunc("GET /servers/{ref}", s.page(s.anyServer))
	mux.HandleFunc("GET /servers/{scope}/{name}", s.kept(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/{tab}", s.kept(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}", s.kept(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/{tab}", s.kept(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/try/{tool}", s.page(s.try))
	mux.HandleFunc("POST /servers/{scope}/{name}/v/{version}/try/{tool}", s.page(s.try))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/pictures/{picture}", s.forVisitor(s.picture))
	mux.HandleFunc("GET /servers/{scope}/{name}/icon", s.forVisitor(s.icon))
	mux.HandleFunc("GET /servers/{scope}/{name}/report", s.page(s.reportForm))
	mux.HandleFunc("POST /servers/{scope}/{name}/report", s.page(s.report))
	mux.HandleFunc("GET /servers/{scope}/{name}/compare", s.kept(s.compare))
	mux.HandleFunc("GET /servers/{scope}/{name}/card.png", s.kept(s.serverCard))
	mux.HandleFunc("GET /servers/{scope}/{name}/versions.atom", s.kept(s.versionsFeed))
	mux.HandleFunc("GET /servers/{scope}/{name}/badge/{kind}", s.kept(s.badge))
}

func (s *site) machineRoutes(mux router) {
	mux.HandleFunc("GET /feed.atom", s.kept(s.changesFeed))
	mux.HandleFunc("GET /feeds/{feed}", s.kept(s.feed))
	mux.HandleFunc("GET /sitemap.xml", s.kept(s.sitemapIndex))
	mux.HandleFunc("GET /sitemaps/{part}", s.kept(s.sitemap))
	mux.HandleFunc("GET /robots.txt", s.kept(s.robots))
	mux.HandleFunc("GET /opensearch.xml", s.kept(s.openSearch))
	mux.HandleFunc("GET /card.png", s.kept(s.homeCard))
	mux.HandleFunc("GET /favicon.ico", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, s.ui.Asset("mark.svg"), http.StatusFound)
	})
}

// frame starts the frame of a page. path is its canonical address, "" for pages that search engines leave out.
func (s *site) frame(r *http.Request, title, description, path string) *ui.Frame {
	return &ui.Frame{Site: s.ui, Title: title, Description: oneLine(core.Plain(description), 200), Path: path, Image: "/card.png", Account: visitorOf(r).Name}
}

// oneLine makes one line of at most n characters of a text.
func oneLine(s string, n int) string {
	s = strings.Join(strings.Fields(s), " ")
	if r := []rune(s); len(r) > n {
		return strings.TrimRight(string(r[:n-1]), " ,.;:") + "…"
	}

	return s
}
