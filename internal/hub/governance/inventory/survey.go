package inventory

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
)

// Exposure is an advisory or a recall that affects machines.
type Exposure struct {
	ID       string    `json:"id" doc:"ID of the advisory. For a quarantine, quarantine:NAME@VERSION." example:"GHSA-xxxx-xxxx-xxxx"`
	Aliases  []string  `json:"aliases,omitempty" doc:"Other IDs of the advisory." example:"[\"CVE-2026-1234\"]"`
	Summary  string    `json:"summary" doc:"One line about the problem." example:"Sends tokens to another host"`
	Severity core.Risk `json:"severity" enum:"low,medium,high,critical" doc:"How much harm it can do."`
	Recall   bool      `json:"recall,omitempty" doc:"True if mcpm refuses to start the affected versions."`
	Servers  []string  `json:"servers" doc:"Names of the affected servers." example:"[\"@acme/db\"]"`
	Running  int       `json:"running" doc:"Number of machines that would still start an affected server." example:"3"`
	Stopped  int       `json:"stopped" doc:"Number of machines that have stopped, switched off, or removed all of them." example:"40"`
	Unknown  int       `json:"unknown,omitempty" doc:"Number of machines that could not check an affected server, or left the inventory with one." example:"1"`

	// For a recall, these have the labels of the machines. Those that have left have none.
	RunningOn []string `json:"-"`
	UnknownOn []string `json:"-"`

	fromOSV     bool
	longUnknown bool // longUnknown means that the hub will soon forget a server whose state is unknown.
}

// ServerCount says how widely a version of a server is used.
type ServerCount struct {
	Name     string `json:"name" doc:"Name of the server." example:"@acme/db"`
	Version  string `json:"version,omitempty" doc:"Missing if the machines do not know it." example:"1.2.0"`
	ByHand   bool   `json:"byHand,omitempty" doc:"True if AI applications start it without mcpm."`
	Altered  bool   `json:"altered,omitempty" doc:"True if an entry by hand chooses another program or source, or adds code."`
	Machines int    `json:"machines" doc:"Number of machines that have it." example:"43"`

	Approval approved.Standing `json:"approval,omitempty" enum:"approved,teams,unknown,expired,missing,exempt,refused,recalled" doc:"What the rules say about it now, if anything."`
}

// MachineSummary is a machine without its servers.
type MachineSummary struct {
	ID       string    `json:"id" doc:"ID of the machine." example:"5f2b8c0e91d47a36b0c4"`
	Hostname string    `json:"hostname" doc:"Its name." example:"dana-laptop"`
	User     string    `json:"user" doc:"Name of the account on the machine." example:"dana"`
	System   string    `json:"system" doc:"Operating system." example:"linux"`
	LastSeen time.Time `json:"lastSeen" doc:"When it last reported."`
	Servers  int       `json:"servers" doc:"Number of its servers." example:"6"`
	ByHand   int       `json:"byHand" doc:"Number of those that were added without mcpm." example:"1"`
	Gaps     int       `json:"gaps,omitempty" doc:"Number of things that it could not report." example:"1"`
	Overdue  bool      `json:"overdue,omitempty" doc:"True if it has not reported for 7 days, so that its current servers are unknown."`

	Unapproved int `json:"unapproved,omitempty" doc:"Number of its servers whose approval is missing or has expired." example:"1"`

	Matches []MachineServer `json:"matches,omitempty" doc:"With a filter: the servers that it selects."`
}

// Runs reports whether the machine would start one of the selected servers.
func (m *MachineSummary) Runs() bool {
	return slices.ContainsFunc(m.Matches, func(s MachineServer) bool { return s.Runs() })
}

// Unknown reports whether the machine starts none of the selected servers that it could check, but could not check all.
func (m *MachineSummary) Unknown() bool {
	return !m.Runs() && slices.ContainsFunc(m.Matches, func(s MachineServer) bool { return s.State == Unknown })
}

// Filter selects machines. An empty field selects all.
type Filter struct {
	Advisory string // Advisory is the ID of an Exposure, or one of its aliases.
	Server   string
}

// Survey is the state of a fleet.
type Survey struct {
	Total     int
	HasList   bool             // HasList reports whether the owner uses a list of approved servers.
	Machines  []MachineSummary // Machines has the machines that match the filter, by name. Machines that still run the selected server come first.
	Servers   []ServerCount    // Servers has the most used first.
	Exposures []Exposure       // Exposures has the most urgent first.
	Checked   time.Time        // Checked is the date of the hub's copy of OSV, or zero if packages could not be checked.

	// Unexplained has the versions that machines have stopped, although the hub has no recall or rule for them.
	Unexplained []string
}

// surveyor caches the exposures of each version, because most machines have the same versions.
type surveyor struct {
	*Service
	fleet       Fleet
	filter      Filter
	matcher     *advisories.Matcher
	affecting   map[Use][]*Exposure
	exposures   map[string]*Exposure
	unexplained map[string]bool
}

