package web

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// Values of the parameter "passkey" of /login/confirm.
const (
	demandPasskey     = "1"
	passkeyOrRecovery = "or-recovery"
)

// confirmOr sends the user to confirm and then to next, if that is what err asks for. Otherwise it returns err.
func (s *site) confirmOr(w http.ResponseWriter, err error, next string) error {
	switch to := "/login/confirm?next=" + url.QueryEscape(next); {
	case errors.Is(err, auth.ErrConfirm):
		return s.redirect(w, http.StatusSeeOther, to)
	case errors.Is(err, auth.ErrConfirmPasskey):
		return s.redirect(w, http.StatusSeeOther, to+"&passkey="+passkeyOrRecovery)
	}

	return err
}

// confirmLogin asks a user who is signed in to prove again who they are.
func (s *site) confirmLogin(w http.ResponseWriter, r *http.Request) error {
	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	query, actor := r.URL.Query(), visitorOf(r)
	demand := cmp.Or(query.Get("passkey"), "0")

	v := &loginView{User: actor.Name, Next: localPath(cmp.Or(form.Get("next"), query.Get("next"))), Action: "/login/confirm?passkey=" + url.QueryEscape(demand)}
	if actor.Anonymous() {
		return s.redirect(w, http.StatusSeeOther, "/login?next="+url.QueryEscape(v.Next))
	}

	if r.Method != http.MethodPost {
		return s.showConfirm(w, r, http.StatusOK, v, demand)
	}

	p := proofOf(form)
	if demand == demandPasskey && p.Passkey == "" {
		v.Problem = "This action requires a passkey."
		return s.showConfirm(w, r, http.StatusUnauthorized, v, demand)
	}

	err = s.attempt(r, actor.Name, func() error { return s.Auth.Confirm(r.Context(), actor, p) })
	if v.Problem = refusedProof(err); v.Problem != "" {
		return s.showConfirm(w, r, http.StatusUnauthorized, v, demand)
	}

	if err != nil {
		return err
	}

	s.renewScopes(w, actor)

	return s.redirect(w, http.StatusSeeOther, v.Next)
}

// renewScopes drops the access token of an administrator whose session may just have gained a second factor. The next request
// gets a token with the admin scope.
func (s *site) renewScopes(w http.ResponseWriter, actor core.Actor) {
	if actor.Role == core.RoleAdmin && !actor.Admin() {
		s.setCookie(w, accessCookie, "", -1)
	}
}

func (s *site) showConfirm(w http.ResponseWriter, r *http.Request, status int, v *loginView, demand string) (err error) {
	ctx, actor := r.Context(), visitorOf(r)
	v.Frame = s.frame(r, "Confirm access", "", "")

	if v.Passkey, err = s.Auth.ConfirmChallenge(ctx, actor); err != nil {
		return err
	}

	acc, err := s.Auth.Account(ctx, actor)
	if err != nil {
		return err
	}

	f, err := s.Auth.FactorsOf(ctx, acc.ID)
	if err != nil {
		return err
	}

	switch {
	case demand == demandPasskey:
		v.LackPasskey = v.Passkey == nil
	case f.Strongest > core.OneFactor:
		v.Code = codeLabel(f.TOTP && demand != passkeyOrRecovery)
	case acc.PasswordHash != "" && !s.Auth.ProvidersOnly():
		v.Password = true
	default:
		v.Providers = s.providerLinks(v.Next, "&confirm=1")
	}

	return s.show(w, r, status, proofPage(v))
}
