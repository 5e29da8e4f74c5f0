// Package api serves the JSON APIs of the hub: its own API at /api/v1 and the official MCP Registry API at /v0.1 (alias
// /v0), with OpenAPI documents generated from Go types, health checks and metrics. Each Feature converts requests to
// calls of its services, which check permissions. Errors become problem+json.
package api

import (
	"context"
	"log/slog"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humagin"
	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/prometheus/client_golang/prometheus"
)

// Config configures the middleware: authentication, rate limits, caches, logs, and metrics.
type Config struct {
	Auth          *auth.Service
	OAuth         *oauth.Service   // OAuth checks the tokens for /mcp. It may be nil.
	SCIM          *scim.Service    // SCIM checks the tokens of identity providers. It may be nil.
	Notary        *notary.Service  // Notary checks the codes of enrolled machines. It may be nil.
	Hosting       *hosting.Service // Hosting checks the credentials at endpoints, and those of runners.
	Ownership     *ownership.Service
	RequireSignIn bool // RequireSignIn closes all routes but openRoutes to visitors without an account.

	Limiter        core.Limiter
	RateLimit      int      // RateLimit limits the requests per minute from one address; 0 means no limit.
	KeyRateLimit   int      // KeyRateLimit limits the requests per minute of one account or key; 0 means no limit.
	TrustedProxies []string // TrustedProxies lists the networks whose X-Forwarded-For header is used.

	Registry  *registry.Service // Registry says when cached responses are outdated.
	Cache     core.Cache
	Searches  core.Cache // Searches keeps the responses of searches. The default is Cache.
	Caching   cdn.Policy
	Redirects cdn.Downloads

	Log         *slog.Logger
	AccessLog   bool // AccessLog logs all requests, not only changes and errors.
	Metrics     *prometheus.Registry
	HideMetrics bool                                    // HideMetrics is set if another address serves /metrics.
	Status      *status.Service                         // Status counts requests for the hub's own availability. It may be nil.
	NoteRoute   func(ctx context.Context, route string) // NoteRoute gets the route of each request, for traces. It may be nil.

	BaseURL    string // BaseURL is the public URL with its path, without a trailing slash.
	Prefix     string // Prefix is the path of BaseURL, such as "/hub".
	Version    string
	HealthOnly bool // HealthOnly leaves out all but Health and the metrics, for workers.

	Images http.Handler // Images serves the container registry under /v2. It may be nil.
	Pages  Pages        // Pages may be nil.

	// Describe is called with a function that returns the OpenAPI document, from which Pages make the API explorer. It may be nil.
	Describe func(document func() ([]byte, error))
}

// Pages is the site.
type Pages interface {
	http.Handler

	// Paths returns the routes for GET and for POST, as patterns of this package's router.
	Paths() (pages, forms []string)

	// SignedIn finds the session in the cookies of a request. The request that it returns has the visitor.
	SignedIn(w http.ResponseWriter, r *http.Request) (*http.Request, bool)

	// KeepForm stores the form of a visitor whose session has ended. It returns the page to open after signing in, or "".
	KeepForm(r *http.Request) string
}

// A Feature is a group of routes with the services that they use, such as Collections.
type Feature interface {
	routes(api *router)
}

// router is where a feature registers its routes.
type router struct {
	huma.API

	plain *gin.RouterGroup // plain takes the routes that the OpenAPI document does not describe.
	auth  *auth.Service
	log   *slog.Logger
}

// server has the middleware.
type server struct {
	Config
	features []Feature
	answers  *answers
	metrics  *metrics
	proxies  proxies
	advice   proxyAdvice
}

// New returns the handler for all routes of the hub.
func New(c Config, features ...Feature) (http.Handler, error) {
	proxies, err := parseProxies(c.TrustedProxies)
	if err != nil {
		return nil, err
	}

	gin.SetMode(gin.ReleaseMode)

	s := &server{Config: c, features: features, proxies: proxies, metrics: newMetrics(c.Metrics, c.Status)}
	s.answers = &answers{cache: c.Cache, searches: c.Searches, generation: c.Registry.Generation}
	engine := gin.New()
	engine.UseRawPath = true
	engine.UnescapePathValues = true // Server names contain %2F.
	engine.RedirectTrailingSlash = false
	engine.HandleMethodNotAllowed = true

	// The order matters: the request ID comes first, so that everything else can log it. Metrics include all middleware
	// that can respond. The caller is identified before rate limits apply. Caching is last. Responses that are already
	// cached skip all of this, see serveKept.
	engine.Use(s.requestID, s.measure, s.recoverPanic, s.adviseOnProxy, s.cors, s.cleanPath, s.identify, s.limit, s.view, s.gate, s.answers.record, nameContext)
	engine.NoRoute(s.noSCIMRoute, s.noPage, s.noRoute)
	engine.NoMethod(s.noSCIMRoute, s.noMethod)
	s.routes(engine)

	handler := s.withClient(engine)
	handler = s.withCaching(handler)
	handler = c.Redirects.Wrap(handler)
	handler = stripPrefix(c.Prefix, handler)

	return routed{Handler: handler, server: s, engine: engine}, nil
}

