package inventory

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// shortDigest returns 80 bits of a SHA-256. That is enough to keep a machine from finding a secret that yields another's ID.
func shortDigest(data []byte) string { return strings.TrimPrefix(digest.SHA256(data), "sha256:")[:20] }

// Receive stores the report of a machine.
func (s *Service) Receive(ctx context.Context, r wire.InventoryRequest) (receipt wire.InventoryReceipt, _ error) {
	c, accountID, err := s.Notary.Enrolled(ctx, proof.Code(r.Code))
	if err != nil {
		return receipt, err
	}

	if !c.Inventory {
		return receipt, core.Errorf(core.Conflict, "the configuration of %s does not ask for an inventory", c.Source).WithHint("mcpm rules sync")
	}

	if err := checkInventory(&r.Inventory); err != nil {
		return receipt, err
	}

	f, err := s.fleetWith(ctx, cmp.Or(accountID, operatorKey))
	if err != nil {
		return receipt, err
	}

	// Retry, because machines that are set up together race to insert the same list of packages.
	for attempt := 1; ; attempt++ {
		receipt, err = s.receive(ctx, f, &r)
		if !core.LostRace(err) || attempt == 3 {
			return receipt, err
		}
	}
}

func (s *Service) receive(ctx context.Context, f Fleet, r *wire.InventoryRequest) (wire.InventoryReceipt, error) {
	id, row, err := s.identify(ctx, f, r)
	if err != nil {
		return wire.InventoryReceipt{}, err
	}

	if row.Value.isCopy(r) {
		return wire.InventoryReceipt{Machine: id, Copy: true}, nil
	}

	row.Value.addMark(r.Mark)

	return wire.InventoryReceipt{Machine: id}, s.store(ctx, f, id, row, &r.Inventory)
}

func checkInventory(in *wire.Inventory) error {
	texts := slices.Concat([]string{in.Hostname, in.User, in.System, in.Mcpm}, in.Gaps, in.Unseen)
	lists := len(in.Gaps)
	packages := 0

	for _, s := range in.Servers {
		texts = append(append(texts, s.Name, s.Version), slices.Concat(s.Applications, s.Permissions, s.Packages)...)
		lists = max(lists, len(s.Applications), len(s.Permissions))
		packages += len(s.Packages)

		switch {
		case s.Name == "" || !slices.Contains([]string{wire.ServerOn, wire.ServerOff, wire.ServerStopped}, s.State):
			return core.Errorf(core.Invalid, "a server in the inventory lacks its name or its state")
		case slices.ContainsFunc(s.Packages, func(p string) bool { return len(strings.Fields(p)) != 3 }):
			return core.Errorf(core.Invalid, "a package of %.80q is not ECOSYSTEM NAME VERSION", s.Name)
		}
	}

	if max(len(in.Servers), len(in.Unseen)) > wire.MaxInventoryServers || packages > wire.MaxInventoryPackages || lists > wire.MaxInventoryList {
		return core.Errorf(core.Invalid, "an inventory has at most %d servers, %d packages, and %d entries in other lists",
			wire.MaxInventoryServers, wire.MaxInventoryPackages, wire.MaxInventoryList)
	}

	if i := slices.IndexFunc(texts, func(t string) bool { return t != wire.InventoryText(t) }); i >= 0 {
		return core.Errorf(core.Invalid, "%.40q in the inventory is not one line of at most %d bytes", texts[i], wire.MaxInventoryText)
	}

	return nil
}

func (s *Service) store(ctx context.Context, f Fleet, id string, row *core.Row[storedMachine], in *wire.Inventory) error {
	now := s.Now().UTC().Truncate(time.Second)
	m := Machine{ID: id, Hostname: in.Hostname, User: in.User, System: in.System, Mcpm: in.Mcpm, LastSeen: now, Gaps: in.Gaps}
	lists := map[string][]string{}

	for _, reported := range in.Servers {
		server := MachineServer{
			Use:          Use{Name: reported.Name, Version: reported.Version, ByHand: reported.ByHand, Altered: reported.Altered},
			State:        reported.State,
			Since:        now,
			Sandbox:      reported.Sandbox,
			Applications: reported.Applications,
			Permissions:  reported.Permissions,
		}
		if len(reported.Packages) > 0 {
			server.Packages = shortDigest(core.JSON(reported.Packages))
			lists[server.Packages] = reported.Packages
		}

		if !slices.ContainsFunc(m.Servers, func(other MachineServer) bool { return other.Use == server.Use }) {
			m.Servers = append(m.Servers, server)
		}
	}

	changes, err := s.keepPackages(ctx, f, lists)
	if err != nil {
		return err
	}

	old := &row.Value.Machine
	earlier := old.Servers

	if row.Revision == 0 {
		joining, err := s.admit(ctx, f)
		if err != nil {
			return err
		}

		leftWith, returning, err := s.returning(ctx, f, &m)
		if err != nil {
			return err
		}

		earlier = leftWith
		changes = slices.Concat(changes, joining, returning)
	}

	m.inherit(earlier, in, now)
	ev := changeEvent(f, old, &m)

	row.Owner = f.key
	row.Value.Machine = m

	// Keep the IP address out of the audit log, because it would reveal the user's location.
	return s.Store.WriteRecords(core.WithClient(ctx, core.Client{}), ev, append(changes, machineTable(s).Saving(row))...)
}

