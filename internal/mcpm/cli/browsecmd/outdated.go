package browsecmd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/deptree"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
	"github.com/mcphub/mcphub/internal/mcpm/outdated"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/spf13/cobra"
)

type outdatedOptions struct {
	*app.App
	global  bool
	members app.MemberFlags
	args    []string
}

func NewOutdated(a *app.App) *cobra.Command {
	o := &outdatedOptions{App: a}
	c := &cobra.Command{
		Use:   "outdated [NAME...]",
		Short: "List servers with newer versions",
		Long: "Compares the lockfile with the registries. \"Wanted\" is the highest version that matches mcp.json; mcpm update\n" +
			"installs it. \"Latest\" is the version that the publisher recommends. The list includes risky and\n" +
			"breaking changes, and deprecated and yanked versions.\n\n" +
			"It also checks the servers for all projects. The exit code is 1 if a server is outdated; in a project, only\n" +
			"its own servers count.",
		Example: "  mcpm outdated\n  mcpm outdated @acme/postgres\n  mcpm outdated -g --json",
		RunE:    func(c *cobra.Command, args []string) error { o.args = args; return o.run(c.Context()) },
	}
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "only servers installed for all projects")

	return c
}

func (o *outdatedOptions) run(ctx context.Context) error {
	refs, err := app.InstalledRefs(o.App, o.args, o.global)
	if err != nil {
		return err
	}

	views, err := o.views(refs)
	if err != nil {
		return err
	}

	first, err := o.compare(ctx, views[0], refs)
	if err != nil {
		return err
	}

	results := []*outdated.Result{first}

	if len(views) > 1 {
		global, err := o.compareGlobal(ctx, views[1])
		switch {
		case err == nil:
			results = append(results, global)
		case ctx.Err() != nil || !first.Exists():
			return err
		default: // The project's result is valid without the servers for all projects.
			o.IO.Warnf("skipped the servers for all projects: %s", progress.Clean(err.Error()))
		}
	}

	if o.JSON {
		o.printJSON(results)
	}

	for _, c := range results {
		o.print(c, len(results) > 1)

		if len(refs) == 0 && !o.members.Any() {
			o.saveUpdates(c)
		}
	}

	if len(first.Outdated) > 0 || (!first.Exists() && len(results[len(results)-1].Outdated) > 0) {
		return app.Silent(app.ExitNo)
	}

	return nil
}

// views returns the scope of the named servers, or both scopes.
func (o *outdatedOptions) views(refs []nameref.Ref) (_ []*deptree.View, err error) {
	if len(refs) == 0 {
		return openViews(o.App, &o.members, o.global)
	}

	if !o.members.Any() {
		if o.global, err = o.ChooseScope(o.global, refs...); err != nil {
			return nil, err
		}
	}

	v, err := openView(o.App, &o.members, o.global)

	return []*deptree.View{v}, err
}

// compareGlobal compares the servers for all projects as -g does.
func (o *outdatedOptions) compareGlobal(ctx context.Context, v *deptree.View) (*outdated.Result, error) {
	leave := o.UseGlobal()
	if o.FindProject().Exists() { // The warning about vulnerabilities that follows is about the project.
		defer leave()
	}

	return o.compare(ctx, v, nil)
}

// compare compares the named servers of a scope, or all, with their registries.
func (o *outdatedOptions) compare(ctx context.Context, v *deptree.View, refs []nameref.Ref) (*outdated.Result, error) {
	names, err := o.names(v, refs)
	if err != nil {
		return nil, err
	}

	source, err := o.Verdicts()
	if err != nil {
		return nil, err
	}

	known, err := o.Admission().Look(ctx, v.Project, v.Locked.Servers)
	if err != nil {
		return nil, err
	}

	comparer := &outdated.Comparer{Source: o.Versions(v.Locked), Verdicts: source, Known: known.Findings, Now: o.Now}

	return comparer.Compare(ctx, v, names)
}

// saveUpdates stores the available updates of a scope for the notice at the end of other commands.
func (o *outdatedOptions) saveUpdates(c *outdated.Result) {
	h, err := o.Store()
	if err != nil || len(c.All) == 0 || o.Offline {
		return
	}

	u := store.ServerUpdates{Asked: o.Now(), Told: h.ServerUpdates(c.Project).Told, Newer: map[core.Name]store.Update{}}
	if o.IO.OutTTY { // The user has just seen them.
		u.Told = o.Now()
	}

	for _, r := range c.Outdated {
		if r.Change != "" && r.Wanted != "" && r.Wanted != r.Locked {
			u.Newer[r.ID] = store.Update{Locked: r.Locked, Wanted: r.Wanted}
		}
	}

	if err := h.SetServerUpdates(c.Project, u); err != nil {
		o.IO.Debugf("mcpm: could not store the result: %s\n", progress.Clean(err.Error()))
	}
}

