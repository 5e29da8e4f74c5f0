package web

import (
	"net/http"

	"github.com/mcphub/mcphub/internal/hub/auth/people"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
	"github.com/mcphub/mcphub/internal/hub/web/brand"
)

// AccountsConfig says whose hub this is, and lets administrators manage its accounts.
type AccountsConfig struct {
	Brand         brand.Brand
	RequireSignIn bool // RequireSignIn only changes what pages offer. The API is the outer router, and enforces it.
	People        *people.Service
	SCIM          *scim.Service // SCIM may be nil.
}

// SignedIn reports whether the cookies of a request have a session, which it renews if needed. The result carries the visitor.
func (h handler) SignedIn(w http.ResponseWriter, r *http.Request) (*http.Request, bool) {
	return h.site.InSession(w, r)
}
