// Package admin has the pages on which administrators manage people, namespaces, settings, and jobs.
package admin

import (
	"context"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/ownership"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Setting is a setting of the hub, with secrets masked.
type Setting struct{ Name, Value, From string }

// Pages serves the pages of this package.
type Pages struct {
	*view.Site

	Ownership *ownership.Service
	Settings  []Setting
}

// Routes registers the pages.
func (s *Pages) Routes(mux view.Router) {
	s.signUpInvitationRoutes(mux)

	r := s.Registry

	s.Console(mux, view.Console{Path: "/admin", Show: s.adminPeople, Actions: map[string]view.ConsoleAction{
		"standing": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			if c.Field("standing") == disabled {
				return r.SetStanding(c.Ctx, c.Actor, c.Field("name"), core.RoleUser, true)
			}

			return r.SetStanding(c.Ctx, c.Actor, c.Field("name"), core.Role(c.Field("standing")), false)
		}},
	}})

	s.Console(mux, view.Console{Path: "/admin/namespaces", Show: s.adminNamespaces, Actions: map[string]view.ConsoleAction{
		"assign": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.ClaimNamespace(c.Ctx, c.Actor, c.Field("namespace"), strings.TrimPrefix(c.Field("owner"), "@"))
		}},
	}})

	s.Console(mux, view.Console{Path: "/admin/settings", Show: func(c *view.ConsoleRequest) (templ.Component, error) {
		if !c.Admin {
			return nil, core.Errorf(core.Forbidden, "this requires an administrator")
		}

		c.Titled("Administration", "")

		return adminSettingsPage(c, s.Settings), nil
	}})

	s.Console(mux, view.Console{Path: "/admin/jobs", Show: s.adminJobs, Actions: map[string]view.ConsoleAction{
		"retry": {Run: func(c *view.ConsoleRequest) error {
			_, err := r.RetryJobs(c.Ctx, c.Actor)
			return err
		}},
	}})
}

const disabled = "disabled"

func standingOf(a *core.Account) string {
	if a.Disabled {
		return disabled
	}

	return string(a.Role)
}

func (s *Pages) adminPeople(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Administration", "")

	query := core.AccountQuery{Text: c.Filter(), Offset: view.OffsetOf(c.Request), Limit: view.PageRows}
	rows, total, err := s.Registry.Accounts(c.Ctx, c.Actor, query)

	return adminPeoplePage(c, rows, view.PagingOf(c.Request, query.Offset, total)), err
}

func (s *Pages) adminNamespaces(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Administration", "")

	rows, p, err := view.ReadPage(c.Request, func(_ context.Context, offset, limit int) ([]core.Namespace, error) {
		first, err := s.Registry.AllNamespaces(c.Ctx, c.Actor, c.Filter(), offset+limit)
		return first[min(offset, len(first)):], err
	})
	if err != nil {
		return nil, err
	}

	owners, err := s.Registry.OwnerNames(c.Ctx, c.Actor, rows)

	return adminNamespacesPage(c, rows, p, owners), err
}

func (s *Pages) adminJobs(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Administration", "")

	offset := view.OffsetOf(c.Request)
	rows, sum, err := s.Registry.FailedJobs(c.Ctx, c.Actor, offset, view.PageRows)

	return adminJobsPage(c, rows, view.PagingOf(c.Request, offset, int(sum.Parked)), int(sum.Waiting+sum.Running)), err
}
