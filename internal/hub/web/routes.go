package web

import (
	"cmp"
	"net/http"

	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Paths are the addresses of pages, as patterns of internal/hub/api's router. Of those, Forms take POST.
func Paths() (pages, forms []string) {
	both := []string{"/servers/*path", "/setup", "/login", "/login/*path", "/signup", "/signup/*path", "/account", "/account/*path",
		"/authorize", "/device", "/unsubscribe", "/manage/*path", "/orgs/*path", "/admin", "/admin/*path", "/security/*path",
		"/discussions/*path", "/collections/*path", "/report"}

	return append([]string{"/", "/search", "/suggest", "/compare", "/servers", "/categories", "/categories/:use", "/publishers/:scope",
		"/capabilities", "/capabilities/*path", "/start", "/start/:host", "/docs", "/docs/:page", "/docs/api/:operation", "/security",
		"/feed.atom", "/feeds/:feed", "/sitemap.xml", "/sitemaps/:part", "/robots.txt", "/.well-known/security.txt", "/opensearch.xml", "/favicon.ico", "/card.png",
		"/discussions", "/discussions.atom", "/collections", "/status", "/status.atom", "/status/*path", "/assets/*file",
		"/logo", "/terms", "/privacy"}, both...), append(both, "/logout")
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

// Each of these types has the pages about one topic.
type (
	catalogPages  struct{ *site }
	serverPages   struct{ *site }
	feedPages     struct{ *site }
	docsPages     struct{ *site }
	securityPages struct{ *site }
	reviewPages   struct{ *site }
)

func (s *site) routes(mux view.Router) {
	catalogPages{s}.routes(mux)
	serverPages{s}.routes(mux)
	feedPages{s}.routes(mux)
	feedPages{s}.statusRoutes(mux)
	docsPages{s}.routes(mux)
	securityPages{s}.trustRoutes(mux)
	securityPages{s}.configurationRoutes(mux)
	securityPages{s}.approvedRoutes(mux)
	securityPages{s}.advisoryRoutes(mux)
	securityPages{s}.centerRoutes(mux)
	reviewPages{s}.approvalRoutes(mux)

	s.Brand.Routes(mux, s.Site)
	s.communityRoutes(mux)
	s.signedInRoutes(mux)
}

func (s catalogPages) routes(mux view.Router) {
	mux.HandleFunc("GET /{$}", s.Cached(s.home))
	mux.HandleFunc("GET /search", s.CachedIn(s.Searches, s.search))
	mux.HandleFunc("GET /suggest", s.Cached(s.suggest))
	mux.HandleFunc("GET /compare", s.Cached(s.sideBySide))
	mux.HandleFunc("GET /servers", s.Cached(s.browse))
	mux.HandleFunc("GET /categories", s.Cached(s.categories))
	mux.HandleFunc("GET /categories/{use}", s.Cached(s.category))
	mux.HandleFunc("GET /publishers/{scope}", s.Cached(s.publisher))
	mux.HandleFunc("GET /capabilities", s.Cached(s.capabilities))
	mux.HandleFunc("GET /capabilities/{type}/{name...}", s.Cached(s.capability))
}

func (s serverPages) routes(mux view.Router) {
	mux.HandleFunc("GET /servers/{ref}", s.Page(s.anyServer))
	mux.HandleFunc("GET /servers/{scope}/{name}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/{tab}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/{tab}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/try/{tool}", s.Page(s.try))
	mux.HandleFunc("POST /servers/{scope}/{name}/v/{version}/try/{tool}", s.Page(s.try))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/pictures/{picture}", s.ForVisitor(s.picture))
	mux.HandleFunc("GET /servers/{scope}/{name}/icon", s.ForVisitor(s.icon))
	mux.HandleFunc("GET /servers/{scope}/{name}/report", s.Page(s.reportForm))
	mux.HandleFunc("POST /servers/{scope}/{name}/report", s.Page(s.report))
	mux.HandleFunc("GET /servers/{scope}/{name}/compare", s.Cached(s.compare))
	mux.HandleFunc("GET /servers/{scope}/{name}/card.png", s.Cached(feedPages(s).serverCard))
	mux.HandleFunc("GET /servers/{scope}/{name}/versions.atom", s.Cached(feedPages(s).versionsFeed))
	mux.HandleFunc("GET /servers/{scope}/{name}/changes.atom", s.Cached(feedPages(s).serverHistoryFeed))
	mux.HandleFunc("GET /servers/{scope}/{name}/badge/{kind}", s.Cached(feedPages(s).badge))
}

func (s feedPages) routes(mux view.Router) {
	mux.HandleFunc("GET /feed.atom", s.Cached(s.changesFeed))
	mux.HandleFunc("GET /feeds/{feed}", s.Cached(s.feed))
	mux.HandleFunc("GET /sitemap.xml", s.Cached(s.sitemapIndex))
	mux.HandleFunc("GET /sitemaps/{part}", s.Cached(s.sitemap))
	mux.HandleFunc("GET /robots.txt", s.Cached(s.robots))
	mux.HandleFunc("GET /opensearch.xml", s.Cached(s.openSearch))
	mux.HandleFunc("GET /card.png", s.Cached(s.homeCard))
	mux.HandleFunc("GET /favicon.ico", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, cmp.Or(s.UI.Brand.Logo, s.UI.Asset("mark.svg")), http.StatusFound)
	})
}

func (s docsPages) routes(mux view.Router) {
	mux.HandleFunc("GET /start", s.Cached(s.start))
	mux.HandleFunc("GET /start/{host}", s.Cached(s.start))
	mux.HandleFunc("GET /docs", s.Cached(s.docs))
	mux.HandleFunc("GET /docs/api", s.Cached(s.apiIndex))
	mux.HandleFunc("GET /docs/api/{operation}", s.Cached(s.apiOperation))
	mux.HandleFunc("GET /docs/{page}", s.Cached(s.docs))
}
