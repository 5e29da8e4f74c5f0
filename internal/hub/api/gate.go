package api

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// openRoutes are all that a visitor can reach on a hub that requires sign-in. They are paths, or patterns of the router. Those that
// end in a slash include the patterns below them.
var openRoutes = []string{
	// These routes sign users in and out, including through identity providers and from CI jobs.
	"/login", "/login/", "/logout", "/signup", "/signup/", "/setup", "/authorize", "/device", "/oauth/",
	"/api/v1/auth/", "/v0.1/auth/", "/v0/auth/", "/v2/token",

	// These requests carry a secret of their own.
	"/scim/v2/", "/api/v1/enrollment", "/api/v1/enrollment/", "/unsubscribe", "/feeds/inbox.atom",

	// Hosted endpoints and their runners always need a credential.
	wire.ConnectPrefix, runnerPrefix,

	// These are discovery documents. Enrolled machines need the public keys to check their configuration.
	"/.well-known/", "/api/v1/trust",

	// The sign-in page needs these.
	"/assets/", "/favicon.ico", "/logo", "/terms", "/privacy",

	// Users install mcpm before they can sign in with it.
	"/install.sh", "/install.ps1", "/api/v1/mcpm", "/api/v1/mcpm/:file",

	// A release is checked with these, and its pipeline has no account.
	"/healthz", "/readyz", "/v0.1/version",
}

func isOpen(route string) bool {
	return slices.ContainsFunc(openRoutes, func(open string) bool {
		return route == open || (strings.HasSuffix(open, "/") && strings.HasPrefix(route, open))
	})
}

// imageGuard is a container registry that refuses requests without an account, in the format of its protocol.
type imageGuard interface {
	RefuseAnonymous(w http.ResponseWriter, r *http.Request) (refused bool)
}

// gate refuses visitors without an account if the hub requires sign-in. It runs for every request, including those without a route.
func (s *server) gate(c *gin.Context) {
	if !s.RequireSignIn || s.HealthOnly {
		return
	}

	if isOpen(c.FullPath()) || slices.Contains(openRoutes, c.Request.URL.EscapedPath()) {
		return
	}

	ctx := c.Request.Context()
	if u, ok := ctx.Value(registryURLKey{}).(registryURL); ok && u.err == nil {
		return
	}

	if s.enrolledMachine(c) {
		return
	}

	actor, err := actorOf(ctx)
	if err == nil && !actor.Anonymous() && actor.AccountID != "anonymous" {
		return
	}

	if s.Pages != nil {
		if r, signedIn := s.Pages.SignedIn(c.Writer, c.Request); signedIn {
			c.Request = r
			return
		}
	}

	s.askToSignIn(c, err)
}

// enrolledMachine reports whether a request is for recalls or advisories and has a valid enrollment code. Recalls must reach a
// machine even after its user's login has expired. That is safe because they name no private server.
func (s *server) enrolledMachine(c *gin.Context) bool {
	code := proof.Code(c.GetHeader(wire.EnrollmentHeader))
	if code.Origin() == "" || s.Notary == nil || !slices.Contains([]string{"/api/v1/recalls", "/api/v1/mcpm/advisories/:digest"}, c.FullPath()) {
		return false
	}

	_, _, err := s.Notary.Enrolled(c.Request.Context(), code)

	return err == nil
}

// askToSignIn sends a browser to the sign-in page, and tells other clients what to do. rejected is the error of their credential, or nil.
func (s *server) askToSignIn(c *gin.Context, rejected error) {
	r := c.Request
	params := `error="invalid_token", `

	err := rejected
	if err == nil || !hasBearer(r) { // Other schemes may be meant for a proxy.
		params = ""
		err = core.Errorf(core.Unauthenticated, "the hub at %s requires sign-in", s.BaseURL).WithHint("sign in: mcpm login; or use an API key")
	}

	c.Header(wire.SignInHeader, "required")

	switch {
	case r.URL.Path == "/mcp":
		challenge(c, s.BaseURL, err, params)
	case s.Pages != nil && !hasBearer(r) && strings.Contains(r.Header.Get("Accept"), "text/html"):
		next := r.URL.RequestURI()
		if r.Method != http.MethodGet {
			next = cmp.Or(s.Pages.KeepForm(r), "/")
		}

		c.Redirect(http.StatusSeeOther, s.Prefix+"/login?next="+url.QueryEscape(next))
		c.Abort()
	default:
		sendProblem(c, err)
	}
}

// gateImages is gate for the container registry, which is in front of the router.
func (s *server) gateImages() http.Handler {
	if !s.RequireSignIn {
		return s.Images
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		guard, ok := s.Images.(imageGuard)
		switch {
		case !ok:
			imageProblem(w, http.StatusUnauthorized, "UNAUTHORIZED", "authentication required")
		case isOpen(r.URL.Path) || !guard.RefuseAnonymous(w, r):
			s.Images.ServeHTTP(w, r)
		}
	})
}
