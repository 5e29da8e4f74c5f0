// Package inventory lists the servers of this machine for the hubs whose managed configuration asks for them. An inventory has names,
// versions, and permissions. It has no arguments, no values, no content, and none of the user's paths.
package inventory

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// Machine is the source of an inventory.
type Machine struct {
	Home      store.Home
	Registrar *hostconfig.Registrar
	Now       func() time.Time

	// Stopped reports whether mcpm refuses to start a server. locked is nil for a working copy.
	Stopped     func(p store.Project, name core.Name, locked *store.Locked) bool
	Confinement func(*launcher.Installed, launcher.Asked) (launcher.Confinement, error)
}

type collector struct {
	Machine
	servers []wire.InventoryServer
	gaps    []string
	read    map[string]bool // read has the files of applications that were already read.
	added   []string        // added has the labels of the servers of the current project.
}

// Collect fills an inventory with the servers of all projects that mcpm knows, and those in the files of AI applications. Unreadable
// files are listed as gaps. It uses no network.
func (m Machine) Collect(in *wire.Inventory) {
	c := &collector{Machine: m, servers: []wire.InventoryServer{}, read: map[string]bool{}}

	projects, err := m.Home.Projects()
	if err != nil {
		c.gap("the list of projects cannot be read")
	}

	off, _ := hostconfig.ReadDisabled(m.Home) // If it cannot be read, the servers count as on.
	c.addByHand(m.Registrar.Env)
	c.addWorkingCopies(m.Home.Global(), off)

	before := readSightings(m.Home)
	seen := sightings{}

	for _, p := range slices.Concat(projects, before.withoutLockfile(projects)) {
		c.added = nil
		c.addProject(p, off)

		if !p.Global {
			c.addOwnEntries(p, off)
			seen.note(p, c.added)
		}
	}

	if err == nil { // Without the list, every project would be forgotten.
		in.Unseen = c.unseen(before, seen)
	}

	c.trimToLimits()

	in.Servers = c.servers
	in.Gaps = c.gaps
}

// addOwnEntries adds the servers of a project that are not in its lockfile.
func (c *collector) addOwnEntries(p store.Project, off hostconfig.Disabled) {
	env := c.Registrar.Env
	env.Project = p.Dir

	c.addByHand(env)
	c.addWorkingCopies(p, off)
}

func (c *collector) gap(format string, args ...any) {
	if text := wire.InventoryText(fmt.Sprintf(format, args...)); !slices.Contains(c.gaps, text) {
		c.gaps = append(c.gaps, text)
	}
}

func (c *collector) addProject(p store.Project, off hostconfig.Disabled) {
	if lacksLockfile(p) {
		return
	}

	lock, err := recalls.ReadLockfile(p.Lock())
	if err != nil {
		c.gap(wire.GapOfLockfile)
		return
	}

	for _, id := range slices.Sorted(maps.Keys(lock.Servers)) {
		locked := lock.Servers[id]
		s := c.describe(&launcher.Installed{Name: id, Project: p, Locked: locked}, off)
		s.Name = wire.InventoryName(locked.Of(id))
		s.Version = locked.Version

		packages, ok := recalls.PackagesOf(locked)
		if !ok {
			c.gap(wire.GapOfDamage, s.Name)
		}

		packed, _ := recalls.PackedIn(c.Home, locked) // A bundle that is missing or damaged does not run.

		for _, one := range append(packages, packed...) {
			if line := one.Ecosystem + " " + one.Name + " " + one.Version; len(strings.Fields(line)) == 3 && !strings.Contains(one.Version, "/") {
				s.Packages = append(s.Packages, line)
			}
		}

		c.add(s)
	}
}

func (c *collector) addWorkingCopies(p store.Project, off hostconfig.Disabled) {
	links, _ := c.Home.Links(p) // mcpm starts no working copy from a damaged file.

	for _, name := range slices.Sorted(maps.Keys(links)) {
		s := c.describe(&launcher.Installed{Name: name, Project: p, Bundle: links[name]}, off)
		s.Name = "link:" + name.String()
		c.add(s)
	}
}

