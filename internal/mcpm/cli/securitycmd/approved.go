package securitycmd

import (
	"cmp"
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/spf13/cobra"
)

type approvedOptions struct {
	authorityOptions
	grant    wire.ServerGrant
	programs []string
}

// NewApproved makes mcpm approved, which earlier releases had for what is now part of mcpm rules.
func NewApproved(a *app.App) *cobra.Command {
	commands := approvedCommands(a)
	commands[0].Example = "  mcpm approved --namespace acme"
	commands[1].Use = "add NAME[@VERSION]"
	commands[0].AddCommand(commands[1:]...)

	return commands[0]
}

// approvedCommands returns the commands that list, approve, revoke, and export.
func approvedCommands(a *app.App) []*cobra.Command {
	o := &approvedOptions{authorityOptions: authorityOptions{App: a}}
	list := &cobra.Command{
		Use:     "approved",
		Short:   "List the approved servers",
		Long:    "Shows the servers that an organization or the operator of the hub has approved.",
		Example: "  mcpm rules approved --namespace acme",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    o.run(o.list),
	}
	add := &cobra.Command{
		Use:     "approve NAME[@VERSION]",
		Short:   "Approve a server",
		Long:    "Approves a version, and with --range also the others in that range that have no risky change. It answers\nthe pending requests that it covers.",
		Example: "  mcpm rules approve @acme/postgres@1.2.0 --range 1.x --team backend --until 2027-12-31 --namespace acme",
		Args:    app.Args(1, 1, "a server"),
		RunE:    o.run(o.add),
	}
	revoke := &cobra.Command{
		Use:     "revoke ID",
		Short:   "Revoke an approval",
		Long:    "Removes an entry from the list. Enrolled machines stop the server within minutes.",
		Example: "  mcpm rules revoke ID --reason \"Replaced by @acme/db\" --namespace acme",
		Args:    app.Args(1, 1, "the ID of an approval"),
		RunE:    o.run(o.revoke),
	}
	export := &cobra.Command{
		Use:   "export APPLICATION",
		Short: "Print the approved servers as managed settings of an AI application",
		Long: "Prints the managed settings for claude-code, copilot, vscode, or docker-desktop. Notes on what the file\n" +
			"cannot express go to stderr.",
		Example: "  mcpm rules export claude-code --namespace acme --team backend > managed-settings.json",
		Args:    app.Args(1, 1, "claude-code, copilot, vscode, or docker-desktop"),
		RunE:    o.run(o.export),
	}

	o.addFlags(list, add, revoke, export)
	add.Flags().StringVar(&o.grant.Range, "range", "", "also approve the versions in `RANGE`")
	add.Flags().StringSliceVar(&o.grant.Teams, "team", nil, "only for these `TEAMS`")
	add.Flags().StringVar(&o.grant.Until, "until", "", "the last `DAY`, such as 2027-12-31; required")
	add.Flags().StringVar(&o.grant.Reason, "reason", "", "a `TEXT` for the audit log and the requesters")
	revoke.Flags().StringVar(&o.grant.Reason, "reason", "", "a `TEXT` for the audit log and the requesters; required")
	export.Flags().StringSliceVar(&o.grant.Teams, "team", nil, "include the approvals for these `TEAMS`")
	export.Flags().StringArrayVar(&o.programs, "mcpm", nil, "a `PATH` of mcpm on the machines; can be repeated")

	return []*cobra.Command{list, add, revoke, export}
}

func (o *approvedOptions) list(ctx context.Context, c *wire.Client, _ []string) error {
	list, err := c.ApprovedServers(ctx, o.namespace)
	if err != nil {
		return err
	}

	table := &term.Table{Head: []string{"ID", "SERVER", "VERSIONS", "TEAMS", "UNTIL"}, Flex: []int{3}}
	for _, a := range list.Approvals {
		versions := cmp.Or(a.Range, "any")
		if len(a.Refusals) > 0 {
			versions += " (see warning)"
		}

		table.Row(a.ID, a.Server, versions, cmp.Or(strings.Join(a.Teams, ", "), "everyone"), a.Until)
	}

	switch {
	case o.JSON:
		app.PrintJSON(o.IO, list)
	case table.Len() == 0:
		o.IO.Printf("No server is approved.\n")
	default:
		table.Print(o.IO)

		for _, a := range list.Approvals {
			o.warn(a)
		}
	}

	if !list.Enforced {
		o.IO.Warnf("mcpm does not enforce this list: add requireApproval to the rules")
	}

	return nil
}

func (o *approvedOptions) add(ctx context.Context, c *wire.Client, args []string) error {
	o.grant.Server, o.grant.Version = proof.SplitVersion(args[0])

	a, err := c.ApproveServer(ctx, o.namespace, o.grant)
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, a)
		return nil
	}

	o.IO.Printf("%s\n", progress.Clean("Approved "+strings.TrimSpace(a.Server+" "+a.Range)+" until "+a.Until+"."))
	o.printVerdict(ctx, c, a)
	o.warn(*a)

	return nil
}

// printVerdict shows what is known about the version that was approved, if the hub has it.
func (o *approvedOptions) printVerdict(ctx context.Context, c *wire.Client, a *wire.ApprovedServer) {
	report, err := c.Security(ctx, a.Server, a.Version)
	if err != nil {
		return
	}

	text := progress.Clean(report.Name + " " + report.Version + ": " + report.Scored().Headline())

	if report.Verdict.Level.Warns() {
		o.IO.Warnf("%s", text)
	} else {
		o.IO.Notef("%s\n", o.IO.Wrap(text, 2))
	}
}

// warn says what an approval does not allow, cover, or check.
func (o *approvedOptions) warn(a wire.ApprovedServer) {
	for _, reason := range a.Refusals {
		o.IO.Warnf("%s", progress.Clean(a.Server+": "+reason))
	}

	if len(a.Held) > 0 {
		o.IO.Warnf("%s", progress.Clean(a.Server+": these versions in the range need their own approval: "+strings.Join(a.Held, ", ")))
	}

	if a.Own {
		o.IO.Warnf("%s", progress.Clean(a.Server+": "+a.By+" approved their own request"))
	}

	if a.NoTools {
		o.IO.Warnf("%s: %s", progress.Clean(a.Server), wire.ToolsUnknown)
	}
}

func (o *approvedOptions) revoke(ctx context.Context, c *wire.Client, args []string) error {
	if err := c.RevokeApproval(ctx, o.namespace, args[0], o.grant.Reason); err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]string{"revoked": args[0]})
	}

	o.IO.Notef("Revoked the approval.\n")

	return nil
}

func (o *approvedOptions) export(ctx context.Context, c *wire.Client, args []string) error {
	settings, err := c.ApplicationSettings(ctx, o.namespace, args[0], o.grant.Teams, o.programs)
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, settings)
		return nil
	}

	for line := range strings.Lines(settings.Content) {
		o.IO.Printf("%s\n", progress.Clean(strings.TrimSuffix(line, "\n")))
	}

	for _, note := range settings.Notes {
		o.IO.Notef("%s\n", o.IO.Wrap(progress.Clean(note), 2))
	}

	return nil
}
