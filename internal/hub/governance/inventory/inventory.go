// Package inventory stores what enrolled machines report about their servers, and finds the machines that an advisory or a recall
// affects. A fleet is the machines of one account, or of the operator. The hub cannot verify a machine's report.
package inventory

import (
	"context"
	"iter"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Actions in the event log. Their subject is the account of the fleet. Before and After are a Change.
const (
	ActionEnrolled = "machine.enrolled"
	ActionChanged  = "machine.changed"
	ActionRemoved  = "machine.removed"
)

const (
	// MaxMachines is the most machines in one fleet.
	MaxMachines = 20_000

	// Silence is how long a machine stays in its fleet without reporting. A removed server is remembered for the same time.
	Silence = 90 * 24 * time.Hour

	// Overdue is how long a machine may go without a report before its state counts as unknown. Machines report daily.
	Overdue = 7 * 24 * time.Hour

	maxPackageLists = 50_000
	packagesKept    = 3 * 365 * 24 * time.Hour // Reports about earlier periods need the packages.
	operatorKey     = "operator"
)

// Store is the part of the store that the service uses.
type Store interface {
	core.Records
	core.Accounts
	core.Namespaces
}

// Service has the fleets of a hub.
type Service struct {
	Store      Store
	Registry   *registry.Service
	Notary     *notary.Service
	Advisories *advisories.Service
	Approved   *approved.Service
	Now        func() time.Time

	// Exposed is called when a machine would still start a server that was recalled. It may be nil.
	Exposed func(context.Context, Fleet, Open) error

	recallStates sync.Map // recallStates has a *RecallState for the key of each large fleet.
}

// Machine is the last report of a machine.
type Machine struct {
	ID       string    `json:"id" doc:"ID of the machine." example:"5f2b8c0e91d47a36b0c4"`
	Hostname string    `json:"hostname" doc:"Its name." example:"dana-laptop"`
	User     string    `json:"user" doc:"Name of the account on the machine." example:"dana"`
	System   string    `json:"system" doc:"Operating system." example:"linux"`
	Mcpm     string    `json:"mcpm" doc:"Version of mcpm." example:"1.4.2"`
	LastSeen time.Time `json:"lastSeen" doc:"When it last reported."`
	Gaps     []string  `json:"gaps,omitempty" doc:"What it could not read, or what did not fit." example:"[\"a file of Cursor cannot be read\"]"`

	Servers []MachineServer `json:"servers" doc:"Its servers, followed by those that were removed in the last 90 days."`
}

// Label names a machine for people.
func (m *Machine) Label() string { return m.Hostname + " (" + m.User + ")" }

// Overdue reports whether the last report is too old to say what the machine has now.
func (m *Machine) Overdue(now time.Time) bool { return now.Sub(m.LastSeen) > Overdue }

// States of a server, besides those that machines report.
const (
	Removed = "removed" // The machine has looked everywhere, and no longer has the server.
	Unknown = "unknown" // The machine had the server, and could not look there again.
)

// MachineServer is a server on a machine.
type MachineServer struct {
	Use
	State        string    `json:"state" enum:"on,off,stopped,removed,unknown" doc:"off: the user switched it off. stopped: mcpm refuses it. unknown: the machine could not check."`
	Since        time.Time `json:"since" doc:"When the machine first reported this state."`
	Sandbox      bool      `json:"sandbox,omitempty" doc:"True if it runs in a sandbox."`
	Applications []string  `json:"applications,omitempty" doc:"The AI applications that have it." example:"[\"Cursor\"]"`
	Permissions  []string  `json:"permissions,omitempty" doc:"What it may do in its sandbox." example:"[\"net=db.example.com:5432\"]"`

	Approval approved.Standing `json:"approval,omitempty" enum:"approved,teams,unknown,expired,missing,exempt,refused,recalled" doc:"What the rules say about it now, if anything."`
}

// Runs reports whether the machine would start the server.
func (s *MachineServer) Runs() bool { return s.State == wire.ServerOn }

// Use is a version of a server with its packages.
type Use struct {
	Name     string `json:"name" doc:"A name on a hub, a package, the origin of a remote server, or other:NAME (PROGRAM)." example:"@acme/db"`
	Version  string `json:"version,omitempty" doc:"Missing if the machine does not know it." example:"1.2.0"`
	ByHand   bool   `json:"byHand,omitempty" doc:"True if an AI application starts it without mcpm."`
	Altered  bool   `json:"altered,omitempty" doc:"True if an entry by hand chooses another program or source, or adds code."`
	Packages string `json:"packageList,omitempty" doc:"A digest of its locked packages." example:"9c1e07b35a8f42d6e0b7"`
}

// In returns the standing of the server in a list of approved servers.
func (u Use) In(list *approved.Standings) approved.Standing {
	return list.Of(wire.InventoryServer{Name: u.Name, Version: u.Version, ByHand: u.ByHand, Altered: u.Altered})
}

// Change has the servers that a machine gained or lost in an event.
type Change struct {
	Machine string `json:"machine"`
	Servers []Use  `json:"servers"`
}

// Fleet is a group of machines. Permissions are checked when a Fleet is looked up, so methods that take one do not check again.
type Fleet struct {
	Name string // Name is the name of the account. It is "" for the operator.
	key  string
}

// FleetOf returns the fleet of an authority, for which the caller has checked a permission.
func FleetOf(a notary.Authority) Fleet { return Fleet{Name: a.Namespace, key: a.Key} }

// Subject returns the subject of the events about the fleet.
func (f Fleet) Subject() string {
	if f.key == operatorKey {
		return ""
	}

	return f.key
}

// event returns an event with the hub as its actor, because a machine has no account.
func (f Fleet) event(action, name string) core.Event {
	if f.Name != "" {
		name = f.Name + ": " + name
	}

	return core.System("").Event(action, f.Subject(), name)
}

// storedMachine is a machine with the marks of its latest reports, the oldest first.
type storedMachine struct {
	Machine

	Marks []string `json:"marks,omitempty"`
}

func machineTable(s *Service) core.Table[storedMachine] {
	return core.Table[storedMachine]{Store: s.Store, Kind: "machine", Name: "machines"}
}

func packageListTable(s *Service) core.Table[[]string] {
	return core.Table[[]string]{Store: s.Store, Kind: "list of packages", Name: "machine_packages"}
}

// Fleet returns the fleet of an account to those who may read its audit log, or the operator's for "".
func (s *Service) Fleet(ctx context.Context, actor core.Actor, name string) (Fleet, error) {
	if name == "" {
		return Fleet{key: operatorKey}, registry.MustAdminister(actor)
	}

	account, err := s.Registry.Oversight.AuditedAccount(ctx, actor, name)
	if err != nil {
		return Fleet{}, err
	}

	return Fleet{Name: account.Name, key: account.ID}, nil
}

// Fleets returns all fleets that have had a machine, to an administrator.
func (s *Service) Fleets(ctx context.Context, actor core.Actor) (all []Fleet, _ error) {
	if err := registry.MustAdminister(actor); err != nil {
		return nil, err
	}

	for row, err := range fleetTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return nil, err
		}

		if f, err := s.fleetWith(ctx, row.Key); err == nil {
			all = append(all, f)
		} else if core.KindOf(err) != core.NotFound {
			return nil, err
		}
	}

	return all, nil
}

