package app

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/inventory"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/spf13/cobra"
)

// Inventory returns what this machine reports, if a managed configuration asks for it.
func (a *App) Inventory() (wire.Inventory, error) {
	hostname, _ := os.Hostname() // Without a name, the hub still has the secret of this machine.
	in := wire.Inventory{
		Hostname: wire.InventoryText(cmp.Or(hostname, "unknown")),
		System:   a.OS,
		Mcpm:     Version,
		User:     wire.InventoryText(cmp.Or(a.Getenv("USER"), a.Getenv("USERNAME"), a.Getenv("LOGNAME"), filepath.Base(a.Env.UserHome))),
	}

	reg, err := a.Registrar(true)
	if err != nil {
		return in, err
	}

	inventory.Machine{
		Now:         a.Now,
		Home:        reg.Home,
		Registrar:   reg,
		Confinement: a.Launcher().Confinement,
		Stopped:     a.isBlocked,
	}.Collect(&in)

	return in, nil
}

func (a *App) isBlocked(p store.Project, name core.Name, locked *store.Locked) bool {
	return len(a.Recalls().Of(p, name, locked)) > 0 || a.Managed().Forbids(name, locked)
}

// ReportInventory sends the inventory to the hubs that ask for it, if that is due or forced.
func (a *App) ReportInventory(ctx context.Context, patience time.Duration, force bool) (failure error) {
	states := a.Managed().Inventories()
	if len(states) == 0 || a.Offline {
		return nil
	}

	in, err := a.Inventory()
	if err != nil {
		return err
	}

	h, err := a.Store()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	reporter := inventory.Reporter{Home: h, Client: a.Managed().Client, Now: a.Now, Force: force}

	for _, s := range states {
		if err := reporter.Report(ctx, s.Credential(), in); err != nil {
			a.IO.Debugf("mcpm: could not report the inventory: %s\n", progress.Clean(err.Error()))
			failure = cmp.Or(failure, err)
		}
	}

	return failure
}

// inventoryCommands are the commands that can change the inventory. Those that start servers are included, because they may
// download a new recall.
var inventoryCommands = []string{
	"install", "uninstall", "update", "ci", "rollback", "migrate", "link", "unlink", "enable", "disable", "allow", "audit", "status", "doctor",
	"run", "gateway", "tools", "call",
}

// ReportAfter sends the inventory after a command, whether or not that has succeeded.
func (a *App) ReportAfter(ctx context.Context, c *cobra.Command) {
	if c.Parent() == c.Root() && slices.Contains(inventoryCommands, c.Name()) {
		_ = a.ReportInventory(ctx, managed.InCommand, false) // mcpm rules inventory shows a failure, and the next command tries again.
	}
}
