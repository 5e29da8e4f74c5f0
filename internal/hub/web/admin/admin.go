// Package admin has the pages on which administrators manage people, namespaces, settings, and jobs.
package admin

import (
	"cmp"
	"slices"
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

	all, err := s.Registry.Accounts(c.Ctx, c.Actor)
	all = slices.DeleteFunc(all, func(a *core.Account) bool {
		return !strings.Contains(a.Name+" "+a.Email+" "+standingOf(a), strings.ToLower(c.Filter()))
	})

	rows, p := view.Paged(c.Request, all)

	return adminPeoplePage(c, rows, p), err
}

func (s *Pages) adminNamespaces(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Administration", "")

	accounts, err := s.Registry.Accounts(c.Ctx, c.Actor)
	namespaces, other := s.Registry.AllNamespaces(c.Ctx, c.Actor, c.Filter(), core.NoLimit)
	rows, p := view.Paged(c.Request, namespaces)

	owners := map[string]string{}
	for _, a := range accounts {
		owners[a.ID] = a.Name
	}

	return adminNamespacesPage(c, rows, p, owners), cmp.Or(err, other)
}

func (s *Pages) adminJobs(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Administration", "")

	jobs, err := s.Registry.Queue(c.Ctx, c.Actor, core.NoLimit)
	failed := slices.DeleteFunc(slices.Clone(jobs), func(j core.QueuedJob) bool { return !j.Parked })
	rows, p := view.Paged(c.Request, failed)

	return adminJobsPage(c, rows, p, len(jobs)-len(failed)), err
}
