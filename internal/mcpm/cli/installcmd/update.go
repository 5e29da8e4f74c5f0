package installcmd

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
	"github.com/spf13/cobra"
)

type updateOptions struct {
	*app.App
	changeOptions
	members app.MemberFlags
	global  bool
	latest  bool
	args    []string
}

func NewUpdate(a *app.App) *cobra.Command {
	o := &updateOptions{App: a, changeOptions: changeOptions{Verb: "update"}}
	c := &cobra.Command{
		Use:     "update [NAME...]",
		Aliases: []string{"up"},
		Short:   "Update servers within the ranges in mcp.json",
		Long: "Update installs the highest versions that mcp.json allows, and shows changed tools and permissions.\n" +
			"If a new version does not start, the old one stays. With --latest, it ignores the ranges\n" +
			"and updates them in mcp.json.",
		Example: "  mcpm update\n  mcpm update @acme/postgres --dry-run\n  mcpm update @acme/postgres --latest",
		RunE:    func(c *cobra.Command, args []string) error { o.args = args; return o.run(c.Context()) },
	}
	o.Flags(c)
	o.PreferFlags(c)
	a.NoSandboxFlag(c.Flags())
	a.BuildFlag(c.Flags())
	o.members.Flags(c)
	c.Flags().BoolVar(&o.latest, "latest", false, "install the latest versions and update the ranges in mcp.json")
	c.Flags().BoolVarP(&o.global, "global", "g", false, "servers installed for all projects")

	return c
}

func (o *updateOptions) run(ctx context.Context) error {
	begun := o.Now()

	refs, err := app.InstalledRefs(o.App, o.args, o.global)
	if err != nil {
		return err
	}

	if !o.members.Any() {
		if o.global, err = o.ChooseScope(o.global, refs...); err != nil {
			return err
		}
	}

	if o.ProjectLock, err = lockProject(ctx, o.App, o.global); err != nil {
		return err
	}
	defer o.ProjectLock.Release()

	scope, err := o.members.Select(o.App, o.global, workspaces.Whole)
	if err != nil {
		return err
	}

	pl, err := newChangePlan(o.App, scope, "")
	if err != nil {
		return err
	}

	if err := o.Prepare(ctx, o.App, pl); err != nil {
		return err
	}

	if scope.All[0].Text == nil {
		return core.Errorf(core.NotFound, "no mcp.json found in %s", o.ProjectLock.Project.Dir).WithHint("to install a server, run mcpm install NAME")
	}

	if err := pl.Update(ctx, refs, o.latest); err != nil {
		return err
	}

	if err := o.Execute(ctx, o.App, pl); err != nil {
		return err
	}

	if err := o.Report(ctx, o.App, pl, begun); err != nil {
		return err
	}

	pl.PrintOutOfRange(o.App, o.latest)

	if len(refs) == 0 {
		o.MentionGlobal(scope.Owner, "update")
	}

	if o.JSON && pl.notUpdated != nil { // The output is one JSON document, so the error goes to stderr.
		app.Report(o.IO, pl.notUpdated, false)
		return app.Silent(app.ExitNo)
	}

	return pl.notUpdated
}
