package web

import (
	"github.com/mcphub/mcphub/internal/hub/web/account"
	"github.com/mcphub/mcphub/internal/hub/web/admin"
	"github.com/mcphub/mcphub/internal/hub/web/signin"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *site) signedInRoutes(mux view.Router) {
	signIn := &signin.Pages{Site: s.Site, Providers: s.Providers, SSO: s.SSO, OAuth: s.OAuth}
	signIn.Routes(mux)
	(&account.Pages{Site: s.Site, SignIn: signIn, Ownership: s.Ownership, Trusted: s.Trusted}).Routes(mux)
	(&admin.Pages{Site: s.Site, Ownership: s.Ownership, Settings: s.Settings}).Routes(mux)
}
