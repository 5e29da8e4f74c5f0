package runcmd

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/spf13/cobra"
)

type acceptOptions struct {
	*app.App
	global   bool
	yes      bool
	dryRun   bool
	harmless bool
	always   bool
	name     string
	tools    []string
}

// NewAccept makes mcpm accept.
func NewAccept(a *app.App) *cobra.Command {
	o := &acceptOptions{App: a}
	c := &cobra.Command{
		Use:   "accept NAME [TOOL...]",
		Short: "Review and accept changed tools",
		Long: "Shows the tools, prompts, instructions, and skills of a server that the guard holds back because they\n" +
			"are new or have changed, with the differences, and asks whether to accept them. Without TOOL, it includes\n" +
			"all of them. You do not need to restart the server.",
		Example: "  mcpm accept @acme/postgres\n  mcpm accept @acme/postgres query --yes\n  mcpm accept @acme/postgres --dry-run",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			o.name = args[0]
			o.tools = args[1:]
			return o.run(c.Context())
		},
	}
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use the server installed for all projects")
	c.Flags().BoolVarP(&o.yes, "yes", "y", false, "skip the confirmation")
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "show the changes without accepting them")
	c.Flags().BoolVar(&o.harmless, "harmless", false, "only include tools without a risky or breaking change")
	c.Flags().BoolVar(&o.always, "always", false, "also allow the parts that changed to change again, such as a date")

	return c
}

func (o *acceptOptions) run(ctx context.Context) error {
	r, err := app.InstalledRef(o.App, o.name, o.global)
	if err != nil {
		return err
	}

	if r.Given {
		return app.Usage("accept uses the locked version; omit the version").WithHint("mcpm accept %s", r.Name)
	}

	in, err := o.Launcher().Find(r.Name, o.global)
	if err != nil {
		return err
	}

	if in.Locked == nil {
		return app.Usage("%s is linked to a local directory; its tools are not checked", in.Name)
	}

	list, err := o.selectHeld(in)
	if err != nil {
		return err
	}

	review.Classify(list)

	all := len(list)
	list = slices.DeleteFunc(list, func(h review.Held) bool { return o.harmless && h.Class != changes.Harmless })

	if len(list) < all && !o.JSON {
		o.IO.Notef("%s blocked for a risky or breaking change. To review: %s\n", core.Count(all-len(list), "tool stays", "tools stay"), relay.AcceptCommand(in))
	}

	if len(list) == 0 {
		if o.JSON {
			app.PrintJSON(o.IO, map[string]any{"name": in.Name.String(), "waiting": []any{}, "accepted": false})
		} else if all == 0 {
			o.IO.Notef("All tools of %s %s are accepted.\n", in.Name, in.Version())
		}

		return nil
	}

	if !o.JSON {
		o.IO.Printf("%s\n", o.IO.Accent(in.Name.String()+" "+in.Version()))
		app.PrintHeld(o.IO, o.IO.Out, list)
	}

	if o.dryRun {
		o.answer(in, list, false)
		return nil
	}

	if err := o.confirm(ctx, list); err != nil {
		return err
	}

	if err := o.Guards().Accept(in, list, o.always, o.Now()); err != nil {
		return err
	}

	o.answer(in, list, true)

	return nil
}

// selectHeld returns what the guard holds back, or the part of it that was named.
func (o *acceptOptions) selectHeld(in *launcher.Installed) ([]review.Held, error) {
	list, err := o.Guards().Held(in)
	if err != nil {
		return nil, err
	}

	if len(o.tools) == 0 {
		return list, nil
	}

	for _, name := range o.tools {
		if !slices.ContainsFunc(list, func(h review.Held) bool { return h.Name == name }) {
			return nil, core.Errorf(core.NotFound, "%q is not a blocked tool of %s", progress.Clean(name), in.Name).
				WithHint("%s --dry-run", relay.AcceptCommand(in))
		}
	}

	return slices.DeleteFunc(list, func(h review.Held) bool { return !slices.Contains(o.tools, h.Name) }), nil
}

func (o *acceptOptions) confirm(ctx context.Context, list []review.Held) error {
	if o.yes {
		return nil
	}

	if !o.IO.Interactive() {
		return app.Usage("confirmation needed").WithHint("review the changes, and run again with --yes")
	}

	question := "Accept? [y/N]"
	answers := "ny"

	if !o.always && slices.ContainsFunc(list, func(h review.Held) bool { return h.Before != nil }) {
		question = "Accept? [y/N/a if these parts always vary]"
		answers = "nya"
	}

	answer, err := o.IO.Choose(ctx, question, answers)
	if err != nil {
		return err
	}

	if answer == 'n' {
		return app.ErrDeclined
	}

	o.always = o.always || answer == 'a'

	return nil
}

func (o *acceptOptions) answer(in *launcher.Installed, list []review.Held, accepted bool) {
	switch {
	case o.JSON:
		app.PrintJSON(o.IO, map[string]any{"name": in.Name.String(), "waiting": list, "accepted": accepted})
	case accepted:
		o.IO.Notef("Accepted %s of %s. If your AI application does not show the change, restart it.\n", review.Count(list, ""), in.Name)
	default:
		o.IO.Notef("Would accept %s.\n", review.Count(list, ""))
	}
}

// undecided returns what the guard holds back of a server, without what the user has declined.
func undecided(a *app.App, in *launcher.Installed) []review.Held {
	list, _ := a.Guards().Held(in) // The guard reports a damaged file.

	return slices.DeleteFunc(list, func(h review.Held) bool { return h.Declined })
}
