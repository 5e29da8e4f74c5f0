package web

import (
	"cmp"
	"context"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s reviewPages) moderationRoutes(mux view.Router) {
	m := s.Security.Moderation

	s.Console(mux, view.Console{Path: "/account/moderation", Show: s.cases})

	s.Console(mux, view.Console{Path: "/account/moderation/{id}", Show: s.oneCase, Actions: map[string]view.ConsoleAction{
		"decide": {Run: func(c *view.ConsoleRequest) error {
			_, err := m.Decide(c.Ctx, c.Actor, c.PathValue("id"), moderation.Action(c.Field("action")), c.Field("reason"))
			return err
		}},
		"appeal": {Run: func(c *view.ConsoleRequest) error {
			_, err := m.Appeal(c.Ctx, c.Actor, c.PathValue("id"), c.Field("message"))
			return err
		}},
	}})

	s.Console(mux, view.Console{Path: "/account/moderation/content/{case}", Show: s.contentCase, Actions: map[string]view.ConsoleAction{
		"decide": {Run: func(c *view.ConsoleRequest) error {
			_, err := m.DecideContent(c.Ctx, c.Actor, c.PathValue("case"), moderation.Action(c.Field("action")), c.Field("reason"))
			return err
		}},
	}})

	s.Console(mux, view.Console{Path: "/admin/moderators", Show: s.moderators, Actions: map[string]view.ConsoleAction{
		"appoint": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return m.Appoint(c.Ctx, c.Actor, c.Field("name"), moderation.Role(c.Field("role")))
		}},
	}})
}

type casesView struct {
	moderation.Filter
	Cases     []moderation.Entry
	Paging    view.Paging
	Partial   bool
	Server    string // Server is the server whose cases are shown, or "" for the queue.
	Moderator bool
}

// cases shows the queue, or with ?server= the cases of one server.
func (s reviewPages) cases(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Moderation", "moderation")

	m, query := s.Security.Moderation, c.URL.Query()
	v := &casesView{Server: view.CleanQuery(query.Get("server")), Filter: moderation.Filter{
		Text: view.CleanQuery(query.Get("q")), Kind: moderation.Kind(query.Get("kind")),
		Category: query.Get("reason"), Status: moderation.Status(query.Get("status")),
	}}

	var err error
	if v.Moderator, err = m.Moderates(c.Ctx, c.Actor); err != nil {
		return nil, err
	}

	if v.Server != "" {
		srv, err := s.Registry.Server(c.Ctx, v.Server)
		if err != nil {
			return nil, err
		}

		history, err := m.History(c.Ctx, c.Actor, srv.ID)
		v.Cases, v.Paging = view.Paged(c.Request, caseEntries(history))

		return casesPage(c, v), err
	}

	if v.Moderator {
		v.Cases, v.Paging, err = view.ReadPage(c.Request, func(ctx context.Context, offset, limit int) (page []moderation.Entry, err error) {
			page, v.Partial, err = m.Search(ctx, c.Actor, v.Filter, offset, limit)
			return page, err
		})
	}

	return casesPage(c, v), err
}

func caseEntries(cases []*moderation.Case) (entries []moderation.Entry) {
	for _, one := range cases {
		entries = append(entries, one.Entry())
	}

	return entries
}

func (s reviewPages) contentCase(c *view.ConsoleRequest) (templ.Component, error) {
	found, err := s.Security.Moderation.ContentCase(c.Ctx, c.Actor, c.PathValue("case"))
	if err != nil {
		return nil, err
	}

	c.Titled("Reported "+string(found.Content.Kind), "moderation")

	return contentCasePage(c, found), nil
}

type caseView struct {
	*moderation.Case
	State   core.State
	Changes *approvalView // Changes is nil for the publisher.
	Others  []*moderation.Case
	Barred  string // Barred says why this moderator cannot decide.
	Appeals bool
	Seen    bool // Seen means that the reader can open the pages of the server.
}

func (s reviewPages) oneCase(c *view.ConsoleRequest) (templ.Component, error) {
	m, ctx := s.Security.Moderation, core.SeeingAll(c.Ctx) // A case decides who reads it.

	found, err := m.Case(c.Ctx, c.Actor, c.PathValue("id"))
	if err != nil {
		return nil, err
	}

	c.Titled(found.Label(), "moderation")

	version, err := s.Security.Store.VersionByID(ctx, found.ID)
	if core.KindOf(err) == core.NotFound { // A rejected version makes way for the next one with its number.
		version, err = &core.Version{State: core.Rejected}, nil
	}

	moderator, other := m.Moderates(c.Ctx, c.Actor)
	if err = cmp.Or(err, other); err != nil {
		return nil, err
	}

	_, unseen := s.Registry.Server(c.Ctx, found.ServerID) // A moderator has no role for a private server.

	v := &caseView{Case: found, State: version.State, Appeals: found.Appealable() && c.May(core.MayPublish, string(found.Name)), Seen: unseen == nil}
	if !moderator || version.ID == "" {
		return casePage(c, v), nil
	}

	if err := moderation.MayDecide(c.Actor, found); err != nil {
		v.Barred = err.Error()
	}

	if v.Others, err = m.History(c.Ctx, c.Actor, found.ServerID); err != nil {
		return nil, err
	}

	old, err := s.Security.Previous(ctx, version)
	if err != nil {
		return nil, err
	}

	v.Changes = &approvalView{AccountView: c.AccountView, Review: &registry.Review{Version: version, Hold: registry.Hold{By: version.Publisher}}}
	if v.Changes.Origin, _, err = s.Registry.Submission(ctx, version); err != nil {
		return nil, err
	}

	return casePage(c, v), s.compareWith(ctx, c.Request, v.Changes, old)
}

func (s reviewPages) moderators(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Administration", "")

	all, err := s.Security.Moderation.Appointments(c.Ctx, c.Actor)

	return moderatorsPage(c, all), err
}

func actionLabel(a moderation.Action) string {
	return capitalize(strings.ReplaceAll(cmp.Or(string(a), "appeal"), "_", " "))
}
