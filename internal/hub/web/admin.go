package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
)

// Setting is a setting of the hub, with secrets masked.
type Setting struct{ Name, Value, From string }

var adminTabs = []choice{
	{Label: "People", URL: "/admin"}, {Label: "Invitations", URL: "/admin/invitations"}, {Label: "Namespaces", URL: "/admin/namespaces"},
	{Label: "Settings", URL: "/admin/settings"}, {Label: "Jobs", URL: "/admin/jobs"}, {Label: "Audit log", URL: "/admin/audit"},
	{Label: "Policy", URL: "/admin/policy"}, {Label: "Moderators", URL: "/admin/moderators"}, {Label: "Featured", URL: "/account/featured"},
}

func (s *site) adminRoutes(mux router) {
	r := s.Registry

	s.console(mux, console{path: "/admin", show: s.adminPeople, actions: map[string]consoleAction{
		"standing": {confirm: true, run: func(c *consoleRequest) error {
			if c.field("standing") == disabled {
				return r.SetStanding(c.ctx, c.actor, c.field("name"), core.RoleUser, true)
			}

			return r.SetStanding(c.ctx, c.actor, c.field("name"), core.Role(c.field("standing")), false)
		}},
	}})

	s.console(mux, console{path: "/admin/namespaces", show: s.adminNamespaces, actions: map[string]consoleAction{
		"assign": {confirm: true, run: func(c *consoleRequest) error {
			return r.ClaimNamespace(c.ctx, c.actor, c.field("namespace"), strings.TrimPrefix(c.field("owner"), "@"))
		}},
	}})

	s.console(mux, console{path: "/admin/settings", show: func(c *consoleRequest) (templ.Component, error) {
		if !c.Admin {
			return nil, core.Errorf(core.Forbidden, "this requires an administrator")
		}

		c.titled("Administration", "")

		return adminSettingsPage(c, s.Settings), nil
	}})

	s.console(mux, console{path: "/admin/jobs", show: s.adminJobs, actions: map[string]consoleAction{
		"retry": {run: func(c *consoleRequest) error {
			_, err := r.RetryJobs(c.ctx, c.actor)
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

// filter returns the text by which a list is filtered.
func (c *consoleRequest) filter() string { return cleanQuery(c.URL.Query().Get("q")) }

func (s *site) adminPeople(c *consoleRequest) (templ.Component, error) {
	c.titled("Administration", "")

	all, err := s.Registry.Accounts(c.ctx, c.actor)
	all = slices.DeleteFunc(all, func(a *core.Account) bool {
		return !strings.Contains(a.Name+" "+a.Email+" "+standingOf(a), strings.ToLower(c.filter()))
	})

	rows, p := paged(c.Request, all)

	return adminPeoplePage(c, rows, p), err
}

func (s *site) adminNamespaces(c *consoleRequest) (templ.Component, error) {
	c.titled("Administration", "")

	accounts, err := s.Registry.Accounts(c.ctx, c.actor)
	namespaces, other := s.Registry.AllNamespaces(c.ctx, c.actor, c.filter(), core.NoLimit)
	rows, p := paged(c.Request, namespaces)

	owners := map[string]string{}
	for _, a := range accounts {
		owners[a.ID] = a.Name
	}

	return adminNamespacesPage(c, rows, p, owners), cmp.Or(err, other)
}

func (s *site) adminJobs(c *consoleRequest) (templ.Component, error) {
	c.titled("Administration", "")

	jobs, err := s.Registry.Queue(c.ctx, c.actor, core.NoLimit)
	failed := slices.DeleteFunc(slices.Clone(jobs), func(j core.QueuedJob) bool { return !j.Parked })
	rows, p := paged(c.Request, failed)

	return adminJobsPage(c, rows, p, len(jobs)-len(failed)), err
}
