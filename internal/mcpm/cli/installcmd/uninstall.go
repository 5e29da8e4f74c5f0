package installcmd

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
	"github.com/spf13/cobra"
)

type uninstallOptions struct {
	*app.App
	changeOptions
	members app.MemberFlags
	global  bool
	args    []string
}

func NewUninstall(a *app.App) *cobra.Command {
	o := &uninstallOptions{App: a, changeOptions: changeOptions{Verb: "uninstall"}}
	c := &cobra.Command{
		Use:     "uninstall NAME...",
		Aliases: []string{"rm", "remove", "un"},
		Short:   "Remove servers, also from your AI applications",
		Long: "Uninstall removes servers from mcp.json, mcpm-lock.json, and your AI applications. It keeps the " +
			"values\nthat you configured; to delete one, run mcpm config NAME --unset KEY.",
		Example: "  mcpm uninstall @acme/postgres\n  mcpm uninstall -g @acme/postgres @acme/tickets",
		Args:    app.Args(1, -1, "the names of servers"),
		RunE:    func(c *cobra.Command, args []string) error { o.args = args; return o.run(c.Context()) },
	}
	o.Flags(c)
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "servers installed for all projects")

	return c
}

func (o *uninstallOptions) run(ctx context.Context) error {
	begun := o.Now()

	refs, err := o.Finder().AllInstalled(o.args, o.global)
	if err != nil {
		return err
	}

	if err := o.chooseScope(ctx, refs); err != nil {
		return err
	}

	if o.ProjectLock, err = lockProject(ctx, o.App, o.global); err != nil {
		return err
	}
	defer o.ProjectLock.Release()

	scope, err := o.members.Select(o.App, o.global, workspaces.RootOnly)
	if err != nil {
		return err
	}

	pl, err := newChangePlan(o.App, scope, "")
	if err != nil {
		return err
	}

	pl.Removing = true

	for _, r := range refs {
		if r.Given {
			return app.Usage("uninstall does not take a version; %s has one", r.Name).WithHint("mcpm uninstall %s", r.Name)
		}

		if err := pl.Uninstall(o.ProjectLock.Home, r.Name); err != nil {
			return err
		}
	}

	if err := pl.Solve(ctx, nil, nil); err != nil {
		return err
	}

	if err := o.Execute(ctx, o.App, pl); err != nil {
		return err
	}

	if err := pl.Unlink(o.ProjectLock.Home, o.DryRun); err != nil {
		return err
	}

	if err := o.Report(ctx, o.App, pl, begun); err != nil {
		return err
	}

	if o.DryRun {
		return nil
	}

	for _, pt := range pl.Selected {
		for _, e := range pt.Edits {
			printKeptValues(o.App, pt.Project, e.ID())

			for _, dir := range o.Launcher().Saved(o.ProjectLock.Home, pt.Project, e.ID(), e.Name) {
				o.IO.Notef("The files that %s saved were kept in %s\n", pl.shortNames(o.App)(e.ID().String()), dir)
			}
		}
	}

	return nil
}

// chooseScope finds the scope of the servers. In a project, it asks before it removes servers that other projects use, too.
func (o *uninstallOptions) chooseScope(ctx context.Context, refs []nameref.Ref) (err error) {
	if o.global || o.members.Any() {
		return nil
	}

	if o.global, err = o.ChooseScope(false, refs...); err != nil {
		return err
	}

	if !o.global || o.DryRun || !o.FindProject().Exists() {
		return nil
	}

	fact := core.Errorf(core.NotFound, "%s is installed for all projects, not in this project", refs[0].Name)
	if !o.IO.Interactive() { // A script that cleans up one project must not remove a server from all projects, even with --yes.
		return fact.WithHint("mcpm uninstall -g %s", strings.Join(o.args, " "))
	}

	if o.Yes {
		return nil
	}

	answer, err := o.IO.Choose(ctx, o.IO.Wrap(o.IO.Shortener()(fact.Message)+". Remove it? [y/N]", 0), "ny")
	if err != nil {
		return err
	}

	if answer == 'y' {
		return nil
	}

	return app.ErrDeclined
}

// printKeptValues lists the values that stay stored after a server is removed, and how to delete them.
func printKeptValues(a *app.App, p store.Project, name core.Name) {
	h, err := a.Store()
	if err != nil {
		return
	}

	own, err := h.OwnValues(p, name)
	if err != nil || len(own) == 0 {
		return // Commands that need config.json report its errors.
	}

	names := slices.Sorted(maps.Keys(own))
	if slices.ContainsFunc(names, store.IsInternalKey) {
		names = []string{values.All}
	}

	a.IO.Notef("Its values were kept. To delete them, run mcpm config%s %s --unset %s\n", p.Flag(), name, strings.Join(names, " --unset "))
}
