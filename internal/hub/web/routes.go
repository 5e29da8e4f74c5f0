package web

import (
	"net/http"
)

// Paths implements api.Pages.
func (h *Handler) Paths() (pages, forms []string) {
	both := []string{"/servers/*path", "/setup", "/login", "/login/*path", "/signup", "/signup/*path", "/account", "/account/*path",
		"/authorize", "/device", "/unsubscribe", "/manage/*path", "/orgs/*path", "/admin", "/admin/*path", "/security/*path",
		"/discussions/*path", "/collections/*path", "/report", "/endpoints", "/endpoints/*path"}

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
