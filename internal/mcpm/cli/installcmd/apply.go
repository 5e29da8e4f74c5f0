package installcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/projectlock"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
	"github.com/spf13/cobra"
)

// changePlan is the plan of an installer, with what the user adds to it while it is carried out.
type changePlan struct {
	*installer.Plan

	Hosts []string // Hosts are the AI applications in --host.

	setups     map[core.Name]*setup
	listed     map[core.Name]int // listed counts the tools of the servers that were started.
	shown      map[string]bool   // shown has the digests of the changed definitions that the user was shown.
	notUpdated error             // notUpdated says which new version did not start, if others did.

	sandboxes *sandboxChoices
	proposals map[core.Name]sandboxpolicy.Grants // proposals has what mcpm proposed beyond the manifests.
}

// newChangePlan reads the selected mcp.json files. The hub counts downloads under command, if the user has enabled analytics.
func newChangePlan(a *app.App, scope *workspaces.Selection, command string) (*changePlan, error) {
	plan, err := a.Installer().NewPlan(scope, command, func(lock *store.Lockfile) *trial.Trial { return a.Trial(scope.Owner, lock) })
	return &changePlan{
		Plan:      plan,
		setups:    map[core.Name]*setup{},
		listed:    map[core.Name]int{},
		shown:     map[string]bool{},
		proposals: map[core.Name]sandboxpolicy.Grants{},
	}, err
}

// lockProject waits until no other command changes the project.
func lockProject(ctx context.Context, a *app.App, global bool) (*projectlock.Lock, error) {
	p, err := a.Project(global)
	if err != nil {
		return nil, err
	}

	h, err := a.Store()
	if err != nil {
		return nil, err
	}

	return projectlock.Acquire(ctx, a.IO, h, p)
}

// Prepare sets the machine's environment and the flags in the resolver.
func (o *changeOptions) Prepare(ctx context.Context, a *app.App, pl *changePlan) error {
	pl.Versions.UseLocalCache = o.Verb == "install"
	pl.Trial.NoStart = o.noStart
	switch {
	case o.lowest:
		pl.Solver.Prefer = resolve.PreferLowest
	case !o.PreferLocked:
		pl.Solver.Prefer = resolve.PreferHighest
	}

	a.Packages().Accept(pl.Lock)

	var err error

	pl.Solver.Env, err = environment(ctx, a, !o.noHosts && !o.Trying)

	return err
}

// changeOptions is shared by all commands that change a project.
type changeOptions struct {
	Verb         string // Verb is the command.
	Yes          bool
	widen        bool
	DryRun       bool
	noHosts      bool
	lowest       bool
	PreferLocked bool
	waited       time.Duration
	ProjectLock  *projectlock.Lock

	noStart      bool
	Trying       bool // Trying means that the caller starts the server itself, and that no project of the user changes.
	everySetting bool // everySetting means that the user wants to be asked for optional settings, too.
	shownValues  []launcher.ManagedValue
}

func (o *changeOptions) Flags(c *cobra.Command) {
	c.Flags().BoolVarP(&o.Yes, "yes", "y", false, "accept the permissions without asking")
	c.Flags().BoolVar(&o.DryRun, "dry-run", false, "show what would change")
	c.Flags().BoolVar(&o.noHosts, "no-hosts", false, "do not change AI applications")
}

// PreferFlags adds the flags of commands that choose versions.
func (o *changeOptions) PreferFlags(c *cobra.Command) {
	c.Flags().BoolVar(&o.widen, "accept-permissions", false, "with --yes: also accept new permissions")
	c.Flags().BoolVar(&o.noStart, "no-start", false, "do not start new servers to check that they answer")
	c.Flags().BoolVar(&o.lowest, "prefer-lowest", false, "choose the lowest matching versions, to test your ranges")
	c.Flags().BoolVar(&o.PreferLocked, "prefer-locked", true, "keep locked versions while they match")
}

// warnState warns about deprecated and yanked versions.
func warnState(a *app.App, name core.Name, version string, state core.State, message, replacement string) {
	if state != core.Deprecated && state != core.Yanked {
		return
	}

	text := fmt.Sprintf("%s %s is %s%s", name, version, state, phrase.Prefixed(": ", message))
	if replacement != "" {
		text += "; use " + replacement
	}

	a.IO.Warnf("%s", progress.Clean(text))
}

// SetRequests adds what the user's text says of the servers.
func (pl *changePlan) SetRequests(requests map[core.Name]*trial.Request) {
	pl.Requests = requests

	for id, r := range requests {
		s := pl.setupOf(id)
		s.inArgs = r.InArgs

		maps.Copy(s.values, r.Given)
		s.given = slices.Sorted(maps.Keys(r.Given))
	}
}
