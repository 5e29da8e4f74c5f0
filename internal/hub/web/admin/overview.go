package admin

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/registry/mirror"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const recentEvents = 8

// overviewView is the state of the hub.
type overviewView struct {
	Servers, Versions     int64
	People, Organizations int
	Steps                 []step
	Checks                []check
	Services              []status.ServiceStatus
	Events                []core.Event
	Restore               *restoreView // Restore is nil if there was none.
}

// check is one part of the hub's work, with the page that shows more.
type check struct {
	Name, State, Path string
	Trouble           bool
}

func (s *Pages) overview(c *view.ConsoleRequest) (_ templ.Component, err error) {
	c.Titled("Administration", "")

	v := new(overviewView)
	if v.Events, err = s.Registry.Oversight.AuditLog(c.Ctx, c.Actor, "", core.EventQuery{Limit: recentEvents}); err != nil {
		return nil, err
	}

	if v.Servers, v.Versions, err = s.Registry.Counts(c.Ctx); err != nil {
		return nil, err
	}

	if _, v.Organizations, err = s.Registry.Oversight.Accounts(c.Ctx, c.Actor, core.AccountQuery{Role: core.RoleOrganization, Limit: 1}); err != nil {
		return nil, err
	}

	if _, v.People, err = s.Registry.Oversight.Accounts(c.Ctx, c.Actor, core.AccountQuery{Limit: 1}); err != nil {
		return nil, err
	}

	v.People -= v.Organizations

	v.Steps, err = s.Checklist.steps(c, v.People)
	if err != nil {
		return nil, err
	}

	if s.Status != nil {
		page, err := s.Status.Page(c.Ctx, c.Actor, "", 0)
		if err != nil {
			return nil, err
		}

		v.Services = page.Services
	}

	v.Checks, err = s.checks(c)
	if err != nil {
		return nil, err
	}

	if err := s.addRecalls(c, v); err != nil {
		return nil, err
	}

	if err := s.addRestore(c, v); err != nil {
		return nil, err
	}

	return overviewPage(c, v), nil
}

func (s *Pages) addRestore(c *view.ConsoleRequest, v *overviewView) (err error) {
	v.Restore, err = s.lastRestore(c)
	if err != nil {
		return err
	}

	if v.Restore == nil {
		return nil
	}

	v.Checks = append(v.Checks, v.Restore.check())

	if v.Restore.open() && s.Inventory != nil {
		v.Restore.Unexplained, err = s.Inventory.Unexplained(c.Ctx, c.Actor)
	}

	return err
}

// addRecalls names the machines that have, or may have, a recalled server.
func (s *Pages) addRecalls(c *view.ConsoleRequest, v *overviewView) error {
	all, err := s.recallStates(c)
	if err != nil {
		return err
	}

	var running, unknown []string

	for _, state := range all {
		for _, recall := range state.Recalls {
			running = append(running, recall.RunningOn...)
			unknown = append(unknown, recall.UnknownOn...)
		}
	}

	add := func(name string, machines []string) {
		if len(machines) > 0 {
			v.Checks = append(v.Checks, check{name, core.Some(slices.Compact(slices.Sorted(slices.Values(machines))), 2), "/account/machines", true})
		}
	}

	add("Recall not followed", running)
	add("Recall not confirmed", unknown)

	return nil
}

// recallStates returns the state of each fleet.
func (s *Pages) recallStates(c *view.ConsoleRequest) (all []*inventory.RecallState, _ error) {
	if s.Inventory == nil {
		return nil, nil
	}

	fleets, err := s.Inventory.Fleets(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	for _, f := range fleets {
		state, err := s.Inventory.RecallState(c.Ctx, f)
		if err != nil {
			return nil, err
		}

		all = append(all, state)
	}

	return all, nil
}

func (s *Pages) checks(c *view.ConsoleRequest) ([]check, error) {
	_, jobs, err := s.Registry.Oversight.FailedJobs(c.Ctx, c.Actor, 0, 1)
	if err != nil {
		return nil, err
	}

	names, err := s.Registry.Oversight.NameReviews(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	cases, err := s.OpenCases(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	work := slices.Concat(counted(jobs.Parked, "failed"), counted(jobs.Waiting, "waiting"), counted(jobs.Running, "running"))
	checks := []check{{"Jobs", cmp.Or(strings.Join(work, ", "), "Up to date"), "/admin/jobs", jobs.Parked > 0}}

	if cases > 0 {
		checks = append(checks, check{"Moderation", core.Plural(cases, "open case"), "/account/moderation", true})
	}

	if names > 0 {
		checks = append(checks, check{"Name reviews", core.Thousands(names) + " waiting", "/account/approvals?for=administrator", true})
	}

	if s.Advisories != nil {
		db, err := s.Advisories.Database(c.Ctx)
		switch {
		case core.KindOf(err) == core.NotFound:
			checks = append(checks, check{"Advisory database", "Missing", "/docs/osv", true})
		case err != nil:
			return nil, err
		default:
			checks = append(checks, check{"Advisory database", "As of " + db.Date().UTC().Format("Jan 2, 2006"), "/docs/osv", s.Now().Sub(db.Date()) > osv.MaxAge})
		}
	}

	imported, err := mirror.New(s.Registry).LastImport(c.Ctx)
	if err != nil {
		return nil, err
	}

	if !imported.IsZero() {
		checks = append(checks, check{"Catalogs", "Last imported on " + imported.UTC().Format("Jan 2, 2006"), "/docs/import", false})
	}

	lag := s.Search.Lag()
	for _, engine := range slices.Sorted(maps.Keys(lag)) {
		state := "Up to date"
		if lag[engine] > 0 {
			state = core.Plural(lag[engine], "event") + " behind"
		}

		checks = append(checks, check{"Search (" + engine + ")", state, "/status", false})
	}

	return checks, nil
}

// counted returns a text such as "3 failed", or none for 0.
func counted(n int64, state string) []string {
	if n == 0 {
		return nil
	}

	return []string{core.Thousands(n) + " " + state}
}
