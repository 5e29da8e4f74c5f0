package web

import (
	"cmp"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
)

func (s *site) moderationRoutes(mux router) {
	m := s.Security.Moderation

	s.console(mux, console{path: "/account/moderation", show: s.cases})

	s.console(mux, console{path: "/account/moderation/{id}", show: s.oneCase, actions: map[string]consoleAction{
		"decide": {run: func(c *consoleRequest) error {
			_, err := m.Decide(c.ctx, c.actor, c.PathValue("id"), moderation.Action(c.field("action")), c.field("reason"))
			return err
		}},
		"appeal": {run: func(c *consoleRequest) error {
			_, err := m.Appeal(c.ctx, c.actor, c.PathValue("id"), c.field("message"))
			return err
		}},
	}})

	s.console(mux, console{path: "/admin/moderators", show: s.moderators, actions: map[string]consoleAction{
		"appoint": {confirm: true, run: func(c *consoleRequest) error {
			return m.Appoint(c.ctx, c.actor, c.field("name"), moderation.Role(c.field("role")))
		}},
	}})
}

type casesView struct {
	Cases     []*moderation.Case
	Total     int
	Server    string // whose cases these are; "" for the queue
	Moderator bool
}

// cases shows the queue, or with ?server= the cases of one server.
func (s *site) cases(c *consoleRequest) (templ.Component, error) {
	c.titled("Moderation", "moderation")

	m, v := s.Security.Moderation, &casesView{Server: cleanQuery(c.URL.Query().Get("server"))}

	var err error
	if v.Moderator, err = m.Moderates(c.ctx, c.actor); err != nil {
		return nil, err
	}

	if v.Server != "" {
		srv, err := s.Registry.Server(c.ctx, v.Server)
		if err != nil {
			return nil, err
		}

		v.Cases, err = m.History(c.ctx, c.actor, srv.ID)
		v.Total = len(v.Cases)

		return casesPage(c, v), err
	}

	if v.Moderator {
		v.Cases, v.Total, err = m.Queue(c.ctx, c.actor)
	}

	return casesPage(c, v), err
}

type caseView struct {
	*moderation.Case
	State   core.State
	Changes *approvalView // nil for the publisher
	Others  []*moderation.Case
	Barred  string // why this moderator cannot decide
	Appeals bool
}

func (s *site) oneCase(c *consoleRequest) (templ.Component, error) {
	m, ctx := s.Security.Moderation, core.SeeingAll(c.ctx) // a case decides who reads it

	found, err := m.Case(c.ctx, c.actor, c.PathValue("id"))
	if err != nil {
		return nil, err
	}

	c.titled(found.Label(), "moderation")

	version, err := s.Security.Store.VersionByID(ctx, found.ID)
	if core.KindOf(err) == core.NotFound { // a rejected version makes way for the next one with its number
		version, err = &core.Version{State: core.Rejected}, nil
	}

	moderator, other := m.Moderates(c.ctx, c.actor)
	if err = cmp.Or(err, other); err != nil {
		return nil, err
	}

	v := &caseView{Case: found, State: version.State, Appeals: found.Appealable() && c.may(core.MayPublish, string(found.Name))}
	if !moderator || version.ID == "" {
		return casePage(c, v), nil
	}

	if err := moderation.MayDecide(c.actor, found); err != nil {
		v.Barred = err.Error()
	}

	if v.Others, err = m.History(c.ctx, c.actor, found.ServerID); err != nil {
		return nil, err
	}

	old, err := s.Security.Previous(ctx, version)
	if err != nil {
		return nil, err
	}

	v.Changes = &approvalView{accountView: c.accountView, Review: &registry.Review{Version: version, Hold: registry.Hold{By: version.Publisher}}}
	if v.Changes.Origin, _, err = s.Registry.Submission(ctx, version); err != nil {
		return nil, err
	}

	return casePage(c, v), s.compareWith(ctx, v.Changes, old)
}

func (s *site) moderators(c *consoleRequest) (templ.Component, error) {
	c.titled("Administration", "")

	all, err := s.Security.Moderation.Appointments(c.ctx, c.actor)

	return moderatorsPage(c, all), err
}

func actionLabel(a moderation.Action) string {
	return capitalize(strings.ReplaceAll(cmp.Or(string(a), "appeal"), "_", " "))
}

// summary says in a line why a case exists.
func summary(c *moderation.Case) string {
	if n := len(c.Reports); n > 0 && c.Trouble == "" {
		return core.Plural(n+c.More, "report") + ", " + c.Reports[n-1].Category + ": " + c.Reports[n-1].Message
	}

	if d := c.Decision(); d != nil && c.Trouble == "" {
		return d.Reason
	}

	return c.Trouble
}
