package securitycmd

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/spf13/cobra"
)

type managedOptions struct {
	*app.App
	main func(context.Context, *app.Env, []string) int
	yes  bool
}

// NewRules makes mcpm rules. main runs another command, so that required servers are installed like all others.
func NewRules(a *app.App, main func(context.Context, *app.Env, []string) int) *cobra.Command {
	o := &managedOptions{App: a, main: main}
	c := &cobra.Command{
		Use:     "rules",
		Aliases: []string{"managed"},
		Short:   "Follow or set the rules of your organization",
		Long: "Shows who manages this machine, their rules, and what does not follow them. The exit code is 1 if an\n" +
			"enforced rule is not met.",
		Example: "  mcpm rules\n  mcpm rules enroll CODE --registry https://hub.acme.example\n  mcpm rules sync",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(*cobra.Command, []string) error { return o.show(true) },
	}
	enroll := &cobra.Command{
		Use:   "enroll CODE",
		Short: "Enroll this machine",
		Long: "Enrolls your account on this machine with the code from your organization or the operator of the hub. It\n" +
			"shows their rules, and then does what mcpm rules sync does.",
		Example: "  mcpm rules enroll CODE --registry https://hub.acme.example",
		Args:    app.Args(1, 1, "an enrollment code"),
		RunE:    func(c *cobra.Command, args []string) error { return o.enroll(c.Context(), args[0]) },
	}
	sync := &cobra.Command{
		Use:   "sync",
		Short: "Get the rules and install required servers",
		Long: "Gets the current rules, asks about new values, and installs the required servers for all\n" +
			"projects. It shows their permissions and asks, as mcpm install does.",
		Example: "  mcpm rules sync\n  mcpm rules sync --yes",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(c *cobra.Command, _ []string) error { return o.sync(c.Context()) },
	}
	leave := &cobra.Command{
		Use:     "leave",
		Short:   "End the enrollment",
		Long:    "Ends an enrollment that you made. Installed servers stay, without the managed values and rules.",
		Example: "  mcpm rules leave",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(*cobra.Command, []string) error { return o.leave() },
	}

	for _, sub := range []*cobra.Command{enroll, sync} {
		sub.Flags().BoolVarP(&o.yes, "yes", "y", false, "accept the values and permissions that are shown")
	}

	c.AddCommand(enroll, sync, o.newInventory(), leave)
	c.AddCommand(rulesEditCommands(a)...)
	c.AddCommand(approvedCommands(a)...)

	return c
}

// show prints the state, and with rules also the configurations.
func (o *managedOptions) show(rules bool) error {
	status, err := o.Managed().Status(o.FindProject())
	if err != nil {
		return err
	}

	switch {
	case o.JSON:
		app.PrintJSON(o.IO, status)
	case len(status.Enrollments) == 0:
		o.IO.Printf("This machine is not enrolled.\n")
	default:
		if rules {
			o.printRules(status)
		}

		PrintManaged(o.App, status)
	}

	if !status.OK() {
		return app.Silent(app.ExitNo)
	}

	return nil
}

func (o *managedOptions) printRules(status *managed.Status) {
	for _, e := range status.Enrollments {
		if e.Rules != nil && !o.JSON {
			o.IO.Printf("Rules of %s:\n", progress.Clean(e.Source))
			app.PrintJSON(o.IO, e.Rules)
		}
	}
}

// PrintManaged prints who manages this machine, and its problems.
func PrintManaged(a *app.App, status *managed.Status) {
	for _, e := range status.Enrollments {
		a.IO.Printf("%s\n", a.IO.Wrap(e.String()+".", 2))
	}

	for _, p := range status.Problems {
		label := a.IO.Red("problem")
		if p.Warning {
			label = a.IO.Yellow("warning")
		}

		a.IO.Printf("%s\n  %s\n", a.IO.Wrap(label+": "+p.Text, 2), a.IO.Wrap("hint: "+progress.Clean(p.Hint), 8))
	}
}

