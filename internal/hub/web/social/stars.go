package social

import (
	"net/http"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Head is what the community adds to the head of a server's pages. The zero value adds nothing.
type Head struct {
	community.Features
	Starred bool
}

// HeadOf returns the Head for the visitor. p is nil on a hub without a community.
func (p *Pages) HeadOf(r *http.Request, srv *core.Server) Head {
	if p == nil {
		return Head{}
	}

	starred, err := p.Community.HasStar(r.Context(), view.Visitor(r), srv)
	if err != nil {
		p.Log.WarnContext(r.Context(), "cannot read a star", "error", err) // The page is useful without it.
	}

	return Head{p.Community.Features, starred}
}

func (p *Pages) pressStar(w http.ResponseWriter, r *http.Request) error {
	if view.Visitor(r).Anonymous() {
		return p.PressAfterSignIn(w, r)
	}

	return p.post(nil, actions{"": p.star})(w, r)
}

func (p *Pages) star(q *request) (string, error) {
	srv, err := p.Registry.Server(q.r.Context(), view.ServerName(q.r))
	if err != nil {
		return "", err
	}

	next := ui.ServerPath(srv.Name)
	if back := q.form.Get("back"); back != "" {
		next = view.LocalPath(back)
	}

	return next, p.Community.SetStar(q.r.Context(), q.actor, srv.ID, q.form.Get("on") != "")
}

var starListing = view.Listing[community.Starred]{
	Noun:   "star",
	Order:  "newest first",
	Search: "Search your stars",
	Text:   func(s community.Starred) string { return s.Name + " " + s.Server.Title + " " + s.Server.Description },
	Filters: []view.Filter[community.Starred]{{Name: "state", Label: "Status", Options: []view.Option[community.Starred]{
		{Label: "All servers"},
		{Value: "failing", Label: "Failing", Keep: func(s community.Starred) bool { return s.Server.Health.Failing() }},
		{
			Value: "deprecated",
			Label: "Deprecated",
			Keep:  func(s community.Starred) bool { return s.Server.Latest.State == core.Deprecated },
		},
	}}},
}

func (p *Pages) stars(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Stars", "stars")

	stars, err := starListing.Read(c.AccountView, view.ByOffset(c, p.Community.StarsOf))
	if err != nil {
		return nil, err
	}

	note, err := p.standingNote(c.Request, "stars")

	return starsPage(c, stars, note), err
}
