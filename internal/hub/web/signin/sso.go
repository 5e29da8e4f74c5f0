package signin

import (
	"errors"
	"net/http"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// providerCookie binds a visit to an identity provider to the browser that began it.
const providerCookie = "mcphub_provider"

// maxProviderCookie is the size of the largest cookie that browsers store, in bytes.
const maxProviderCookie = 4000

func (s *Pages) toProvider(w http.ResponseWriter, r *http.Request) error {
	purpose := sso.SignIn
	if cookieOf(r, signedOutCookie) != "" {
		purpose = sso.SignInAgain
	}

	if r.URL.Query().Get("confirm") == "1" && !view.Visitor(r).Anonymous() {
		purpose = sso.Confirm
	}

	return s.VisitProvider(w, r, r.PathValue("provider"), purpose, view.LocalPath(r.URL.Query().Get("next")))
}

func (s *Pages) VisitProvider(w http.ResponseWriter, r *http.Request, id string, purpose sso.Purpose, next string) error {
	address, secret, err := s.SSO.Begin(r.Context(), view.Visitor(r), id, purpose, next)
	if err != nil {
		return s.providerFailed(w, r, err)
	}

	if len(secret) > maxProviderCookie {
		return core.Errorf(core.TooLarge, "the address to return to is too long").WithHint("sign in first, and then open it again")
	}

	s.SetCookie(w, providerCookie, secret, sso.FlowTTL)

	return redirectOutside(w, address)
}

func (s *Pages) fromProvider(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("provider")
	actor := view.Visitor(r)
	actor.RequestID = w.Header().Get("X-Request-Id")

	result, err := s.SSO.Finish(r.Context(), actor, id, cookieOf(r, providerCookie), r.URL.Query())
	if err != nil {
		return s.providerFailed(w, r, err)
	}

	s.SetCookie(w, providerCookie, "", -1)

	if result.Account == nil {
		return s.Redirect(w, http.StatusSeeOther, result.Next)
	}

	s.setProviderCookie(w, id, signedOutCookie, "")
	s.setProviderCookie(w, id, hintCookie, result.Hint)

	return s.finishLogin(w, r, result.Account, result.Login, result.Next)
}

func (s *Pages) providerFailed(w http.ResponseWriter, r *http.Request, err error) error {
	if r.Method == http.MethodGet {
		s.logCause(w, r, "sign-in with a provider failed", err)
	}

	return err
}

// logCause logs the cause of an error, which the operator needs to fix the settings, and visitors must not see.
func (s *Pages) logCause(w http.ResponseWriter, r *http.Request, message string, err error) {
	if cause := errors.Unwrap(err); cause != nil {
		s.Log.Warn(message, "request_id", w.Header().Get("X-Request-Id"), "path", r.URL.Path, "error", view.OneLine(cause.Error(), 500))
	}
}
