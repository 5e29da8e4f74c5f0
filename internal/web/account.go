package web

import (
	"net/http"
	"strings"

	"github.com/mcphub/mcphub/internal/auth"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/web/ui"
)

func (s *site) accountRoutes(mux router) {
	mux.HandleFunc("GET /setup", s.page(s.setupForm))
	mux.HandleFunc("POST /setup", s.page(s.setup))
	mux.HandleFunc("GET /login", s.page(s.loginForm))
	mux.HandleFunc("POST /login", s.page(s.login))
	mux.HandleFunc("POST /logout", s.page(s.logout))
	mux.HandleFunc("GET /account", s.page(s.account))
	mux.HandleFunc("POST /account/password", s.page(s.changePassword))
}

type setupView struct {
	*ui.Frame
	Token, Name, Email, Problem string
	Errors                      fieldErrors
}

// setupForm shows the form that creates the first administrator, if the link is valid.
func (s *site) setupForm(w http.ResponseWriter, r *http.Request) error {
	token := r.URL.Query().Get("token")
	if err := s.Auth.CheckSetup(r.Context(), token); err != nil {
		return s.setupOver(w, r, err)
	}

	return s.show(w, r, http.StatusOK, setupPage(&setupView{Frame: s.frame(r, "Create the admin account", "", ""), Token: token}))
}

// setupOver answers an expired or used setup link. The heading for hub.Gone is about versions and would not fit.
func (s *site) setupOver(w http.ResponseWriter, r *http.Request, err error) error {
	if hub.KindOf(err) != hub.Gone {
		return err
	}

	v := &problemView{Heading: "This setup link has expired", RequestID: w.Header().Get("X-Request-Id"),
		Message: "A setup link works once, for 24 hours, until the hub has an administrator. If you already created an account, sign in.",
		Hint:    "To add another administrator, run this on the server: mcphub admin user add NAME --email ADDRESS --admin"}
	v.Frame = s.frame(r, v.Heading, "", "")

	return s.show(w, r, http.StatusGone, problemPage(v))
}

func (s *site) setup(w http.ResponseWriter, r *http.Request) error {
	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	v := &setupView{Frame: s.frame(r, "Create the admin account", "", ""), Token: form.Get("token"), Name: form.Get("name"), Email: form.Get("email")}

	a, err := s.Auth.Setup(r.Context(), v.Token, auth.NewAccount{Name: v.Name, Email: v.Email, Password: form.Get("password")}, w.Header().Get("X-Request-Id"))
	switch kind := hub.KindOf(err); {
	case kind == hub.Invalid || kind == hub.Exists:
		v.Problem, v.Errors = formErrors(err)
		return s.show(w, r, http.StatusUnprocessableEntity, setupPage(v))
	case err != nil:
		return s.setupOver(w, r, err)
	}

	v.Frame = s.frame(r, "Welcome, "+a.Name, "", "")

	v.Name = a.Name
	if session, err := s.Auth.Login(r.Context(), a.Name, form.Get("password"), w.Header().Get("X-Request-Id")); err == nil {
		w.Header().Del("Set-Cookie") // of the account that was signed in before
		s.remember(w, session)

		v.Account = a.Name
	} // else the page offers to sign in

	return s.show(w, r, http.StatusCreated, setupDone(v))
}

type loginView struct {
	*ui.Frame
	User, Next, Problem string
}

func (s *site) loginForm(w http.ResponseWriter, r *http.Request) error {
	next := localPath(r.URL.Query().Get("next"))
	if !visitorOf(r).Anonymous() {
		return s.redirect(w, http.StatusSeeOther, next)
	}

	return s.show(w, r, http.StatusOK, loginPage(&loginView{Frame: s.frame(r, "Sign in", "", ""), Next: next}))
}

func (s *site) login(w http.ResponseWriter, r *http.Request) error {
	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	v := &loginView{Frame: s.frame(r, "Sign in", "", ""), User: strings.TrimSpace(form.Get("user")), Next: localPath(form.Get("next"))}
	if err := s.mayTry(r, v.User); err != nil {
		return err
	}

	session, err := s.Auth.Login(r.Context(), v.User, form.Get("password"), w.Header().Get("X-Request-Id"))
	if hub.KindOf(err) == hub.Unauthenticated {
		v.Problem = "Incorrect username or password."
		return s.show(w, r, http.StatusUnauthorized, loginPage(v))
	}

	if err != nil {
		return err
	}

	s.remember(w, session)

	return s.redirect(w, http.StatusSeeOther, v.Next)
}

func (s *site) logout(w http.ResponseWriter, r *http.Request) error {
	if c, err := r.Cookie(renewCookie); err == nil && c.Value != "" {
		if err := s.Auth.Logout(r.Context(), c.Value, w.Header().Get("X-Request-Id")); err != nil {
			return err
		}
	}

	w.Header().Del("Set-Cookie") // of a session that identify renewed
	s.forget(w)

	return s.redirect(w, http.StatusSeeOther, "/")
}

func (s *site) account(w http.ResponseWriter, r *http.Request) error {
	v, _, err := s.mineView(w, r, "", "Your account")
	if v == nil || err != nil {
		return err
	}

	v.Saved = r.URL.Query().Has("saved")

	return s.show(w, r, http.StatusOK, accountPage(v))
}

func (s *site) changePassword(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.mineView(w, r, "", "Your account")
	if v == nil || err != nil {
		return err
	}

	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	if err := s.mayTry(r, actor.Name); err != nil { // who finds a browser signed in could guess
		return err
	}

	session, err := s.Auth.ChangePassword(r.Context(), actor, form.Get("old"), form.Get("password"))
	switch kind := hub.KindOf(err); {
	case kind == hub.Invalid || kind == hub.Forbidden:
		v.Problem, v.Errors = formErrors(err)
		return s.show(w, r, problemStatus[kind], accountPage(v))
	case err != nil:
		return err
	}

	w.Header().Del("Set-Cookie") // of the old session, when identify renewed it
	s.remember(w, session)

	return s.redirect(w, http.StatusSeeOther, "/account?saved")
}
