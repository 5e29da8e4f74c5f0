package web

import (
	"net/http"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

const signUpInvitationsPath = "/admin/invitations"

func (s *site) signUpInvitationRoutes(mux router) {
	mux.HandleFunc("GET "+signUpInvitationsPath, s.page(s.signUpInvitations))
	mux.HandleFunc("POST "+signUpInvitationsPath, s.page(s.signUpInvitations))
	mux.HandleFunc("POST "+signUpInvitationsPath+"/revoke", s.page(s.revokeSignUpInvitation))
}

type signUpInvitationsView struct {
	*accountView
	Open        []*core.Row[auth.Invitation]
	Email, Link string
}

func (s *site) signUpInvitations(w http.ResponseWriter, r *http.Request) error {
	frame, form, err := s.ownPage(w, r, "invitations", "Invitations")
	if frame == nil {
		return err
	}

	v, actor, status := &signUpInvitationsView{accountView: frame}, visitorOf(r), http.StatusOK

	if r.Method == http.MethodPost && actor.Admin() { // others fail below
		v.Email, status = strings.TrimSpace(form.Get("email")), http.StatusCreated
		v.Link, err = s.Auth.Invite(r.Context(), actor, v.Email, "")

		switch kind := core.KindOf(err); {
		case kind == core.Invalid || kind == core.Exists:
			v.Problem, v.Errors = formErrors(err)
			status = http.StatusUnprocessableEntity
		case err != nil:
			return err
		}
	}

	if v.Open, err = s.Auth.Invitations(r.Context(), actor); err != nil {
		return err
	}

	return s.show(w, r, status, signUpInvitationsPage(v))
}

func (s *site) revokeSignUpInvitation(w http.ResponseWriter, r *http.Request) error {
	v, form, err := s.ownPage(w, r, "invitations", "Invitations")
	if v == nil {
		return err
	}

	if err := s.Auth.RevokeInvitation(r.Context(), visitorOf(r), form.Get("email")); err != nil {
		return err
	}

	return s.redirect(w, http.StatusSeeOther, signUpInvitationsPath)
}
