package web

import (
	"errors"
	"net/http"
	"net/url"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// OAuthConfig configures signing in with other providers, and the hub as a provider.
type OAuthConfig struct {
	Providers []Provider     // signing in with one starts at /login/with/ID?next=PATH
	SSO       *sso.Service   // nil for none
	OAuth     *oauth.Service // nil for none
}

// Provider is an identity provider with which users can sign in.
type Provider struct{ ID, Name string }

func (s *site) oauthRoutes(mux router) {
	if s.OAuth == nil || s.SSO == nil {
		return
	}

	mux.HandleFunc("GET /authorize", s.page(s.forSignedIn(s.authorize)))
	mux.HandleFunc("POST /authorize", s.page(s.forSignedIn(s.authorize)))
	mux.HandleFunc("GET /device", s.page(s.forSignedIn(s.device)))
	mux.HandleFunc("POST /device", s.page(s.forSignedIn(s.decideDevice)))

	mux.HandleFunc("GET /login/with/{provider}", s.page(s.toProvider))
	mux.HandleFunc("GET /login/with/{provider}/callback", s.page(s.fromProvider))

	mux.HandleFunc("GET /account/connections", s.page(s.connections))
	mux.HandleFunc("POST /account/connections/link", s.page(s.changeConnections(s.linkProvider)))
	mux.HandleFunc("POST /account/connections/unlink", s.page(s.changeConnections(s.unlinkProvider)))
	mux.HandleFunc("POST /account/connections/revoke", s.page(s.changeConnections(s.revokeApplication)))
}

// forSignedIn has visitors sign in, or confirm who they are if the page requires it, and then return to the same URL.
func (s *site) forSignedIn(fn pageFunc) pageFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		back := "?next=" + url.QueryEscape(r.URL.RequestURI())
		if visitorOf(r).Anonymous() {
			return s.redirect(w, http.StatusSeeOther, "/login"+back)
		}

		err := fn(w, r)
		if errors.Is(err, auth.ErrConfirm) {
			return s.redirect(w, http.StatusSeeOther, "/login/confirm"+back)
		}

		return err
	}
}

// leaveHub sends the browser to another site or application.
func leaveHub(w http.ResponseWriter, address string) error {
	w.Header().Set("Location", address)
	w.WriteHeader(http.StatusSeeOther)

	return nil
}

type consentView struct {
	*ui.Frame
	Request *oauth.Request
	Action  string // path of the form
	Problem string
	Return  string // URL that tells the application about the problem
}

func (s *site) authorize(w http.ResponseWriter, r *http.Request) error {
	req, err := s.OAuth.Request(r.Context(), r.URL.Query())
	if req == nil {
		return err
	}

	// Anyone can register a redirect URI, so the hub only goes there after a click.
	if err != nil {
		v := &consentView{Frame: s.frame(r, "Invalid request", "", ""), Request: req, Problem: err.Error(), Return: s.OAuth.Failure(req, oauth.CodeOf(err))}
		return s.show(w, r, http.StatusBadRequest, badAuthorizationPage(v))
	}

	if r.Method != http.MethodPost {
		allowFormsToLeave(w)
		return s.askForConsent(w, r, req, r.URL.RequestURI())
	}

	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	address, err := s.OAuth.Decide(r.Context(), visitorOf(r), req, form.Get("decision") == "allow")
	if err != nil {
		return err
	}

	return leaveHub(w, address)
}

func (s *site) askForConsent(w http.ResponseWriter, r *http.Request, req *oauth.Request, action string) error {
	if err := s.OAuth.MayGrant(r.Context(), visitorOf(r), req.Access); err != nil {
		return err
	}

	return s.show(w, r, http.StatusOK, consentPage(&consentView{Frame: s.frame(r, "Authorize "+req.Client.Name, "", ""), Request: req, Action: action}))
}

func (s *site) device(w http.ResponseWriter, r *http.Request) error {
	v := &consentView{Frame: s.frame(r, "Connect a device", "", "")}

	typed := r.URL.Query().Get("code")
	if typed == "" {
		return s.show(w, r, http.StatusOK, devicePage(v))
	}

	req, err := s.OAuth.Device(r.Context(), visitorOf(r), typed)
	if core.KindOf(err) == core.NotFound {
		v.Problem = err.Error()
		return s.show(w, r, http.StatusNotFound, devicePage(v))
	}

	if err != nil {
		return err
	}

	return s.askForConsent(w, r, req, "/device?code="+req.UserCode)
}

func (s *site) decideDevice(w http.ResponseWriter, r *http.Request) error {
	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	approved := form.Get("decision") == "allow"
	if err := s.OAuth.DecideDevice(r.Context(), visitorOf(r), r.URL.Query().Get("code"), approved); err != nil {
		return err
	}

	title := "Request denied"
	if approved {
		title = "Device connected"
	}

	return s.show(w, r, http.StatusOK, deviceDonePage(s.frame(r, title, "", "")))
}