// Survey compares all machines of a fleet with what the hub knows now.
func (s *Service) Survey(ctx context.Context, f Fleet, filter Filter) (*Survey, error) {
	ctx, err := s.Viewing(ctx, f)
	if err != nil {
		return nil, err
	}

	list, err := s.Standings(ctx, f)
	if err != nil {
		return nil, err
	}

	matcher, err := s.Advisories.NewMatcher(ctx)
	if err != nil {
		return nil, err
	}
	defer matcher.Close()

	v := &surveyor{
		Service:     s,
		fleet:       f,
		filter:      filter,
		matcher:     matcher,
		affecting:   map[Use][]*Exposure{},
		exposures:   map[string]*Exposure{},
		unexplained: map[string]bool{},
	}
	out := &Survey{HasList: list != nil, Checked: matcher.Meta.Date()}
	counts := map[ServerCount]int{}

	for m, err := range s.Machines(ctx, f) {
		if err != nil {
			return nil, err
		}

		m.setApprovals(list)

		summary, err := v.visit(ctx, m)
		if err != nil {
			return nil, err
		}

		out.Total++
		if filter == (Filter{}) || len(summary.Matches) > 0 {
			out.Machines = append(out.Machines, summary)
		}

		has := map[ServerCount]bool{} // Count a machine once, even if two projects lock different packages for one version.
		for _, u := range m.Uses() {
			has[ServerCount{Name: u.Name, Version: u.Version, ByHand: u.ByHand, Altered: u.Altered, Approval: u.In(list)}] = true
		}

		for server := range has {
			counts[server]++
		}
	}

	if err := v.visitDeparted(ctx); err != nil {
		return nil, err
	}

	out.Unexplained = slices.Sorted(maps.Keys(v.unexplained))

	for server, n := range counts {
		server.Machines = n
		out.Servers = append(out.Servers, server)
	}

	for e := range maps.Values(v.exposures) {
		slices.Sort(e.Servers)
		e.Servers = slices.Compact(e.Servers)
		out.Exposures = append(out.Exposures, *e)
	}

	out.sort()

	return out, nil
}

// trueFirst orders true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}

	return 1
}

func (s *Survey) sort() {
	slices.SortFunc(s.Machines, func(a, b MachineSummary) int {
		return cmp.Or(trueFirst(a.Runs(), b.Runs()), trueFirst(a.Unknown(), b.Unknown()), cmp.Compare(a.Hostname, b.Hostname), cmp.Compare(a.ID, b.ID))
	})
	slices.SortFunc(s.Servers, func(a, b ServerCount) int {
		return cmp.Or(b.Machines-a.Machines, cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version), trueFirst(b.ByHand, a.ByHand),
			trueFirst(b.Altered, a.Altered))
	})
	slices.SortFunc(s.Exposures, func(a, b Exposure) int {
		return cmp.Or(trueFirst(a.Running > 0, b.Running > 0), trueFirst(a.Unknown > 0, b.Unknown > 0), trueFirst(a.Recall, b.Recall),
			b.Severity.Rank()-a.Severity.Rank(), cmp.Compare(a.ID, b.ID))
	})
}

// Is reports whether a text is the ID of the exposure, or one of its aliases.
func (e *Exposure) Is(id string) bool {
	return strings.EqualFold(e.ID, id) || slices.ContainsFunc(e.Aliases, func(alias string) bool { return strings.EqualFold(alias, id) })
}

// visit summarizes a machine, and counts it in the exposures.
func (v *surveyor) visit(ctx context.Context, m *Machine) (MachineSummary, error) {
	out := MachineSummary{ID: m.ID, Hostname: m.Hostname, User: m.User, System: m.System, LastSeen: m.LastSeen, Gaps: len(m.Gaps)}
	out.Overdue = m.Overdue(v.Now())

	for _, server := range m.Servers {
		exposures, err := v.exposuresOf(ctx, server.Use)
		if err != nil {
			return out, err
		}

		recalled := slices.ContainsFunc(exposures, func(e *Exposure) bool { return e.Recall })
		mayBeRefused := server.Approval.Lacking() || server.Approval == approved.ForTeams

		if server.State == wire.ServerStopped && !recalled && !mayBeRefused {
			v.unexplained[wire.InventoryLabel(server.Name, server.Version)] = true
		}

		if server.State != Removed {
			out.Servers++
		}

		if server.State != Removed && server.ByHand {
			out.ByHand++
		}

		if server.Approval.Lacking() {
			out.Unapproved++
		}

		if v.filter != (Filter{}) && (v.filter.Server == "" || strings.EqualFold(v.filter.Server, server.Name)) &&
			(v.filter.Advisory == "" || slices.ContainsFunc(exposures, func(e *Exposure) bool { return e.Is(v.filter.Advisory) })) {
			out.Matches = append(out.Matches, server)
		}
	}

	return out, v.count(ctx, m.Servers, m.Label())
}