func (s *Service) fleetWith(ctx context.Context, key string) (Fleet, error) {
	if key == operatorKey {
		return Fleet{key: key}, nil
	}

	account, err := s.Store.Account(ctx, key)
	if err != nil {
		return Fleet{key: key}, err
	}

	return Fleet{Name: account.Name, key: key}, nil
}

// Viewing returns a context that sees only the servers that the fleet's owner can see. A machine can report any server name, and
// that must not reveal the private servers of others.
func (s *Service) Viewing(ctx context.Context, f Fleet) (context.Context, error) {
	if f.key == operatorKey {
		return core.SeeingAll(ctx), nil
	}

	namespaces, err := s.Store.NamespacesOf(ctx, f.key)

	return core.WithViewer(ctx, core.Viewer{Internal: true, Namespaces: namespaces}), err
}

// Machines yields the machines of a fleet, in the order in which they joined.
func (s *Service) Machines(ctx context.Context, f Fleet) iter.Seq2[*Machine, error] {
	return func(yield func(*Machine, error) bool) {
		for row, err := range machineTable(s).All(ctx, core.Query{Owner: f.key}) {
			if err != nil {
				yield(nil, err)
				return
			}

			if !yield(&row.Value.Machine, nil) {
				return
			}
		}
	}
}

// Standings returns the list of approved servers of a fleet's owner.
func (s *Service) Standings(ctx context.Context, f Fleet) (*approved.Standings, error) {
	return s.Approved.Standings(ctx, notary.Authority{Key: f.key, Namespace: f.Name})
}

// setApprovals sets the approvals of the servers that a machine still has.
func (m *Machine) setApprovals(list *approved.Standings) {
	for i, s := range m.Servers {
		if s.State != Removed {
			m.Servers[i].Approval = s.In(list)
		}
	}
}

func (s *Service) Machine(ctx context.Context, f Fleet, id string) (*Machine, error) {
	row, err := machineTable(s).Get(ctx, f.key+" "+id)
	if err != nil {
		return nil, err
	}

	list, err := s.Standings(ctx, f)
	if err != nil {
		return nil, err
	}

	row.Value.setApprovals(list)

	return &row.Value.Machine, nil
}

// Packages returns the locked packages of a server as "ECOSYSTEM NAME VERSION", or nil if they are not known.
func (s *Service) Packages(ctx context.Context, f Fleet, u Use) ([]string, error) {
	if u.Packages == "" {
		return nil, nil
	}

	row, err := packageListTable(s).GetOrNew(ctx, f.key+" "+u.Packages)
	if err != nil {
		return nil, err
	}

	return row.Value, nil
}

// Remove takes a machine out of the fleet of an account, or of the operator for "". If it is still enrolled, its next report adds it again.
func (s *Service) Remove(ctx context.Context, actor core.Actor, name, id string) error {
	f, err := s.Fleet(ctx, actor, name)
	if err == nil && name != "" {
		err = s.Registry.Authorize(ctx, actor, core.MayManage, f.Name)
	}

	if err != nil {
		return err
	}

	row, err := machineTable(s).Get(ctx, f.key+" "+id)
	if err != nil {
		return err
	}

	return s.remove(ctx, actor, f, row)
}

func (s *Service) remove(ctx context.Context, actor core.Actor, f Fleet, row *core.Row[storedMachine]) error {
	ev := actor.Event(ActionRemoved, f.Subject(), f.event("", row.Value.Label()).Name)
	ev.Before = core.JSON(Change{row.Value.ID, row.Value.Uses()})

	departure, err := s.departing(ctx, f, &row.Value.Machine)
	if err != nil {
		return err
	}

	return s.Store.WriteRecords(ctx, ev, append(departure, machineTable(s).Deleting(row))...)
}

// Uses returns the servers that a machine has, or may have.
func (m *Machine) Uses() []Use {
	uses := []Use{}

	for _, s := range m.Servers {
		if s.State != Removed {
			uses = append(uses, s.Use)
		}
	}

	return uses
}