func (o *outdatedOptions) printJSON(results []*outdated.Result) {
	first := results[0]

	out := map[string]any{"project": first.Dir, "global": first.Global, "outdated": first.Outdated}
	if first.Remote != nil {
		out["changedRemotely"] = first.Remote
	}

	if all := first.Verdicts(); all != nil {
		out["verdicts"] = all
	}

	if len(results) > 1 {
		out["globalOutdated"] = results[1].Outdated
	}

	app.PrintJSON(o.IO, out)
}

// print prints the result for one scope. both means that the output has the other scope, too.
func (o *outdatedOptions) print(c *outdated.Result, both bool) {
	if both && len(c.All) == 0 {
		return
	}

	if !o.JSON {
		if both && len(c.Outdated)+len(c.Remote)+len(c.Verdicts()) > 0 {
			o.IO.Printf("%s\n", scopeHeading(o.IO, c.View))
		}

		o.show(c.Outdated)
		o.showChanges(c.Outdated, c.Remote)
		o.showVerdicts(c)
	}

	o.printSummary(c.View, c.Outdated, len(c.All), both)

	for _, r := range c.All {
		if r.Unapproved != "" {
			o.IO.Notef("%s %s needs approval: mcpm request %[1]s@%[2]s --reason REASON\n", r.Of, r.Unapproved)
		}
	}

	if c.Public != "" {
		o.IO.Notef("No hub is configured; the versions are from %s.\n", c.Public)
	}
}

// names returns the named servers, or all.
func (o *outdatedOptions) names(v *deptree.View, refs []nameref.Ref) ([]core.Name, error) {
	if len(refs) == 0 {
		return v.Names(), nil
	}

	var names []core.Name

	for _, r := range refs {
		_, asked := v.Direct[r.Name] // Servers that are not installed yet are outdated, too.
		if err := v.CheckLocked(o.Machine(), "outdated", r); err != nil && (r.Given || !asked) {
			return nil, err
		}

		names = append(names, r.Name)
	}

	return names, nil
}

func (o *outdatedOptions) show(rows []outdated.Server) {
	dash := func(s string) string { return progress.Clean(cmp.Or(s, "-")) }
	t := term.Table{
		Names:  []int{0},
		Head:   []string{"name", "locked", "wanted", "latest", "change"},
		Flex:   []int{4},
		Colors: []func(string) string{o.IO.Accent, nil, o.IO.Green, nil, nil},
	}

	who := slices.ContainsFunc(rows, func(r outdated.Server) bool { return len(r.Members) > 0 })
	if who {
		t.Head = append(t.Head, "for")
		t.Flex = []int{5, 4}
		t.Drop = []int{5}
		t.Colors = append(t.Colors, o.IO.Dim)
	}

	for _, r := range rows {
		cells := []string{r.Spelled + phrase.Prefixed(" -> ", r.Server), dash(r.Locked), dash(r.Wanted), dash(r.Latest), r.Summary()}
		if who {
			cells = append(cells, dash(strings.Join(r.RequiredBy, ", ")))
		}

		t.Row(cells...)
	}

	if len(rows) > 0 {
		t.Print(o.IO)
	}
}

func (o *outdatedOptions) showVerdicts(c *outdated.Result) {
	lines := o.VerdictLines(c.Verdicts())
	if len(lines) == 0 {
		return
	}

	if len(c.Outdated)+len(c.Remote) > 0 {
		o.IO.Notef("\n")
	}

	o.IO.Notef("%s\n\n", strings.Join(lines, "\n"))
}

// printSummary prints how many servers are outdated, and which command updates them.
func (o *outdatedOptions) printSummary(v *deptree.View, rows []outdated.Server, all int, both bool) {
	g := v.Flag()
	do := ""
	servers := core.Plural(all, "server")
	if v.Global {
		servers += " for all projects"
	} else if both {
		servers += " in this project"
	}

	if slices.ContainsFunc(rows, func(r outdated.Server) bool { return r.Wanted != "" && r.Wanted != r.Locked }) {
		do = " mcpm update" + g + " installs the wanted versions."
	}

	if slices.ContainsFunc(rows, func(r outdated.Server) bool { return r.BeyondRange }) {
		do += " mcpm update" + g + " --latest ignores the ranges in mcp.json."
	}

	are := func(n int) string {
		if n == 1 {
			return "is"
		}

		return "are"
	}

	old := len(rows)
	switch {
	case all == 0:
		o.IO.Notef("No servers (%s).\n", v.Where())
	case old == 0:
		o.IO.Notef("%s %s up to date.\n", servers, are(all))
	default:
		o.IO.Notef("%d of %s %s outdated.%s\n", old, servers, are(old), do)
	}
}