// describe returns the state, the applications, and the permissions of a server.
func (c *collector) describe(in *launcher.Installed, off hostconfig.Disabled) wire.InventoryServer {
	s := wire.InventoryServer{State: wire.ServerOn}

	switch {
	case c.Stopped(in.Project, in.Name, in.Locked):
		s.State = wire.ServerStopped
	case off.Has(in.Project, in.Name):
		s.State = wire.ServerOff
	}

	where, _ := c.Registrar.Where(in.Project) // The applications are only a detail.
	for _, id := range where[in.Name] {
		h, _ := hosts.ByID(id)
		s.Applications = append(s.Applications, cmp.Or(h.Name, id))
	}

	confinement, err := c.Confinement(in, launcher.Asked{})
	s.Sandbox = err == nil && confinement.On
	if !s.Sandbox {
		return s
	}

	grants := confinement.Grants
	if in.Locked != nil && in.Locked.Permissions != nil {
		grants = slices.Concat(sandboxpolicy.GrantsFor(in.Locked.Permissions), grants)
	}

	for _, grant := range grants {
		if kind, value, ok := strings.Cut(grant, "="); ok && kind != "net" && kind != "waive" && !isPlaceholder(value) {
			grant = kind // The value is dropped, because a path can reveal what the user works on.
		}

		s.Permissions = append(s.Permissions, grant)
	}

	return s
}

func isPlaceholder(value string) bool {
	return strings.HasPrefix(value, "${") && strings.Index(value, "}") == len(value)-1
}

// add merges a server with an equal one of another project or application. The result has the widest access of both.
func (c *collector) add(s wire.InventoryServer) {
	s.Name = wire.InventoryText(s.Name)
	s.Version = wire.InventoryText(s.Version)
	s.Packages = sorted(s.Packages)
	c.added = append(c.added, wire.InventoryLabel(s.Name, s.Version))

	i := slices.IndexFunc(c.servers, func(other wire.InventoryServer) bool {
		return other.Name == s.Name && other.Version == s.Version && other.ByHand == s.ByHand && other.Altered == s.Altered &&
			slices.Equal(other.Packages, s.Packages)
	})
	if i < 0 {
		c.servers = append(c.servers, s)
		return
	}

	known := &c.servers[i]
	known.Applications = append(known.Applications, s.Applications...)
	known.Permissions = append(known.Permissions, s.Permissions...)

	known.Sandbox = known.Sandbox && s.Sandbox
	if s.State == wire.ServerOn {
		known.State = s.State
	}
}

func sorted(texts []string) []string {
	for i := range texts {
		texts[i] = wire.InventoryText(texts[i])
	}

	slices.Sort(texts)

	return slices.Compact(texts)
}

// maxPackageBytes keeps a report below the size that a hub reads.
const maxPackageBytes = 600 << 10

// trimToLimits sorts the inventory, and shortens it to the limits of the hub.
func (c *collector) trimToLimits() {
	slices.SortStableFunc(c.servers, func(a, b wire.InventoryServer) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version))
	})

	var more int
	c.servers, more = core.First(c.servers, wire.MaxInventoryServers)
	if more > 0 {
		c.gap("%d more servers did not fit", more)
	}

	packages := 0
	size := 0

	for i := range c.servers {
		s := &c.servers[i]
		s.Applications, _ = core.First(sorted(s.Applications), wire.MaxInventoryList) // mcpm supports fewer applications than the limit.

		s.Permissions, more = core.First(sorted(s.Permissions), wire.MaxInventoryList)
		if more > 0 {
			c.gap(wire.GapOfPermissions, more, s.Name)
		}

		n := packages + len(s.Packages)
		bytes := size + len(core.JSON(s.Packages))

		if n <= wire.MaxInventoryPackages && bytes <= maxPackageBytes {
			packages = n
			size = bytes
		} else {
			s.Packages = nil
			c.gap(wire.GapOfPackages, s.Name)
		}
	}

	c.gaps, more = core.First(c.gaps, wire.MaxInventoryList-1)
	if more > 0 {
		c.gap("and %d more gaps", more)
	}
}
