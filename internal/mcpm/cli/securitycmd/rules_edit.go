package securitycmd

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/spf13/cobra"
)

// authorityOptions select the rules of an organization or of the hub.
type authorityOptions struct {
	*app.App
	namespace string
	operator  bool
}

func (o *authorityOptions) addFlags(commands ...*cobra.Command) {
	for _, c := range commands {
		c.Flags().StringVar(&o.namespace, "namespace", "", "the `NAME` of an organization")
		c.Flags().BoolVar(&o.operator, "operator", false, "the whole hub")
	}
}

func (o *authorityOptions) run(do func(context.Context, *wire.Client, []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		if o.operator == (o.namespace != "") {
			return app.Usage("choose whose rules you mean").WithHint("use --namespace NAME for an organization, or --operator for the whole hub")
		}

		hub, err := o.Client()
		if err != nil {
			return err
		}

		return do(c.Context(), hub, args)
	}
}

type rulesEditOptions struct {
	authorityOptions
	comment string
	dryRun  bool
}

func rulesEditCommands(a *app.App) []*cobra.Command {
	o := &rulesEditOptions{authorityOptions: authorityOptions{App: a}}
	get := &cobra.Command{
		Use:     "get",
		Short:   "Print the rules on the hub",
		Long:    "Prints the rules of an organization or of the hub. With --json, it adds the revision and the enrollment code.",
		Example: "  mcpm rules get --namespace acme > rules.json",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    o.run(o.get),
	}
	set := &cobra.Command{
		Use:     "set FILE",
		Short:   "Replace the rules on the hub",
		Long:    "Shows which servers, people, and machines the rules in a file affect, and saves them. {} removes all rules.",
		Example: "  mcpm rules set rules.json --namespace acme --dry-run\n  mcpm rules set rules.json --operator --comment \"Decided in SEC-12\"",
		Args:    app.Args(1, 1, "a file with rules"),
		RunE:    o.run(o.set),
	}

	o.addFlags(get, set)
	set.Flags().StringVar(&o.comment, "comment", "", "a `TEXT` for the history")
	set.Flags().BoolVar(&o.dryRun, "dry-run", false, "only show what would change")

	return []*cobra.Command{get, set}
}

func (o *rulesEditOptions) get(ctx context.Context, c *wire.Client, _ []string) error {
	current, err := c.Rules(ctx, o.namespace)
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, current)
	} else {
		app.PrintJSON(o.IO, current.Rules)
	}

	return nil
}

func (o *rulesEditOptions) set(ctx context.Context, c *wire.Client, args []string) error {
	text, err := readUserFile(o.App, args[0], proof.MaxRules)
	if err != nil {
		return err
	}

	rules, err := proof.ParseRules(text, args[0])
	if err != nil {
		return err
	}

	change := wire.RulesChange{Rules: core.JSON(rules), Comment: o.comment}

	effect, err := c.PreviewRules(ctx, o.namespace, change)
	if err != nil {
		return err
	}

	result := struct {
		*wire.Rules
		Effect *wire.RulesEffect `json:"effect"`
	}{Effect: effect}

	if !o.dryRun {
		result.Rules, err = c.SetRules(ctx, o.namespace, change)
		if err != nil {
			return err
		}
	}

	if o.JSON {
		app.PrintJSON(o.IO, result)
		return nil
	}

	o.printEffect(effect)

	if !o.dryRun {
		o.IO.Notef("The rules of %s are at revision %d.\n", progress.Clean(result.Source), result.Revision)
	}

	return nil
}

func (o *rulesEditOptions) printEffect(effect *wire.RulesEffect) {
	for _, line := range effect.Removed {
		o.IO.Printf("- %s\n", progress.Clean(line))
	}

	for _, line := range effect.Added {
		o.IO.Printf("+ %s\n", progress.Clean(line))
	}

	const most = 20

	shown, more := core.First(effect.Servers, most)
	table := &term.Table{Head: []string{"SERVER", "TODAY", "AFTER", "MACHINES"}}

	for _, s := range shown {
		table.Row(progress.Clean(strings.TrimSpace(s.Server+" "+s.Version)), progress.Clean(s.Before), progress.Clean(s.Outcome), core.Thousands(s.Machines))
	}

	if table.Len() > 0 {
		table.Print(o.IO)
	}

	if more > 0 {
		o.IO.Printf("and %s more\n", core.Thousands(effect.ServerCount-len(shown)))
	}

	o.IO.Printf("%s\n", o.IO.Wrap(progress.Clean(effect.Summary()+" "+strings.Join(effect.Notes, " ")), 0))
}