// changeEvent returns an event without an action if the machine has the same servers as before.
func changeEvent(f Fleet, old, now *Machine) core.Event {
	without := func(some, others []Use) []Use {
		return slices.DeleteFunc(some, func(u Use) bool { return slices.Contains(others, u) })
	}

	ev := f.event(ActionChanged, now.Label())
	lost := without(old.Uses(), now.Uses())
	gained := without(now.Uses(), old.Uses())
	ev.After = core.JSON(Change{now.ID, gained})

	switch {
	case old.ID == "":
		ev.Action = ActionEnrolled
	case len(lost)+len(gained) == 0:
		return core.Event{}
	default:
		ev.Before = core.JSON(Change{now.ID, lost})
	}

	return ev
}

// inherit copies from the previous report the times of unchanged states, and the servers that the new report lacks. After a recall,
// the secrets of a removed server must be replaced too.
func (m *Machine) inherit(earlier []MachineServer, in *wire.Inventory, now time.Time) {
	m.Servers = append([]MachineServer{}, m.Servers...)

	for _, was := range earlier {
		i := slices.IndexFunc(m.Servers, func(s MachineServer) bool { return s.Use == was.Use })
		switch {
		case i >= 0 && m.Servers[i].State == was.State:
			m.Servers[i].Since = was.Since
		case i >= 0 || len(m.Servers) >= 2*wire.MaxInventoryServers:
		case (was.State == Removed || was.State == Unknown) && now.Sub(was.Since) >= Silence:
		default:
			m.Servers = append(m.Servers, was.missingFrom(in, now))
		}
	}
}

// missingFrom returns a server as it counts after a report that lacks it.
func (s MachineServer) missingFrom(in *wire.Inventory, now time.Time) MachineServer {
	state := Removed
	if s.State != Removed && in.MayHide(s.Name, s.Version, s.ByHand) {
		state = Unknown
	}

	if state != s.State {
		s.State = state
		s.Since = now
	}

	return s
}

// keepPackages returns the changes that store new lists, and keep known ones from expiring.
func (s *Service) keepPackages(ctx context.Context, f Fleet, lists map[string][]string) (changes []core.RecordChange, _ error) {
	until := s.Now().Add(packagesKept)
	added := false

	for sum, packages := range lists {
		row, err := packageListTable(s).GetOrNew(ctx, f.key+" "+sum)
		if err != nil {
			return nil, err
		}

		if row.ExpiresAt.Before(until) {
			row.Owner = f.key
			row.Value = packages
			row.ExpiresAt = until.Add(Silence)
			added = added || row.Revision == 0
			changes = append(changes, packageListTable(s).Saving(row))
		}
	}

	if !added {
		return changes, nil
	}

	n, err := packageListTable(s).Count(ctx, core.Query{Owner: f.key})
	if err == nil && n >= maxPackageLists {
		err = core.Errorf(core.Forbidden, "the machines have already reported %d different sets of packages", n).WithHint("tell the operator of the hub")
	}

	return changes, err
}

// admit checks that a fleet has room for another machine. For the first machine, it returns the change that creates the fleet.
func (s *Service) admit(ctx context.Context, f Fleet) ([]core.RecordChange, error) {
	n, err := machineTable(s).Count(ctx, core.Query{Owner: f.key})
	if err == nil && n >= MaxMachines {
		err = core.Errorf(core.Forbidden, "the inventory already has %d machines", n).WithHint("ask an administrator to remove old ones")
	}

	if err != nil {
		return nil, err
	}

	row, err := fleetTable(s).GetOrNew(ctx, f.key)
	if err != nil {
		return nil, err
	}

	if row.Revision > 0 {
		return nil, nil
	}

	row.Owner = f.key

	return []core.RecordChange{fleetTable(s).Saving(row)}, nil
}
