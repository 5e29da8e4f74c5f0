package web

import (
	"net/http"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

func (s *site) accountRoutes(mux router) {
	mux.HandleFunc("GET /setup", s.page(s.setupForm))
	mux.HandleFunc("POST /setup", s.page(s.setup))

	s.loginRoutes(mux)
	s.signUpRoutes(mux)
	s.signUpInvitationRoutes(mux)
	s.profileRoutes(mux)
	s.securityRoutes(mux)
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

// setupOver answers an expired or used setup link. The heading for core.Gone is about versions and would not fit.
func (s *site) setupOver(w http.ResponseWriter, r *http.Request, err error) error {
	if core.KindOf(err) != core.Gone {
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
	switch kind := core.KindOf(err); {
	case kind == core.Invalid || kind == core.Exists:
		v.Problem, v.Errors = formErrors(err)
		return s.show(w, r, http.StatusUnprocessableEntity, setupPage(v))
	case err != nil:
		return s.setupOver(w, r, err)
	}

	v.Frame = s.frame(r, "Welcome, "+a.Name, "", "")

	v.Name = a.Name
	if session, err := s.Auth.StartSession(r.Context(), a, core.Login{Method: auth.MethodSetup}, nil, w.Header().Get("X-Request-Id")); err == nil {
		w.Header().Del("Set-Cookie") // of the account that was signed in before
		s.remember(w, session)

		v.Account = a.Name
	} // else the page offers to sign in

	return s.show(w, r, http.StatusCreated, setupDone(v))
}
