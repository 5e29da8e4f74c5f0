package browsecmd

import (
	"os"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/deptree"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
	"github.com/spf13/cobra"
)

type listOptions struct {
	*app.App
	global  bool
	members app.MemberFlags
	tree    bool
}

func NewList(a *app.App) *cobra.Command {
	o := &listOptions{App: a}
	c := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List installed servers",
		Long:    "Lists the servers of the project, and those for all projects. In JSON, the latter are in \"globalServers\".",
		Example: "  mcpm list\n  mcpm list -g\n  mcpm list --tree\n  mcpm list --json",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(*cobra.Command, []string) error { return o.run() },
	}
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "only servers installed for all projects")
	c.Flags().BoolVar(&o.tree, "tree", false, "show dependencies as a tree")

	return c
}

const switchedOff = "switched off"

// section is the part of the list for one scope.
type section struct {
	servers      any // servers has the rows or branches for JSON.
	all, missing int
	print        func()
}

func (o *listOptions) run() error {
	views, err := openViews(o.App, &o.members, o.global)
	if err != nil {
		return err
	}

	build := o.asTable
	if o.tree {
		build = o.asTree
	}

	sections := make([]section, len(views))
	for i, v := range views {
		if sections[i], err = build(v); err != nil {
			return err
		}
	}

	switch {
	case o.JSON:
		answer := map[string]any{"project": views[0].Dir, "global": views[0].Global, "servers": sections[0].servers}
		if len(views) > 1 {
			answer["globalServers"] = sections[1].servers
		}

		app.PrintJSON(o.IO, answer)
	case len(views) == 1:
		sections[0].print()
		o.printCount(views[0], sections[0])
	default:
		o.printBoth(views, sections)
	}

	return nil
}

// printBoth prints the servers of the project and those for all projects under headings.
func (o *listOptions) printBoth(views []*deptree.View, sections []section) {
	for i, s := range sections {
		if s.all > 0 {
			o.IO.Printf("%s\n", scopeHeading(o.IO, views[i]))
			s.print()
		}
	}

	for i, s := range sections {
		if s.missing > 0 {
			o.printCount(views[i], s)
		}
	}

	if sections[0].all == 0 {
		o.IO.Notef("%s for all projects\n", core.Plural(sections[1].all, "server"))
		return
	}

	o.IO.Notef("%s in this project, %d for all projects\n", core.Plural(sections[0].all, "server"), sections[1].all)
}

// asTable returns the table of a scope. The servers of several workspace members are grouped by member.
func (o *listOptions) asTable(v *deptree.View) (section, error) {
	views, err := v.PerManifest()
	if err != nil {
		return section{}, err
	}

	reg, err := o.Registrar(true)
	if err != nil {
		return section{}, err
	}

	t := term.Table{
		Names:  []int{0},
		Drop:   []int{4, 3, 2},
		Colors: []func(string) string{o.IO.Accent, nil, o.IO.Dim, o.IO.Dim, o.IO.Dim},
	}
	all := []deptree.Row{}
	names := map[core.Name]bool{}
	missing := 0

	for _, one := range views {
		rows, err := one.Rows(reg)
		if err != nil {
			return section{}, err
		}

		if part := one.Scope.Named(one.Member()); len(views) > 1 && (len(rows) > 0 || part.Member != store.RootMember) {
			t.Indent = 2
			t.Heading(o.heading(part, len(rows)))
		}

		for i := range rows {
			names[rows[i].Name] = true

			if rows[i].Why != "missing" {
				rows[i].Marks = o.Launcher().MarksOf(installedOf(one, rows[i]))
			}
		}

		all = append(all, rows...)
		missing += o.addRows(&t, rows)
	}

	return section{servers: all, all: len(names), missing: missing, print: func() { t.Print(o.IO) }}, nil
}

func installedOf(v *deptree.View, r deptree.Row) *launcher.Installed {
	if r.Linked != "" {
		return &launcher.Installed{Name: r.Name, Project: v.Project, Bundle: r.Linked}
	}

	return &launcher.Installed{Name: r.Name, Project: v.Project, Locked: v.Locked.Servers[r.Name]}
}

// relativeDir returns the directory of a working copy, relative to the workspace if it is inside.
func (o *listOptions) relativeDir(dir string) string {
	root := o.FindProject().Owner()
	if rel, err := filepath.Rel(root.Dir, dir); err == nil && filepath.IsLocal(rel) {
		return filepath.ToSlash(rel)
	}

	return dir
}

// heading returns the heading of a member.
func (o *listOptions) heading(part *workspaces.Part, rows int) string {
	line := o.IO.Bold(progress.Clean(part.String()))
	if part.String() != part.Member && part.Member != store.RootMember {
		line += "   " + o.IO.Dim(progress.Clean(part.Member))
	}

	if rows == 0 {
		line += "   " + o.IO.Dim("no servers")
	}

	return line
}

// addRows adds rows to the table, and counts those that are not installed.
func (o *listOptions) addRows(t *term.Table, rows []deptree.Row) (missing int) {
	for _, r := range rows {
		why := r.Range
		switch r.Why {
		case "dependency":
			why = "dependency"
		case "missing":
			why = r.Range + " not installed"
			missing++
		}

		if r.Linked != "" {
			why = o.relativeDir(r.Linked)
			if _, err := os.Stat(filepath.Join(r.Linked, store.ManifestFile)); err != nil {
				why += " (missing)"
			}
		}

		if r.Disabled {
			r.Version += " (" + switchedOff + ")" // Narrow terminals drop the other columns.
		} else {
			r.Version += r.Note()
		}

		cost := ""
		if r.Tools > 0 {
			cost = core.Plural(r.Tools, "tool") + phrase.Tokens(r.Tokens)
		}

		t.Row(r.Spelled+phrase.Prefixed(" -> ", r.Server), r.Version, why, hostconfig.HostNames(r.Hosts), cost)
	}

	return missing
}

// printCount prints the number of servers below the table.
func (o *listOptions) printCount(v *deptree.View, s section) {
	switch {
	case s.all == 0:
		o.IO.Notef("No servers (%s). To find some, run mcpm search WORDS.\n", v.Where())
	case s.missing > 0:
		o.IO.Notef("%s, %d not installed (%s). To install them, run mcpm install%s.\n", core.Plural(s.all, "server"), s.missing, v.Where(), v.Flag())
	default:
		o.IO.Notef("%s (%s)\n", core.Plural(s.all, "server"), v.Where())
	}
}
