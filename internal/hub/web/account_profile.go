package web

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func (s *site) profileRoutes(mux router) {
	mux.HandleFunc("GET /account", s.page(s.account))
	mux.HandleFunc("GET /account/export", s.page(s.exportAccount))

	for _, method := range []string{"GET", "POST"} {
		mux.HandleFunc(method+" /account/password", s.page(s.changePassword))
		mux.HandleFunc(method+" /account/email", s.page(s.changeEmail))
		mux.HandleFunc(method+" /account/email/verify", s.page(s.verifyEmail))
	}
}

// profileView is the page of an account, or one that changes its password or email address.
type profileView struct {
	*accountView
	Done        string
	Verified    bool
	Passwords   bool // the hub has them
	AskPassword bool // the form works without a confirmation
	Leaked      bool

	Email, Token, Next string
}

// ownPage starts a page about an account, like mineView, and reads its form. Who is not signed in comes back to the whole
// address of a GET. The view is nil if the request was answered.
func (s *site) ownPage(w http.ResponseWriter, r *http.Request, tab, title string) (*accountView, url.Values, error) {
	if visitorOf(r).Anonymous() && r.Method == http.MethodGet {
		return nil, nil, s.redirect(w, http.StatusSeeOther, "/login?next="+url.QueryEscape(r.URL.RequestURI()))
	}

	v, _, err := s.mineView(w, r, tab, title)
	if v == nil || err != nil {
		return nil, nil, err
	}

	if r.Method != http.MethodPost {
		return v, r.URL.Query(), nil
	}

	form, err := s.form(w, r)
	if err != nil {
		return nil, nil, err
	}

	return v, form, nil
}

func (s *site) account(w http.ResponseWriter, r *http.Request) error {
	frame, query, err := s.ownPage(w, r, "", "Your account")
	if frame == nil {
		return err
	}

	v := &profileView{accountView: frame, Passwords: !s.Auth.ProvidersOnly()}
	if v.Verified, err = s.Auth.EmailVerified(r.Context(), v.Who); err != nil {
		return err
	}

	_, err = s.Auth.PasswordOwner(r.Context(), visitorOf(r))
	v.AskPassword = err == nil

	switch {
	case query.Has("saved"):
		v.Done = "Password changed. Other sessions are signed out."
	case query.Has("verified"):
		v.Done = "Email address verified."
	}

	return s.show(w, r, http.StatusOK, accountPage(v))
}

func (s *site) changePassword(w http.ResponseWriter, r *http.Request) error {
	frame, form, err := s.ownPage(w, r, "", "Your account")
	if frame == nil {
		return err
	}

	actor := visitorOf(r)
	v := &profileView{accountView: frame, Leaked: form.Has("leaked"), Next: form.Get("next")}

	if _, err := s.Auth.PasswordOwner(r.Context(), actor); err != nil {
		return s.confirmOr(w, err, r.URL.RequestURI())
	}

	if r.Method != http.MethodPost {
		return s.show(w, r, http.StatusOK, passwordPage(v))
	}

	next := "/account?saved"
	if v.Next != "" && localPath(v.Next) != "/account" {
		next = v.Next
	}

	err = s.attempt(r, actor.Name, func() error { // who finds a browser signed in could guess
		session, err := s.Auth.ChangePassword(r.Context(), actor, form.Get("old"), form.Get("password"))
		if err != nil {
			return err
		}

		return s.enter(w, session, next)
	})
	if core.KindOf(err) != core.Invalid {
		return err
	}

	v.Problem, v.Errors = formErrors(err)

	return s.show(w, r, http.StatusUnprocessableEntity, passwordPage(v))
}

func (s *site) changeEmail(w http.ResponseWriter, r *http.Request) error {
	frame, form, err := s.ownPage(w, r, "", "Your account")
	if frame == nil {
		return err
	}

	if _, err := s.Auth.ConfirmedAccount(r.Context(), visitorOf(r)); err != nil {
		return s.confirmOr(w, err, "/account/email")
	}

	v := &profileView{accountView: frame, Email: strings.TrimSpace(form.Get("email"))}
	if r.Method != http.MethodPost {
		return s.show(w, r, http.StatusOK, emailPage(v))
	}

	if err := s.mayMail(r, v.Email); err != nil {
		return err
	}

	switch err := s.Auth.RequestEmail(r.Context(), visitorOf(r), v.Email); {
	case core.KindOf(err) == core.Invalid:
		v.Problem, v.Errors = formErrors(err)
		return s.show(w, r, http.StatusUnprocessableEntity, emailPage(v))
	case err != nil:
		return err
	}

	v.Done = "A link was sent to " + v.Email + ". Open it within 24 hours."

	return s.show(w, r, http.StatusOK, emailPage(v))
}

// verifyEmail changes nothing for a GET, since mail programs open links on their own.
func (s *site) verifyEmail(w http.ResponseWriter, r *http.Request) error {
	frame, form, err := s.ownPage(w, r, "", "Your account")
	if frame == nil {
		return err
	}

	v := &profileView{accountView: frame, Token: form.Get("token")}
	if v.Email, err = s.Auth.CheckEmail(r.Context(), visitorOf(r), v.Token); err != nil {
		return err
	}

	if r.Method != http.MethodPost {
		return s.show(w, r, http.StatusOK, verifyEmailPage(v))
	}

	if err := s.Auth.VerifyEmail(r.Context(), visitorOf(r), v.Token); err != nil {
		return err
	}

	return s.redirect(w, http.StatusSeeOther, "/account?verified")
}

// exportRate limits the exports of one account, since each searches the whole audit log.
var exportRate = core.Rate{Limit: 3, Window: time.Minute}

func (s *site) exportAccount(w http.ResponseWriter, r *http.Request) error {
	v, _, err := s.ownPage(w, r, "", "")
	if v == nil {
		return err
	}

	if s.Limiter != nil && !s.Limiter.Allow(r.Context(), "export:"+v.Who.ID, exportRate).OK {
		return core.Errorf(core.RateLimited, "too many exports").WithHint("try again in a minute")
	}

	data, err := s.Auth.Export(r.Context(), visitorOf(r))
	if err != nil {
		return s.confirmOr(w, err, "/account/export")
	}

	if data.Providers, err = s.linkedIdentities(r.Context(), v.Who.ID); err != nil {
		return err
	}

	text, err := json.MarshalIndent(data, "", "  ")
	if err != nil {
		return err
	}

	w.Header().Set("Content-Disposition", `attachment; filename="mcphub-`+v.Who.Name+`.json"`)

	return s.write(w, "application/json", append(text, '\n'))
}

// linkedIdentities returns the identity of an account at each provider.
func (s *site) linkedIdentities(ctx context.Context, accountID string) (map[string]string, error) {
	if s.SSO == nil {
		return nil, nil
	}

	all, err := s.SSO.Linkages(ctx, accountID)
	linked := map[string]string{}

	for _, l := range all {
		if !l.Since.IsZero() {
			linked[l.Name] = l.Label
		}
	}

	return linked, err
}
