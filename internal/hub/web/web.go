// Package web is the site of the hub. Its pages are rendered on the server, work without JavaScript, and load nothing from
// other hosts. Each feature has a type with its routes and the services that it uses. social, signin, account, and admin have the other pages,
// view and ui what all pages share, and the remaining packages single parts of pages.
package web

import (
	"net/http"
	"net/url"
	"path"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

//go:generate go tool templ generate

// Handler serves the pages of a site. Paths come without the site's prefix.
type Handler struct {
	site   *view.Site
	pages  http.Handler
	routes []string
}

// New returns a handler for the pages of some features.
func New(site *view.Site, features ...view.Feature) *Handler {
	mux := &listedMux{ServeMux: http.NewServeMux()}
	for _, feature := range features {
		feature.Routes(mux)
	}

	mux.Handle("GET /assets/", site.UI.Assets)
	mux.ServeMux.HandleFunc("/", site.Page(site.NotFound))

	site.Pages = mux

	guard := http.NewCrossOriginProtection()
	if u, err := url.Parse(site.BaseURL); err == nil && u.Host != "" {
		_ = guard.AddTrustedOrigin(u.Scheme + "://" + u.Host) // An origin that cannot be parsed stays untrusted.
	}

	guard.SetDenyHandler(site.Page(site.Foreign))

	return &Handler{site: site, pages: guard.Handler(mux), routes: mux.routes}
}

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = r.WithContext(core.SeeingPublic(r.Context())) // Only cookies count, since pages without them are cached.

	if p := r.URL.Path; path.Clean(p) != p { // The mux would redirect to the clean path, without the hub's prefix.
		h.site.Page(h.site.NotFound)(w, r)
		return
	}

	h.pages.ServeHTTP(w, r)
}

// Routes returns the patterns of all pages and forms.
func (h *Handler) Routes() []string { return h.routes }

// SignedIn reports whether the cookies of a request have a session, which it renews if needed. The result carries the visitor.
func (h *Handler) SignedIn(w http.ResponseWriter, r *http.Request) (*http.Request, bool) {
	return h.site.InSession(w, r)
}

// KeepForm implements api.Pages.
func (h *Handler) KeepForm(r *http.Request) string { return h.site.KeepForm(r) }
