// Package oversight has the pages on which administrators, owners, and auditors see enrolled machines and compliance reports.
package oversight

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/compliance"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Pages serves the pages of the hub and of organizations with the same handlers, since the hub's paths have no organization.
type Pages struct {
	*view.Site
	Ownership  *ownership.Service
	Inventory  *inventory.Service
	Compliance *compliance.Service
}

// AffectedPath lists the fleets of the visitor that an advisory or a server concerns. It takes the parameters of the page Machines.
const AffectedPath = "/account/machines"

// Routes registers the pages.
func (s *Pages) Routes(mux view.Router) {
	for _, base := range []string{"/admin", "/orgs/{org}"} {
		s.Console(mux, view.Console{Path: base + "/machines", Show: s.machines})
		s.Console(mux, view.Console{
			Path:    base + "/machines/{machine}",
			Show:    s.machine,
			Actions: map[string]view.ConsoleAction{"remove": {Run: s.removeMachine}},
		})
		s.reportRoutes(mux, base)
	}

	s.Console(mux, view.Console{Path: AffectedPath, Show: s.affected})
}

// baseOf returns the path above the pages of an organization, or of the hub for "".
func baseOf(organization string) string {
	if organization == "" {
		return "/admin"
	}

	return "/orgs/" + url.PathEscape(organization)
}

// MachinesPath returns the page of a fleet, with a filter.
func MachinesPath(organization string, f inventory.Filter) string {
	query := url.Values{}

	for name, value := range map[string]string{"advisory": f.Advisory, "server": f.Server} {
		if value != "" {
			query.Set(name, value)
		}
	}

	return strings.TrimSuffix(baseOf(organization)+"/machines?"+query.Encode(), "?")
}

func filterOf(c *view.ConsoleRequest) inventory.Filter {
	return inventory.Filter{Advisory: c.URL.Query().Get("advisory"), Server: c.URL.Query().Get("server")}
}

var exposureListing = view.Listing[inventory.Exposure]{
	Name:   "advisories",
	Noun:   "advisory",
	Plural: "advisories",
	Order:  "most urgent first",
	Search: "ID, summary, or server",
	Text: func(e inventory.Exposure) string {
		return strings.Join(slices.Concat([]string{e.ID, e.Summary}, e.Aliases, e.Servers), " ")
	},
	Filters: []view.Filter[inventory.Exposure]{
		view.FilterIf("open", "State", func(e inventory.Exposure) bool { return e.Running+e.Unknown > 0 },
			[3]string{"All states", "Not stopped, or unknown", "Stopped everywhere"}),
	},
}

var serverListing = view.Listing[inventory.ServerCount]{
	Name:   "servers",
	Noun:   "version",
	Order:  "most used first",
	Search: "Name or version",
	Text:   func(s inventory.ServerCount) string { return s.Name + " " + s.Version },
	Filters: []view.Filter[inventory.ServerCount]{
		view.FilterIf("hand", "Added", func(s inventory.ServerCount) bool { return s.ByHand }, [3]string{"All servers", "Added by hand", "Added with mcpm"}),
	},
}

func machineText(m inventory.MachineSummary) string {
	return m.Hostname + " " + m.User + " " + m.System
}

var machineListing = view.Listing[inventory.MachineSummary]{
	Name:   "machines",
	Noun:   "machine",
	Search: "Machine, user, or system",
	Text:   machineText,
	Filters: []view.Filter[inventory.MachineSummary]{
		view.FilterIf("hand", "Servers", func(m inventory.MachineSummary) bool { return m.ByHand > 0 },
			[3]string{"All machines", "With servers added by hand", "Only mcpm"}),
	},
}

var matchListing = view.Listing[inventory.MachineSummary]{
	Noun:   "machine",
	Search: "Machine, user, or system",
	Text:   machineText,
	Filters: []view.Filter[inventory.MachineSummary]{
		view.FilterIf("runs", "State", func(m inventory.MachineSummary) bool { return m.Runs() || m.Unknown() },
			[3]string{"All states", "Not stopped, or unknown", "Stopped or removed"}),
	},
}

var machineServerListing = view.Listing[inventory.MachineServer]{
	Noun:   "server",
	Search: "Name, application, or permission",
	Text: func(s inventory.MachineServer) string {
		return strings.Join(slices.Concat([]string{s.Name, s.Version}, s.Applications, s.Permissions), " ")
	},
	Filters: []view.Filter[inventory.MachineServer]{
		view.FilterBy("state", "State", "All states", func(s inventory.MachineServer) string { return s.State },
			wire.ServerOn, wire.ServerOff, wire.ServerStopped, inventory.Removed, inventory.Unknown),
	},
}

type fleetView struct {
	*inventory.Survey
	Organization string
	Filter       inventory.Filter
}

func (v fleetView) machinePath(id string) string { return baseOf(v.Organization) + "/machines/" + id }

