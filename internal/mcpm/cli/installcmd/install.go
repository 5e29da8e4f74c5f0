// Package installcmd is mcpm install, uninstall, and update. Each first makes a plan (plan.go), which changes nothing, and then carries it
// out (execute.go).
package installcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store/projectlock"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/serverref"
	"github.com/mcphub/mcphub/internal/mcpm/cli/workspaces"
	"github.com/spf13/cobra"
)

type installOptions struct {
	*app.App
	apply
	members workspaces.MemberFlags
	global  bool
	dev     bool
	exact   bool
	direct  bool
	hosts   []string
	args    []string
}

// apply is shared by all commands that change a project.
type apply struct {
	verb    string // the command
	yes     bool
	widen   bool // --accept-permissions
	dryRun  bool
	noHosts bool
	lowest  bool
	locked  bool
	waited  time.Duration // for the user's answers
	turn    *projectlock.Lock

	noStart      bool
	everySetting bool // the user wants to be asked for optional settings, too
}

func (o *apply) flags(c *cobra.Command) {
	c.Flags().BoolVarP(&o.yes, "yes", "y", false, "accept the permissions without asking")
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "show what would change")
	c.Flags().BoolVar(&o.noHosts, "no-hosts", false, "do not change AI applications")
}

func NewInstall(a *app.App) *cobra.Command {
	o := &installOptions{App: a, apply: apply{verb: "install"}}
	c := &cobra.Command{
		Use: "install [NAME[@RANGE]|PACKAGE|URL...]", Aliases: []string{"i", "add"},
		Short: "Install servers and add them to your AI applications",
		Long: "Install adds servers to mcp.json, mcpm-lock.json, and the AI applications on this machine.\n" +
			"Without names, it installs the servers in mcp.json.\n\n" +
			"It also accepts packages that are not on a hub, such as npm:NAME or pypi:NAME, and what a README\n" +
			"shows: a command after --, the JSON for an AI application, an MCPB archive, or the URL of a Git\n" +
			"repository or remote server. It asks for required values, and starts each new server once.\n\n" +
			"To install two versions of a server, give one an alias: ALIAS@mcpm:NAME@RANGE.",
		Example: "  mcpm install @acme/postgres\n  mcpm install @acme/postgres@^2.1 io.github.acme/tickets\n" +
			"  mcpm install npm:@playwright/mcp\n  mcpm install -- npx -y @playwright/mcp@latest --headless\n  mcpm install -g @acme/postgres --yes\n  mcpm install db2@mcpm:@acme/postgres@^1\n  mcpm install",
		RunE: func(c *cobra.Command, args []string) error {
			o.args = args
			return serverref.Meant(c.Context(), o.App, "install", args, serverref.OtherHub(o.App, o.run(c.Context()), o.global))
		},
	}
	o.flags(c)
	c.Flags().Lookup("no-hosts").Usage = "do not add the servers to AI applications, now or later; undo with --host all"
	o.preferFlags(c)
	a.BuildFlag(c.Flags())
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "install for all projects")
	c.Flags().BoolVarP(&o.dev, "dev", "D", false, "add to devDependencies")
	c.Flags().BoolVarP(&o.exact, "exact", "E", false, "write the exact version to mcp.json")
	c.Flags().BoolVar(&o.direct, "direct", false, "install packages themselves, even if the hub describes them")
	c.Flags().StringSliceVar(&o.hosts, "host", nil, "add only to the AI application `HOST`; repeatable; \"all\" resets the choice")
	c.MarkFlagsMutuallyExclusive("host", "no-hosts")

	return c
}