func (s *server) routes(engine *gin.Engine) {
	useProblems()

	api := s.newRouter(engine)
	if !s.HideMetrics {
		api.plain.GET("/metrics", s.metrics.handler())
	}

	for _, feature := range s.features {
		if _, isHealth := feature.(*Health); isHealth || !s.HealthOnly {
			feature.routes(api)
		}
	}

	if s.HealthOnly {
		return
	}

	api.plain.GET("/schemas/mcp.json", func(c *gin.Context) { c.Data(http.StatusOK, "application/schema+json", manifest.Schema()) })
	s.documentRoutes(api)

	if s.Pages == nil {
		return
	}

	pages, forms := s.Pages.Paths()
	for _, path := range pages {
		api.plain.GET(path, gin.WrapH(s.Pages))
	}

	for _, path := range forms {
		api.plain.POST(path, gin.WrapH(s.Pages))
	}
}

func (s *server) newRouter(engine *gin.Engine) *router {
	return &router{API: humagin.New(engine, s.humaConfig()), plain: engine.Group(""), auth: s.Auth, log: s.Log}
}

// noPage responds with an HTML page if a browser requests a missing path. Other clients get a problem from noRoute.
func (s *server) noPage(c *gin.Context) {
	path := c.Request.URL.Path
	fromBrowser := c.Request.Method == http.MethodGet && strings.Contains(c.GetHeader("Accept"), "text/html")
	ofAPI := strings.HasPrefix(path, "/v0") || strings.HasPrefix(path, "/api/")

	if s.Pages == nil || s.HealthOnly {
		return
	}

	if !fromBrowser || ofAPI {
		return
	}

	s.Pages.ServeHTTP(c.Writer, c.Request)
	c.Abort()
}

// ClientOf returns a function for the client network of a request, for rate limits. It trusts the forwarding headers of
// the given proxies.
func ClientOf(trusted []string) (func(*http.Request) string, error) {
	p, err := parseProxies(trusted)
	return func(r *http.Request) string { return network(p.client(r)) }, err
}

func (s *server) humaConfig() huma.Config {
	c := huma.DefaultConfig("mcphub", s.Version)
	c.CreateHooks = nil // A $schema member would change the published bytes.
	c.DocsPath = ""
	c.SchemasPath = ""
	c.OpenAPIPath = ""
	c.Formats = map[string]huma.Format{"application/json": jsonFormat, "json": jsonFormat}

	return c
}

// plainRequest handles HEAD like GET, for which net/http omits the body, preserves "+" in escaped paths, and
// accepts names of servers with a plain slash.
func plainRequest(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			r = r.WithContext(context.WithValue(r.Context(), keyHead, true))
			r.Method = http.MethodGet
		}

		if strings.Contains(r.URL.RawPath, "+") {
			u := *r.URL
			u.RawPath = strings.ReplaceAll(u.RawPath, "+", "%2B")
			r = r.WithContext(r.Context())
			r.URL = &u
		}

		h.ServeHTTP(w, joinName(r))
	})
}

// stripPrefix serves h with and without a path prefix: some proxies remove the prefix, and health checks request
// /readyz. Escaped names in the path stay unchanged.
func stripPrefix(prefix string, h http.Handler) http.Handler {
	if prefix == "" {
		return h
	}

	under := http.StripPrefix(prefix, h)

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == prefix {
			w.Header().Set("Cache-Control", noStore)
			http.Redirect(w, r, prefix+"/", http.StatusPermanentRedirect)

			return
		}

		if strings.HasPrefix(r.URL.Path, prefix+"/") {
			under.ServeHTTP(w, r)
			return
		}

		h.ServeHTTP(w, r)
	})
}
