package securitycmd

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/inventory"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/spf13/cobra"
)

func (o *managedOptions) newInventory() *cobra.Command {
	return &cobra.Command{
		Use:   "inventory",
		Short: "Show what this machine reports",
		Long: "Shows the servers that this machine reports if its rules ask for an inventory, and who gets them.\n" +
			"It sends nothing. With --json, it prints the whole report.",
		Example: "  mcpm rules inventory\n  mcpm rules inventory --json",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(*cobra.Command, []string) error { return o.showInventory() },
	}
}

func (o *managedOptions) showInventory() error {
	in, err := o.Inventory()
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, in)
		return nil
	}

	o.IO.Printf("%s, account %s, %s, mcpm %s: %s\n", in.Hostname, in.User, in.System, in.Mcpm, core.Plural(len(in.Servers), "server"))

	for _, s := range in.Servers {
		o.IO.Printf("\n%s\n  %s\n", o.IO.Bold(strings.TrimSpace(s.Name+" "+s.Version)), o.IO.Wrap(inventoryDetails(s), 2))
	}

	for _, gap := range in.Gaps {
		o.IO.Printf("\nMissing: %s.\n", gap)
	}

	if len(in.Unseen) > 0 {
		o.IO.Printf("%s\n", o.IO.Wrap("These servers are reported as unknown: "+strings.Join(in.Unseen, ", ")+".", 0))
	}

	return o.printReceivers()
}

func inventoryDetails(s wire.InventoryServer) string {
	var parts []string

	add := func(applies bool, text string) {
		if applies {
			parts = append(parts, text)
		}
	}

	add(s.ByHand, "added by hand")
	add(s.Altered, "with options that change what runs")
	add(s.State == wire.ServerOff, "switched off")
	add(s.State == wire.ServerStopped, "stopped by a recall or a rule")
	add(len(s.Applications) > 0, "in "+strings.Join(s.Applications, ", "))
	add(!s.Sandbox, "no sandbox")
	add(s.Sandbox && len(s.Permissions) == 0, "a sandbox without permissions")
	add(s.Sandbox && len(s.Permissions) > 0, "a sandbox with "+strings.Join(s.Permissions, ", "))
	add(len(s.Packages) > 0, "the names and versions of "+core.Plural(len(s.Packages), "package"))

	return strings.Join(parts, "; ")
}

func (o *managedOptions) printReceivers() error {
	h, err := o.Store()
	if err != nil {
		return err
	}

	if len(o.Managed().Inventories()) == 0 {
		o.IO.Printf("\nThis machine reports none of this, because no rule asks for it.\n")
	}

	for _, s := range o.Managed().Inventories() {
		last := inventory.Last(h, s.Credential())
		text := s.Source() + " at " + s.Hub + " gets this."
		if !last.At.IsZero() {
			text += " The last report was on " + proof.ShowTime(last.At) + "."
		}

		if last.Failure != "" {
			text += " The last attempt failed: " + last.Failure + ". To try again: mcpm rules sync"
		}

		o.IO.Printf("\n%s\n", o.IO.Wrap(progress.Clean(text), 0))
	}

	return nil
}

// sendInventory sends the inventory. It first downloads the recalls, so that the inventory shows recalled servers as stopped.
func (o *managedOptions) sendInventory(ctx context.Context) {
	for _, s := range o.Managed().Inventories() {
		if err := o.Admission().Update(ctx, s.Hub); err != nil {
			o.IO.Warnf("recalls may be missing: %v", err)
		}
	}

	if err := o.ReportInventory(ctx, managed.Patiently, true); err != nil {
		o.IO.Warnf("the inventory was not sent: %v", err)
	}
}
