// Package admin has the pages on which administrators manage people, namespaces, settings, and jobs.
package admin

import (
	"context"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/people"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/governance/leavers"
	"github.com/mcphub/mcphub/internal/hub/governance/restores"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Setting is a setting of the hub, with secrets masked.
type Setting struct{ Name, Value, From string }

// Pages serves the pages of this package.
type Pages struct {
	*view.Site

	Ownership  *ownership.Service
	People     *people.Service
	Leavers    *leavers.Service // Leavers may be nil.
	SCIM       *scim.Service    // SCIM may be nil.
	Settings   []Setting
	Status     *status.Service     // Status may be nil.
	Advisories *advisories.Service // Advisories may be nil.
	Checklist  *Checklist          // Checklist may be nil.
	Restores   *restores.Service   // Restores may be nil.
	Inventory  *inventory.Service  // Inventory may be nil.
	OpenCases  func(context.Context, core.Actor) (int, error)
}

// Routes registers the pages.
func (s *Pages) Routes(mux view.Router) {
	s.signUpInvitationRoutes(mux)
	s.peopleRoutes(mux)
	s.removalRoutes(mux)

	if s.SCIM != nil {
		s.provisioningRoutes(mux)
	}

	if s.Restores != nil {
		s.restoreRoutes(mux)
	}

	r := s.Registry

	s.Console(mux, view.Console{Path: "/admin", Show: s.overview, Moved: formerPeoplePage})
	s.Console(mux, view.Console{Path: "/admin/namespaces", Show: s.adminNamespaces, Actions: map[string]view.ConsoleAction{
		"assign": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return s.Ownership.ClaimNamespace(c.Ctx, c.Actor, c.Field("namespace"), strings.TrimPrefix(c.Field("owner"), "@"))
		}},
	}})

	s.Console(mux, view.Console{Path: "/admin/settings", Show: s.adminSettings})
	s.Console(mux, view.Console{Path: "/admin/jobs", Show: s.adminJobs, Actions: map[string]view.ConsoleAction{
		"retry": {Run: func(c *view.ConsoleRequest) error {
			_, err := r.Oversight.RetryJobs(c.Ctx, c.Actor)
			return err
		}},
	}})
}

const (
	disabled   = "disabled"
	peoplePath = "/admin/people"
)

func standingOf(a *core.Account) string {
	if a.Disabled {
		return disabled
	}

	return string(a.Role)
}

// formerPeoplePage keeps links working from when the list of people was at /admin.
func formerPeoplePage(c *view.ConsoleRequest) string {
	if query := c.URL.Query(); query.Has("q") || query.Has("page") {
		return peoplePath + "?" + query.Encode()
	}

	return ""
}

var peopleListing = view.Listing[*core.Account]{Noun: "account", Search: "Name or email", Filters: []view.Filter[*core.Account]{
	{Name: "role", Label: "Role", Options: []view.Option[*core.Account]{
		{Label: "Any role"}, {Value: "user", Label: "Users"}, {Value: "admin", Label: "Administrators"}, {Value: "organization", Label: "Organizations"},
		{Value: "service", Label: "Service accounts"},
	}},
	{Name: "state", Label: "Status", Options: []view.Option[*core.Account]{
		{Label: "Any status"}, {Value: "enabled", Label: "Enabled"}, {Value: disabled, Label: "Disabled"},
	}},
}}

func (s *Pages) adminPeople(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("People", "")

	list := peopleListing.Start(c.AccountView)

	accounts, total, err := s.People.List(c.Ctx, c.Actor, core.AccountQuery{
		Text:     list.Query,
		Role:     core.Role(list.Value("role")),
		Enabled:  list.Value("state") == "enabled",
		Disabled: list.Value("state") == disabled,
		Offset:   list.Offset,
		Limit:    view.ListRows,
	})
	if err != nil {
		return nil, err
	}

	list.Found(total, true)

	var ids []string
	for _, a := range accounts {
		ids = append(ids, a.ID)
	}

	last, err := s.Registry.Oversight.LastSignIns(c.Ctx, c.Actor, ids)
	if err != nil {
		return nil, err
	}

	signIns, err := s.SignIns(c.Ctx, ids, last)

	return adminPeoplePage(c, list, accounts, signIns), err
}

func (s *Pages) adminNamespaces(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Namespaces", "")

	list := view.Listing[core.Namespace]{Noun: "namespace", Search: "Namespace"}.Start(c.AccountView)

	first, err := s.Registry.Oversight.AllNamespaces(c.Ctx, c.Actor, strings.TrimPrefix(list.Query, "@"), list.Offset+view.ListRows+1)
	if err != nil {
		return nil, err
	}

	list.Found(len(first), false)

	rows := first[list.Paging.From:list.Paging.To]
	owners, err := s.Registry.Oversight.OwnerNames(c.Ctx, c.Actor, rows)

	return adminNamespacesPage(c, list, rows, owners), err
}

func (s *Pages) adminSettings(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Configuration", "")

	var sources []string
	for _, setting := range s.Settings {
		sources = append(sources, setting.From)
	}

	slices.Sort(sources)

	return adminSettingsPage(c, view.Listing[Setting]{
		Noun:    "setting",
		Order:   "with secrets masked",
		Search:  "Name or value",
		Text:    func(s Setting) string { return s.Name + " " + s.Value },
		Filters: []view.Filter[Setting]{view.FilterBy("from", "Source", "Any source", func(s Setting) string { return s.From }, slices.Compact(sources)...)},
	}.Of(c.AccountView, s.Settings)), registry.MustAdminister(c.Actor)
}

// searchedJobs is how many of the oldest failed jobs a search reads, since the store cannot search them.
const searchedJobs = 10_000

var jobListing = view.Listing[core.QueuedJob]{
	Noun:   "failed job",
	Order:  "oldest first",
	Search: "Job, server, or error",
	Text: func(j core.QueuedJob) string {
		return j.Kind + " " + j.Name.String() + " " + j.Version + " " + j.LastError
	},
}

func (s *Pages) adminJobs(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Jobs", "")

	list := jobListing.Start(c.AccountView)
	if list.Narrowed {
		jobs, sum, err := s.Registry.Oversight.FailedJobs(c.Ctx, c.Actor, 0, searchedJobs)
		return adminJobsPage(c, jobListing.Of(c.AccountView, jobs), sum), err
	}

	jobs, sum, err := s.Registry.Oversight.FailedJobs(c.Ctx, c.Actor, list.Offset, view.ListRows)
	if err != nil {
		return nil, err
	}

	list.Found(int(sum.Parked), true)

	return adminJobsPage(c, view.Rows[core.QueuedJob]{List: list, Items: jobs}, sum), nil
}
