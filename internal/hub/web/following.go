package web

import (
	"net/http"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// follows reports whether the visitor follows a server.
func (s *ServerPages) follows(r *http.Request, srv *core.Server) bool {
	if s.Security == nil || !view.Visitor(r).InPerson() {
		return false
	}

	follows, err := s.Security.Alerts.Follows(r.Context(), view.Visitor(r), srv)
	if err != nil {
		s.Log.WarnContext(r.Context(), "cannot read subscriptions", "error", err) // The page is useful without them.
	}

	return follows
}

// follow handles the button on a server's page.
func (s *NotificationPages) follow(w http.ResponseWriter, r *http.Request) error {
	actor := view.Visitor(r)
	if actor.Anonymous() {
		return s.PressAfterSignIn(w, r)
	}

	srv, err := s.Registry.Server(r.Context(), view.ServerName(r))
	if err != nil {
		return err
	}

	form, err := s.Form(w, r)
	if err != nil {
		return err
	}

	change := s.Alerts.Unfollow
	if form.Get("on") != "" {
		change = s.Alerts.Follow
	}

	if err := change(r.Context(), actor, srv); err != nil {
		return err
	}

	next := ui.ServerPath(srv.Name)
	if form.Get("back") != "" {
		next = view.LocalPath(form.Get("back"))
	}

	return s.Redirect(w, http.StatusSeeOther, next)
}
