package installcmd

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/serverref"
	"github.com/mcphub/mcphub/internal/mcpm/cli/workspaces"
	"github.com/spf13/cobra"
)

type uninstallOptions struct {
	*app.App
	apply
	members workspaces.MemberFlags
	global  bool
	args    []string
}

func NewUninstall(a *app.App) *cobra.Command {
	o := &uninstallOptions{App: a, apply: apply{verb: "uninstall"}}
	c := &cobra.Command{
		Use: "uninstall NAME...", Aliases: []string{"rm", "remove", "un"},
		Short:   "Remove servers, also from your AI applications",
		Long:    "Uninstall removes servers from mcp.json, mcpm-lock.json, and your AI applications. It keeps the values\nthat you configured; to delete one, run mcpm config NAME --unset KEY.",
		Example: "  mcpm uninstall @acme/postgres\n  mcpm uninstall -g @acme/postgres @acme/tickets",
		Args:    app.Args(1, -1, "the names of servers"),
		RunE:    func(c *cobra.Command, args []string) error { o.args = args; return o.run(c.Context()) },
	}
	o.flags(c)
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "servers installed for all projects")

	return c
}

func (o *uninstallOptions) run(ctx context.Context) error {
	begun := o.Now()

	refs, err := serverref.AllInstalled(o.App, o.args, o.global)
	if err != nil {
		return err
	}

	if o.turn, err = lockProject(ctx, o.App, o.global); err != nil {
		return err
	}
	defer o.turn.Release()

	scope, err := o.members.Select(o.App, o.global, workspaces.RootOnly)
	if err != nil {
		return err
	}

	pl, err := newPlan(o.App, scope, "")
	if err != nil {
		return err
	}

	pl.removing = true

	for _, r := range refs {
		if r.Given {
			return app.Usage("uninstall does not take a version; %s has one", r.Name).WithHint("mcpm uninstall %s", r.Name)
		}

		if err := pl.takeOut(o.turn.Home, r.Name); err != nil {
			return err
		}
	}

	if err := pl.solve(ctx, nil, nil); err != nil {
		return err
	}

	if err := o.execute(ctx, o.App, pl); err != nil {
		return err
	}

	if err := pl.unlink(o.turn.Home, o.dryRun); err != nil {
		return err
	}

	if err := o.report(ctx, o.App, pl, begun); err != nil || o.dryRun {
		return err
	}

	for _, pt := range pl.on {
		for _, e := range pt.edits {
			keptValues(o.App, pt.Project, e.ID())

			for _, dir := range launcher.Saved(o.turn.Home, pt.Project, e.ID(), e.Name) {
				o.IO.Notef("The files that %s saved were kept in %s\n", e.ID(), dir)
			}
		}
	}

	return nil
}

// takeOut plans to remove a server from all selected mcp.json files. It fails if none has it.
func (pl *plan) takeOut(h store.Home, name core.Name) error {
	found := false

	for _, pt := range pl.on {
		want, _, err := pt.wanted()
		if err != nil {
			return err
		}

		_, local, err := pt.Specs()
		if err != nil {
			return err
		}

		spec, ok := want[name]
		if member, is := local[name]; is {
			spec, ok = member, true
		}

		if ok {
			pt.edits = append(pt.edits, newEdit(name, spec.Name, "", false))
			found = true

			continue
		}

		if links, err := h.Links(pt.Project); err == nil && links[name] != "" {
			return core.Errorf(core.Conflict, "%s is linked to %s, not installed", name, links[name]).WithHint("mcpm unlink%s %s", pl.flag(), name)
		}
	}

	if found {
		return nil
	}

	return notInstalled(pl, "uninstall", name)
}

// unlink removes the links to workspace members that were removed.
func (pl *plan) unlink(h store.Home, dryRun bool) error {
	for _, pt := range pl.on {
		_, local, err := pt.Specs()
		if err != nil || dryRun {
			return err
		}

		for _, e := range pt.edits {
			if _, ok := local[e.ID()]; !ok {
				continue
			}

			if _, err := h.Link(pt.Project, e.ID(), ""); err != nil {
				return err
			}
		}
	}

	return nil
}

func notInstalled(pl *plan, verb string, name core.Name) error {
	if others := pl.others(name); len(others) > 0 {
		return core.Errorf(core.Conflict, "%s does not require %s, but %s does", pl.on[0], name, others[0]).WithHint("mcpm %s%s %s", verb, others[0].Where(), name)
	}

	if pl.lock.Servers[name] != nil {
		var by []string

		for n, e := range pl.lock.Servers {
			deps, _ := core.ParseSpecs(e.Dependencies) // invalid specs cannot be locked
			if _, ok := deps[name]; ok {
				by = append(by, n.String())
			}
		}

		return core.Errorf(core.Conflict, "%s is not in mcp.json. It is installed because %s requires it", name, core.List(by))
	}

	if name.IsAlias() && pl.lock.Closest(name) == "" {
		return app.NoScope(string(name))
	}

	e := core.Errorf(core.NotFound, "%s is not installed", name)
	if near := pl.lock.Closest(name); near != "" {
		return e.WithHint("did you mean %s?", near)
	}

	if pl.owner.Global {
		return e.WithHint("to see installed servers, run mcpm list -g")
	}

	return e.WithHint("to see installed servers, run mcpm list, or mcpm list -g for all projects")
}

// keptValues lists the values that stay stored after a server is removed, and how to delete them.
func keptValues(a *app.App, p store.Project, name core.Name) {
	h, err := a.Store()
	if err != nil {
		return
	}

	own, err := h.OwnValues(p, name)
	if err != nil || len(own) == 0 {
		return // commands that need config.json report its errors
	}

	names := slices.Sorted(maps.Keys(own))
	a.IO.Notef("Its values were kept. To delete them, run mcpm config%s %s --unset %s\n", p.Flag(), name, strings.Join(names, " --unset "))
}
