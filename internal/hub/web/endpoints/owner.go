package endpoints

import (
	"strconv"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *Pages) ownerRoutes(mux view.Router) {
	s.Console(mux, view.Console{Path: onePath + "/calls", Show: s.calls})
	s.Console(mux, view.Console{Path: onePath + "/settings", Show: s.settings, Actions: map[string]view.ConsoleAction{
		"accept": {Run: func(c *view.ConsoleRequest) error {
			return s.Hosting.Accept(c.Ctx, c.Actor, nameIn(c.Request), c.PostForm["digest"])
		}},
		"access": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return s.change(c, wire.Deployment{Teams: words(c.Field("teams")), Hosts: words(c.Field("hosts"))})
		}},
		"revision": {Run: func(c *view.ConsoleRequest) error {
			number, _ := strconv.Atoi(c.Field("number")) // 0 changes nothing.
			return s.change(c, wire.Deployment{Revision: number})
		}},
		"allow": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return s.Hosting.Allow(c.Ctx, c.Actor, nameIn(c.Request), c.Field("server"), words(c.Field("permissions")))
		}},
		"application": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			application := remoteauth.Application{ID: c.Field("client"), Secret: c.Field("secret"), Scopes: words(c.Field("scopes"))}
			return s.Hosting.SetApplication(c.Ctx, c.Actor, nameIn(c.Request), c.Field("server"), application)
		}},
		"delete": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			c.Next = hosting.Path
			return s.Hosting.Delete(c.Ctx, c.Actor, nameIn(c.Request))
		}},
	}})
}

func (s *Pages) change(c *view.ConsoleRequest, d wire.Deployment) error {
	_, err := s.Hosting.Deploy(c.Ctx, c.Actor, nameIn(c.Request), d)
	return err
}

func (s *Pages) settings(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Settings", "")

	m, err := s.Hosting.Management(c.Ctx, c.Actor, nameIn(c.Request))
	if err != nil {
		return nil, err
	}

	return settingsPage(c, m), nil
}

func (s *Pages) calls(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Calls", "")

	listing := view.Listing[hosting.Call]{
		Noun:   "call",
		Order:  "newest first",
		First:  "Give the URL of the endpoint to your team.",
		Search: "User, application, or tool",
		Text: func(call hosting.Call) string {
			return strings.Join([]string{call.User, call.Application, call.Server, call.Tool}, " ")
		},
		Filters: []view.Filter[hosting.Call]{view.FilterBy("decision", "Decision", "All decisions", decisionOf, "allowed", "masked", "denied", "failed")},
	}

	calls, err := listing.Read(c.AccountView, func(offset, limit int) ([]hosting.Call, error) {
		return s.Hosting.Calls(c.Ctx, c.Actor, nameIn(c.Request), offset, limit)
	})
	if err != nil {
		return nil, err
	}

	return callsPage(c, calls), nil
}

func decisionOf(call hosting.Call) string { return call.Decision }