func (o *managedOptions) enroll(ctx context.Context, code string) error {
	s, err := o.Settings()
	if err != nil {
		return err
	}

	if !store.IsHub(s.Registry) {
		return app.Usage("enrolling needs the address of the hub").WithHint("add --registry URL")
	}

	if err := o.Managed().Enroll(ctx, proof.Enrollment{Hub: s.Registry, Code: proof.Code(input.Pasted(code))}); err != nil {
		return err
	}

	status, err := o.Managed().Status(o.FindProject())
	if err != nil {
		return err
	}

	o.printRules(status)
	o.IO.Notef("Enrolled this machine. Undo with mcpm rules leave.\n")

	return o.applyConfiguration(ctx)
}

func (o *managedOptions) sync(ctx context.Context) error {
	if len(o.Managed().States()) == 0 {
		return app.Usage("this machine is not enrolled").WithHint("mcpm rules enroll CODE")
	}

	var failure error
	if !o.Offline {
		failure = o.Managed().Update(ctx, managed.Patiently)
	}

	if err := o.applyConfiguration(ctx); failure == nil { // If the update failed, the stored configuration still applies.
		return err
	}

	return failure
}

// applyConfiguration asks about new values, and installs the required servers.
func (o *managedOptions) applyConfiguration(ctx context.Context) error {
	if err := o.reviewValues(ctx); err != nil {
		return err
	}

	missing, err := o.Managed().Required()
	if err != nil {
		return err
	}

	for _, one := range missing {
		if one.Warns {
			continue
		}

		o.IO.Notef("%s\n", o.IO.Wrap(progress.Clean(one.Violation.String()), 2))

		out := o.IO.Out
		if o.JSON { // The only JSON of this command is the state at the end.
			o.IO.Out = o.IO.Err
		}

		code := o.main(ctx, o.Env, o.command(one))
		o.IO.Out = out

		if code == app.ExitInterrupt { // The state at the end shows other failures.
			return app.Silent(app.ExitInterrupt)
		}
	}

	o.sendInventory(ctx)

	return o.show(false)
}

// command returns the arguments that make a required server ready.
func (o *managedOptions) command(one managed.Missing) []string {
	if one.Off {
		return []string{"enable", "-g", one.Name.String()}
	}

	args := []string{"install", "-g", one.Name.String()}
	if one.Versions != "*" {
		args[2] += "@" + one.Versions
	}

	s, err := o.Settings()
	switch {
	case o.Registry != "":
		args = append(args, "--registry", o.Registry)
	case err == nil && !s.Configured() && s.AuthToken == "": // A configured token is for the default hub and must not go to one.Hub.
		args = append(args, "--registry", one.Hub)
	}

	if o.yes {
		args = append(args, "--yes")
	}

	if o.Offline {
		args = append(args, "--offline")
	}

	return args
}

// reviewValues shows the values that the user has not seen, and asks.
func (o *managedOptions) reviewValues(ctx context.Context) error {
	unseen := o.Managed().Unseen("")
	for _, v := range unseen {
		fmt.Fprintf(o.IO.Err, "%s\n", o.IO.Wrap(v.String(), 2))
	}

	switch {
	case len(unseen) == 0 || o.yes:
	case !o.IO.Interactive():
		o.IO.Notef("Values that are paths or addresses can give servers access. To accept them, add --yes.\n")
		return nil
	default:
		answer, err := o.IO.Choose(ctx, "Paths and addresses can give servers access. Accept these values? [y/N]", "ny")
		if err != nil {
			return err
		}

		if answer != 'y' {
			return nil
		}
	}

	return o.Managed().Accept(unseen)
}

func (o *managedOptions) leave() error {
	if err := o.Managed().Leave(); err != nil {
		return err
	}

	o.IO.Notef("Ended your enrollment.\n")

	if o.JSON || len(o.Managed().States()) > 0 {
		return o.show(false)
	}

	return nil
}
