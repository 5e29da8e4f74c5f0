package web

import (
	"errors"
	"net/http"
	"net/url"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
)

const connectionsPath = "/account/connections"

type connectionsView struct {
	*accountView
	Linkages     []sso.Linkage
	Applications []*oauth.Connection
}

func (s *site) connections(w http.ResponseWriter, r *http.Request) error {
	return s.showConnections(w, r, http.StatusOK, "")
}

func (s *site) showConnections(w http.ResponseWriter, r *http.Request, status int, problem string) error {
	frame, actor, err := s.mineView(w, r, "connections", "Connections")
	if frame == nil || err != nil {
		return err
	}

	v := &connectionsView{accountView: frame}
	v.Problem = problem

	if v.Applications, err = s.OAuth.Connections(r.Context(), actor); err != nil {
		return err
	}

	if v.Linkages, err = s.SSO.Linkages(r.Context(), actor.AccountID); err != nil {
		return err
	}

	if len(v.Linkages) > 0 {
		allowFormsToLeave(w)
	}

	return s.show(w, r, status, connectionsPage(v))
}

// changeConnections returns the handler of a form that names a provider or an application.
func (s *site) changeConnections(change func(w http.ResponseWriter, r *http.Request, id string) error) pageFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		back := "?next=" + url.QueryEscape(connectionsPath)
		if visitorOf(r).Anonymous() {
			return s.redirect(w, http.StatusSeeOther, "/login"+back)
		}

		form, err := s.form(w, r)
		if err != nil {
			return err
		}

		switch err = change(w, r, form.Get("id")); {
		case errors.Is(err, auth.ErrConfirm):
			return s.redirect(w, http.StatusSeeOther, "/login/confirm"+back)
		case core.KindOf(err) == core.Conflict:
			return s.showConnections(w, r, http.StatusConflict, err.Error())
		}

		return err
	}
}

func (s *site) linkProvider(w http.ResponseWriter, r *http.Request, id string) error {
	return s.visitProvider(w, r, id, sso.Link, connectionsPath)
}

func (s *site) unlinkProvider(w http.ResponseWriter, r *http.Request, id string) error {
	if err := s.SSO.Unlink(r.Context(), visitorOf(r), id); err != nil {
		return err
	}

	return s.redirect(w, http.StatusSeeOther, connectionsPath)
}

func (s *site) revokeApplication(w http.ResponseWriter, r *http.Request, id string) error {
	if err := s.OAuth.Disconnect(r.Context(), visitorOf(r), id); err != nil {
		return err
	}

	return s.redirect(w, http.StatusSeeOther, connectionsPath)
}