func (o *installOptions) run(ctx context.Context) error {
	begun := o.Now()

	refs, requests, err := o.asked(ctx)
	if err != nil {
		return err
	}

	if o.turn, err = lockProject(ctx, o.App, o.global); err != nil {
		return err
	}
	defer o.turn.Release()

	command := "install"
	if o.dryRun {
		command = ""
	}

	reach := workspaces.Whole
	if len(refs) > 0 {
		reach = workspaces.RootOnly
	}

	scope, err := o.members.Select(o.App, o.global, reach)
	if err != nil {
		return err
	}

	pl, err := newPlan(o.App, scope, command)
	if err != nil {
		return err
	}

	pl.know(requests)

	if err := o.prepare(ctx, o.App, pl); err != nil {
		return err
	}

	if pl.hosts, err = chosenHosts(o.App, o.hosts); err != nil {
		return err
	}

	if len(refs) == 0 && scope.All[0].Text == nil {
		return core.Errorf(core.NotFound, "no mcp.json found in %s or its parent directories", o.turn.Project.Dir).
			WithHint("to install a server, run mcpm install NAME; to create one, run mcpm init")
	}

	if len(refs) == 0 && (o.dev || o.exact) {
		return app.Usage("--dev and --exact need the name of a server").WithHint("mcpm install -D NAME")
	}

	fresh, ask, err := o.edit(ctx, pl, refs)
	if err != nil {
		return err
	}

	if err := pl.solve(ctx, fresh, ask); err != nil {
		return err
	}

	for i, r := range refs { // write the range for the chosen version
		c, _ := pl.solution.Find(r.Name)

		rng := r.Rng.Save(c.Version)
		switch {
		case r.Local != "":
			rng = r.Local
		case r.Of.Unlisted() && c.Version == "latest": // it has no versions
			rng = c.Version
		case o.exact:
			rng = c.Version
		}

		for _, pt := range pl.on {
			pt.edits[i].Range = rng
		}
	}

	if err := o.execute(ctx, o.App, pl); err != nil {
		return err
	}

	return o.report(ctx, o.App, pl, begun)
}

// edit plans to add the named servers to the selected mcp.json files. It returns the servers to resolve again, with
// their ranges.
func (o *installOptions) edit(ctx context.Context, pl *plan, refs []app.Ref) (fresh map[core.Name]bool, ask map[*part]map[core.Name]string, err error) {
	fresh, ask = map[core.Name]bool{}, map[*part]map[core.Name]string{}

	for _, pt := range pl.on {
		want, _, err := pt.wanted()
		if err != nil {
			return nil, nil, err
		}

		ask[pt] = map[core.Name]string{}

		for i, r := range refs {
			of := r.Of
			switch {
			case of != "":
			case r.Name.IsAlias() && want[r.Name].Name == "":
				return nil, nil, app.NoScope(o.args[i])
			case r.Name.IsAlias():
				of = want[r.Name].Name
			default:
				of = r.Name
			}

			e := newEdit(r.Name, of, r.Rng.String(), o.dev)
			if r.Local != "" {
				e.Range = r.Local
			} else {
				fresh[r.Name], ask[pt][r.Name] = true, r.Rng.String()
			}

			pt.edits = append(pt.edits, e)
		}
	}

	return fresh, ask, nil
}

// preferFlags adds the flags of commands that choose versions.
func (o *apply) preferFlags(c *cobra.Command) {
	c.Flags().BoolVar(&o.widen, "accept-permissions", false, "with --yes: also accept new permissions")
	c.Flags().BoolVar(&o.noStart, "no-start", false, "do not start new servers to check that they answer")
	c.Flags().BoolVar(&o.lowest, "prefer-lowest", false, "choose the lowest matching versions, to test your ranges")
	c.Flags().BoolVar(&o.locked, "prefer-locked", true, "keep locked versions while they match")
}

// warnState warns about deprecated and yanked versions.
func warnState(a *app.App, name core.Name, version string, state core.State, message, replacement string) {
	if state != core.Deprecated && state != core.Yanked {
		return
	}

	text := fmt.Sprintf("%s %s is %s%s", name, version, state, app.Join(": ", message))
	if replacement != "" {
		text += "; use " + replacement
	}

	a.IO.Warnf("%s", progress.Clean(text))
}
