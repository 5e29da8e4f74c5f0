package admin

import (
	"net/http"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const signUpInvitationsPath = "/admin/invitations"

func (s *Pages) signUpInvitationRoutes(mux view.Router) {
	mux.HandleFunc("GET "+signUpInvitationsPath, s.Page(s.signUpInvitations))
	mux.HandleFunc("POST "+signUpInvitationsPath, s.Page(s.signUpInvitations))
	mux.HandleFunc("POST "+signUpInvitationsPath+"/revoke", s.Page(s.revokeSignUpInvitation))
}

type signUpInvitationsView struct {
	*view.AccountView
	Open        view.Rows[*core.Row[auth.Invitation]]
	Email, Link string
	SignUp      bool
}

func (s *Pages) signUpInvitations(w http.ResponseWriter, r *http.Request) error {
	frame, form, err := s.OwnPage(w, r, "invitations", "Invitations")
	if frame == nil {
		return err
	}

	v := &signUpInvitationsView{AccountView: frame, SignUp: s.Auth.Registration.SignUpOffered()}
	actor := view.Visitor(r)
	status := http.StatusOK

	if r.Method == http.MethodPost && actor.Admin() { // Other visitors get an error below.
		v.Email = strings.TrimSpace(form.Get("email"))
		status = http.StatusCreated
		v.Link, err = s.Auth.Registration.Invite(r.Context(), actor, v.Email, "")

		kind := core.KindOf(err)
		switch {
		case kind == core.Invalid || kind == core.Exists:
			v.Problem, v.Errors = view.FormErrors(err)
			status = http.StatusUnprocessableEntity
		case err != nil:
			return err
		}
	}

	open, err := s.Auth.Registration.Invitations(r.Context(), actor)
	if err != nil {
		return err
	}

	v.Open = view.Listing[*core.Row[auth.Invitation]]{
		Noun:   "open invitation",
		Search: "Email or sender",
		Text:   func(row *core.Row[auth.Invitation]) string { return row.Key + " " + row.Value.By },
		Filters: []view.Filter[*core.Row[auth.Invitation]]{
			view.FilterIf("admin", "Sender", func(row *core.Row[auth.Invitation]) bool { return row.Value.ByAdmin },
				[3]string{"Any sender", "Administrators", "Others"}),
		},
	}.Of(frame, open)

	return s.Show(w, r, status, signUpInvitationsPage(v))
}

func (s *Pages) revokeSignUpInvitation(w http.ResponseWriter, r *http.Request) error {
	v, form, err := s.OwnPage(w, r, "invitations", "Invitations")
	if v == nil {
		return err
	}

	if err := s.Auth.Registration.RevokeInvitation(r.Context(), view.Visitor(r), form.Get("email")); err != nil {
		return err
	}

	return s.Redirect(w, http.StatusSeeOther, signUpInvitationsPath)
}