func (v fleetView) serverColumns() []string {
	columns := []string{"Server", "Version", "Added", "Machines"}
	if v.HasList {
		return append(columns, "Approval")
	}

	return columns
}

// exposure returns the one that the filter names, or nil.
func (v fleetView) exposure() *inventory.Exposure {
	for i := range v.Exposures {
		if v.Exposures[i].Is(v.Filter.Advisory) {
			return &v.Exposures[i]
		}
	}

	return nil
}

func (v fleetView) running() (n int) {
	for _, m := range v.Machines {
		if m.Runs() {
			n++
		}
	}

	return n
}

func (v fleetView) unknown() (n int) {
	for _, m := range v.Machines {
		if m.Unknown() {
			n++
		}
	}

	return n
}

// departed counts the machines that left the inventory with a server that the advisory of the filter affects.
func (v fleetView) departed() int {
	e := v.exposure()
	if e == nil || v.Filter.Server != "" {
		return 0
	}

	return e.Unknown - v.unknown()
}

func (s *Pages) survey(c *view.ConsoleRequest, organization string) (v fleetView, err error) {
	f, err := s.Inventory.Fleet(c.Ctx, c.Actor, organization)
	if err != nil {
		return v, err
	}

	v.Organization = f.Name
	v.Filter = filterOf(c)
	v.Survey, err = s.Inventory.Survey(c.Ctx, f, v.Filter)

	return v, err
}

func (s *Pages) machines(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Machines", "")

	v, err := s.survey(c, c.PathValue("org"))
	if err != nil {
		return nil, err
	}

	if v.Filter != (inventory.Filter{}) {
		return matchesPage(c, v, matchListing.Of(c.AccountView, v.Machines)), nil
	}

	servers := serverListing
	machines := machineListing
	if v.HasList {
		servers.Filters = append(slices.Clip(servers.Filters), view.FilterIf("unapproved", "Approval",
			func(s inventory.ServerCount) bool { return s.Approval.Lacking() }, [3]string{"Any approval", "Not approved or expired", "All others"}))
		machines.Filters = append(slices.Clip(machines.Filters), view.FilterIf("unapproved", "Approval",
			func(m inventory.MachineSummary) bool { return m.Unapproved > 0 }, [3]string{"Any approval", "With unapproved servers", "All others"}))
	}

	return fleetPage(c, v, exposureListing.Of(c.AccountView, v.Exposures), servers.Of(c.AccountView, v.Servers), machines.Of(c.AccountView, v.Machines)), nil
}

func (s *Pages) machine(c *view.ConsoleRequest) (templ.Component, error) {
	f, err := s.Inventory.Fleet(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return nil, err
	}

	m, err := s.Inventory.Machine(c.Ctx, f, c.PathValue("machine"))
	if err != nil {
		return nil, err
	}

	c.Titled(m.Label(), "")

	return machinePage(c, f.Name, m, machineServerListing.Of(c.AccountView, m.Servers)), nil
}

func (s *Pages) removeMachine(c *view.ConsoleRequest) error {
	c.Next = baseOf(c.PathValue("org")) + "/machines?saved"
	return s.Inventory.Remove(c.Ctx, c.Actor, c.PathValue("org"), c.PathValue("machine"))
}

// Overseen returns the fleets that a person may see: all for an administrator, and else those of their organizations.
func (s *Pages) Overseen(ctx context.Context, actor core.Actor) (fleets []inventory.Fleet, _ error) {
	if actor.Admin() {
		return s.Inventory.Fleets(ctx, actor)
	}

	memberships, err := s.Ownership.Memberships(ctx, actor)

	for _, m := range memberships {
		if m.Team() != "" || !actor.May(core.MayAudit, m.Organization) {
			continue
		}

		f, err := s.Inventory.Fleet(ctx, actor, m.Organization)
		if err != nil {
			return nil, err
		}

		fleets = append(fleets, f)
	}

	return fleets, err
}

var fleetListing = view.Listing[inventory.Fleet]{
	Noun: "inventory", Plural: "inventories", Search: "Organization", Text: func(f inventory.Fleet) string { return f.Name },
}

func (s *Pages) affected(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Machines", "")

	fleets, err := s.Overseen(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	rows := fleetListing.Of(c.AccountView, fleets)
	views := make([]fleetView, len(rows.Items))

	for i, f := range rows.Items {
		if views[i], err = s.survey(c, f.Name); err != nil {
			return nil, err
		}
	}

	return affectedPage(c, filterOf(c), rows.List, views), nil
}

var stateWords = map[string]string{
	wire.ServerOn: "On", wire.ServerOff: "Switched off", wire.ServerStopped: "Stopped by mcpm", inventory.Removed: "Removed",
	inventory.Unknown: "Unknown",
}

// mayManage reports whether the visitor of a page may change things on it.
func mayManage(c *view.ConsoleRequest) bool {
	return c.PathValue("org") == "" || c.May(core.MayManage, c.PathValue("org"))
}
