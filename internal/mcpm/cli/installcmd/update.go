package installcmd

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/serverref"
	"github.com/mcphub/mcphub/internal/mcpm/cli/workspaces"
	"github.com/spf13/cobra"
)

type updateOptions struct {
	*app.App
	apply
	members workspaces.MemberFlags
	global  bool
	latest  bool
	args    []string
}

func NewUpdate(a *app.App) *cobra.Command {
	o := &updateOptions{App: a, apply: apply{verb: "update"}}
	c := &cobra.Command{
		Use: "update [NAME...]", Aliases: []string{"up"},
		Short: "Update servers within the ranges in mcp.json",
		Long: "Update installs the highest versions that mcp.json allows, and shows changed tools and permissions.\n" +
			"With --latest, it ignores the ranges and updates them in mcp.json.",
		Example: "  mcpm update\n  mcpm update @acme/postgres --dry-run\n  mcpm update @acme/postgres --latest",
		RunE:    func(c *cobra.Command, args []string) error { o.args = args; return o.run(c.Context()) },
	}
	o.flags(c)
	o.preferFlags(c)
	a.BuildFlag(c.Flags())
	o.members.Flags(c)
	c.Flags().BoolVar(&o.latest, "latest", false, "install the latest versions and update the ranges in mcp.json")
	c.Flags().BoolVarP(&o.global, "global", "g", false, "servers installed for all projects")

	return c
}

func (o *updateOptions) run(ctx context.Context) error {
	begun := o.Now()

	refs, err := serverref.AllInstalled(o.App, o.args, o.global)
	if err != nil {
		return err
	}

	if o.turn, err = lockProject(ctx, o.App, o.global); err != nil {
		return err
	}
	defer o.turn.Release()

	scope, err := o.members.Select(o.App, o.global, workspaces.Whole)
	if err != nil {
		return err
	}

	pl, err := newPlan(o.App, scope, "")
	if err != nil {
		return err
	}

	if err := o.prepare(ctx, o.App, pl); err != nil {
		return err
	}

	if scope.All[0].Text == nil {
		return core.Errorf(core.NotFound, "no mcp.json found in %s", o.turn.Project.Dir).WithHint("to install a server, run mcpm install NAME")
	}

	mine, err := pl.mine()
	if err != nil {
		return err
	}

	fresh := map[core.Name]bool{}

	for _, r := range refs {
		if r.Given {
			return app.Usage("update does not take a version; %s has one", r.Name).WithHint("mcpm install %s", shell.Quote(r.Name.String()+"@"+r.Rng.String()))
		}

		if !mine[r.Name] {
			return notInstalled(pl, "update", r.Name)
		}

		fresh[r.Name] = true
	}

	if len(refs) == 0 {
		fresh = mine
	}

	var ask map[*part]map[core.Name]string
	if o.latest {
		if ask, err = pl.askLatest(ctx, refs); err != nil {
			return err
		}

		if len(refs) == 0 {
			if err := pl.together(ctx, fresh, ask); err != nil {
				return err
			}
		}
	}

	if err := pl.solve(ctx, fresh, ask); err != nil {
		return err
	}

	if err := pl.widen(ask); err != nil {
		return err
	}

	pl.lookBeyond(ctx, refs)

	if err := o.execute(ctx, o.App, pl); err != nil {
		return err
	}

	if err := o.report(ctx, o.App, pl, begun); err != nil {
		return err
	}

	pl.tellBeyond(o.App, o.latest)

	return nil
}
