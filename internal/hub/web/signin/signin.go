// Package signin has the pages with which people get into an account: setup, sign-up, sign-in, identity providers, and OAuth consent.
package signin

import (
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Pages serves the pages of this package.
type Pages struct {
	*view.Site

	Providers []Provider     // Signing in with a provider starts at /login/with/ID?next=PATH.
	SSO       *sso.Service   // SSO is nil without identity providers.
	OAuth     *oauth.Service // OAuth is nil if the hub is no OAuth server.
}

// Routes registers the pages.
func (s *Pages) Routes(mux view.Router) {
	mux.HandleFunc("GET /setup", s.Page(s.setupForm))
	mux.HandleFunc("POST /setup", s.Page(s.setup))

	s.loginRoutes(mux)
	s.signUpRoutes(mux)
	s.oauthRoutes(mux)
}
