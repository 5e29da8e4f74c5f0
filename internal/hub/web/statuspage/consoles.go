package statuspage

import (
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/web/view"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// fieldTime is how browsers send a field of the type datetime-local.
const fieldTime = "2006-01-02T15:04"

func (s *Pages) consoleRoutes(mux view.Router) {
	for _, path := range []string{"/admin/announcements", "/orgs/{org}/announcements"} {
		s.Console(mux, view.Console{Path: path, Show: s.announcements, Actions: map[string]view.ConsoleAction{
			"save": {Run: s.saveAnnouncement},
			"resolve": {Run: func(c *view.ConsoleRequest) error {
				return s.Status.Resolve(c.Ctx, c.Actor, c.PathValue("org"), c.Field("id"))
			}},
			"delete": {Run: func(c *view.ConsoleRequest) error {
				return s.Status.Withdraw(c.Ctx, c.Actor, c.PathValue("org"), c.Field("id"))
			}},
		}})
	}

	s.Console(mux, view.Console{Path: "/manage/{scope}/{name}/health", Show: s.check, Actions: map[string]view.ConsoleAction{
		"save": {Run: func(c *view.ConsoleRequest) error {
			return s.Uptime.SetCheck(c.Ctx, c.Actor, c.Target(), uptime.NewHealthCheck{
				Tool:       c.Field("tool"),
				Arguments:  json.RawMessage(c.Field("arguments")),
				Header:     c.Field("header"),
				Credential: c.Field("credential"),
			})
		}},
		"remove": {Run: func(c *view.ConsoleRequest) error { return s.Uptime.RemoveCheck(c.Ctx, c.Actor, c.Target()) }},
	}})
}

func (s *Pages) announcements(c *view.ConsoleRequest) (templ.Component, error) {
	all, err := s.Status.Announcements(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return nil, err
	}

	form := c.PostForm

	for _, a := range all {
		if a.ID == c.URL.Query().Get("edit") {
			form = url.Values{"id": {a.ID}, "kind": {a.Kind}, "title": {a.Title}, "text": {a.Text}, "start": {a.Start.Format(fieldTime)}}
			form.Set("servers", strings.Join(a.Servers, ", "))

			if !a.End.IsZero() {
				form.Set("end", a.End.Format(fieldTime))
			}
		}
	}

	c.Titled("Announcements", "")

	return announcementsPage(c, view.Listing[status.Announcement]{
		Noun:   "announcement",
		Search: "Title or details",
		Text:   func(a status.Announcement) string { return a.Title + " " + a.Text },
		Filters: []view.Filter[status.Announcement]{
			view.FilterBy("kind", "Kind", "Any kind", func(a status.Announcement) string { return a.Kind }, status.Maintenance, status.Report),
		},
	}.Of(c.AccountView, all), form), nil
}

func (s *Pages) saveAnnouncement(c *view.ConsoleRequest) (err error) {
	in := status.NewAnnouncement{Kind: c.Field("kind"), Title: c.Field("title"), Text: c.Field("text")}
	in.Servers = strings.Fields(strings.ReplaceAll(c.Field("servers"), ",", " "))

	for field, t := range map[string]*time.Time{"start": &in.Start, "end": &in.End} {
		if text := c.Field(field); text != "" {
			if *t, err = time.Parse(fieldTime, text); err != nil {
				return core.Errorf(core.Invalid, "the %s %s is not a time", field, human.Quote(text)).WithHint("write it as 2026-01-31T18:00")
			}
		}
	}

	_, err = s.Status.Announce(c.Ctx, c.Actor, c.PathValue("org"), c.Field("id"), in)

	return err
}

func (s *Pages) check(c *view.ConsoleRequest) (templ.Component, error) {
	check, err := s.Uptime.Check(c.Ctx, c.Actor, c.Target())
	if err != nil {
		return nil, err
	}

	c.Titled("Health check", "")

	form := c.PostForm
	if !form.Has("tool") {
		form = url.Values{"tool": {check.Tool}, "header": {check.Header}}
		if len(check.Arguments) > 0 {
			form.Set("arguments", string(core.JSON(check.Arguments)))
		}
	}

	return checkPage(c, core.Name(c.Target()), check, form), nil
}