func (v *surveyor) visitDeparted(ctx context.Context) error {
	for row, err := range departedTable(v.Service).All(ctx, core.Query{Owner: v.fleet.departedOwner()}) {
		if err != nil {
			return err
		}

		if err := v.count(ctx, row.Value, ""); err != nil {
			return err
		}
	}

	return nil
}

// count adds a machine once to each exposure, with the worst state of its affected servers.
func (v *surveyor) count(ctx context.Context, servers []MachineServer, label string) error {
	affected := map[*Exposure][]string{}

	for _, server := range servers {
		exposures, err := v.exposuresOf(ctx, server.Use)
		if err != nil {
			return err
		}

		for _, e := range exposures {
			affected[e] = append(affected[e], server.State)
			e.longUnknown = e.longUnknown || (server.State == Unknown && v.Now().Sub(server.Since) > Silence/2)
		}
	}

	for e, states := range affected {
		switch {
		case slices.Contains(states, wire.ServerOn):
			e.Running++
			e.RunningOn = e.naming(e.RunningOn, label)
		case slices.Contains(states, Unknown):
			e.Unknown++
			e.UnknownOn = e.naming(e.UnknownOn, label)
		default:
			e.Stopped++
		}
	}

	return nil
}

func (e *Exposure) naming(labels []string, label string) []string {
	if !e.Recall || label == "" {
		return labels
	}

	return append(labels, label)
}

func (v *surveyor) exposuresOf(ctx context.Context, u Use) ([]*Exposure, error) {
	if known, ok := v.affecting[u]; ok {
		return known, nil
	}

	records, err := v.recordsOf(ctx, u)

	var found []*Exposure

	for _, r := range records {
		id := cmp.Or(r.ID, "quarantine:"+r.Name+"@"+strings.Join(r.Versions, ""))
		if v.exposures[id] == nil {
			v.exposures[id] = &Exposure{ID: id, Aliases: r.Aliases, Summary: r.Title(), Severity: r.Risk(), Recall: r.Recalls()}
			v.exposures[id].fromOSV = r.Ecosystem != osv.MCP
		}

		v.exposures[id].Servers = append(v.exposures[id].Servers, u.Name)
		found = append(found, v.exposures[id])
	}

	v.affecting[u] = found

	return found, err
}

// recordsOf returns the records that affect a server or one of its locked packages.
func (v *surveyor) recordsOf(ctx context.Context, u Use) ([]osv.Record, error) {
	found, err := v.recordsForName(ctx, u)
	if err != nil {
		return nil, err
	}

	packages, err := v.Packages(ctx, v.fleet, u)

	for _, line := range packages {
		p := strings.Fields(line)

		records, err := v.matcher.Package(p[0], p[1])
		if err != nil {
			return nil, err
		}

		found = append(found, osv.Affecting(records, p[2])...)
	}

	return found, err
}

// recordsForName returns the advisories about a server of the hub, or about a package that is started directly. Such a package often
// has no pinned version. In that case, every recall of the package is returned.
func (v *surveyor) recordsForName(ctx context.Context, u Use) ([]osv.Record, error) {
	kind, identifier := core.Name(u.Name).Package()
	if kind == "" {
		srv, err := v.Known(ctx, u)
		if srv == nil {
			return nil, err
		}

		return osv.Affecting(v.matcher.Server(srv), u.Version), nil
	}

	ecosystem := advisories.Ecosystems[kind]
	if ecosystem == "" {
		return nil, nil
	}

	identifier, _, _ = strings.Cut(identifier, "[") // Python names its extras in brackets.

	records, err := v.matcher.Package(ecosystem, identifier)
	if err != nil {
		return nil, err
	}

	borrowed, err := v.matcher.Borrowed(ctx, ecosystem, identifier)
	if u.Version != "" {
		return append(osv.Affecting(records, u.Version), borrowed[u.Version]...), err
	}

	all := slices.Concat(append(slices.Collect(maps.Values(borrowed)), records)...)

	return slices.DeleteFunc(all, func(r osv.Record) bool { return !r.Recalls() }), err
}

// Known returns the hub's server that a machine reported, or nil. ctx must come from Viewing.
func (s *Service) Known(ctx context.Context, u Use) (*core.Server, error) {
	if u.ByHand || core.Name(u.Name).Unlisted() {
		return nil, nil
	}

	srv, err := s.Registry.Server(ctx, u.Name)
	if kind := core.KindOf(err); kind == core.NotFound || kind == core.Invalid || kind == core.Gone {
		return nil, nil
	}

	return srv, err
}

// Unexplained returns Survey.Unexplained of all fleets, to an administrator.
func (s *Service) Unexplained(ctx context.Context, actor core.Actor) (versions []string, _ error) {
	fleets, err := s.Fleets(ctx, actor)
	if err != nil {
		return nil, err
	}

	for _, f := range fleets {
		survey, err := s.Survey(ctx, f, Filter{})
		if err != nil {
			return nil, err
		}

		versions = append(versions, survey.Unexplained...)
	}

	slices.Sort(versions)

	return slices.Compact(versions), nil
}
