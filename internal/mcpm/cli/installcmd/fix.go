package installcmd

import (
	"context"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/workspaces"
	"github.com/spf13/cobra"
)

// Fixer is the part of mcpm audit --fix that changes the project. It asks and reports like mcpm update.
type Fixer struct {
	apply
	Force bool

	Beyond map[core.Name]string // after a fix without Force: the versions that Force would choose instead
}

// Flags adds the flags of a fix.
func (o *Fixer) Flags(a *app.App, c *cobra.Command) {
	o.flags(c)
	a.BuildFlag(c.Flags())
	c.Flags().BoolVar(&o.widen, "accept-permissions", false, "accept fixed versions that need more permissions")
	c.Flags().BoolVar(&o.Force, "force", false, "with --fix, also allow newer versions outside of the ranges in mcp.json")
}

// DryRun reports whether the fix only shows what it would change.
func (o *Fixer) DryRun() bool { return o.dryRun }

// Wanted says what to fix. Its functions are called concurrently.
type Wanted struct {
	Servers      map[core.Name]bool // that are affected, or have affected packages
	AvoidServer  func(name core.Name, version string, lastResort bool) bool
	AvoidPackage func(kind, name, version string) bool
}

// Fixed is a server that a fix changed. With the same version, only its packages changed.
type Fixed struct {
	Name     string `json:"name"`
	Version  string `json:"version"`
	Previous string `json:"previous,omitempty"`
}

// Fix moves each wanted server to its highest version that is not affected, if the others allow that. For those that stay, it
// locks their packages again.
func (o *Fixer) Fix(ctx context.Context, a *app.App, members *workspaces.MemberFlags, global bool, want Wanted) (changes []Fixed, err error) {
	begun := a.Now()
	o.verb, o.locked, a.Packages().Avoid = "update", true, want.AvoidPackage

	if o.turn, err = lockProject(ctx, a, global); err != nil {
		return nil, err
	}
	defer o.turn.Release()

	scope, err := members.Select(a, global, workspaces.Whole)
	if err != nil {
		return nil, err
	}

	pl, err := newPlan(a, scope, "")
	if err != nil {
		return nil, err
	}

	if err := o.prepare(ctx, a, pl); err != nil {
		return nil, err
	}

	if err := o.choose(ctx, a, pl, want); err != nil {
		return nil, err
	}

	if err := pl.relock(ctx, a, want); err != nil || len(pl.steps) == 0 {
		return nil, err
	}

	if err := o.execute(ctx, a, pl); err != nil {
		return nil, err
	}

	for _, st := range pl.steps {
		changes = append(changes, Fixed{Name: st.ID().String(), Version: st.Version})
		if st.previous != nil {
			changes[len(changes)-1].Previous = st.previous.Version
		}
	}

	if a.JSON { // the caller prints the one document
		_, err = o.hostFiles(a, pl)
		return changes, err
	}

	return changes, o.report(ctx, a, pl, begun)
}

// avoiding hides the affected versions of some servers from the solver.
type avoiding struct {
	resolve.Provider
	avoid func(name core.Name, version string, lastResort bool) bool
	of    map[core.Name]bool // whether it is the last resort for each of them
}

// Offer implements resolve.Provider.
func (p *avoiding) Offer(ctx context.Context, name core.Name) (*resolve.Offer, error) {
	offer, err := p.Provider.Offer(ctx, name)

	lastResort, wanted := p.of[name]
	if err != nil || !wanted {
		return offer, err
	}

	rest := *offer
	rest.Versions = slices.DeleteFunc(slices.Clone(offer.Versions), func(v resolve.Version) bool { return p.avoid(name, v.Version, lastResort) })

	return &rest, nil
}

// choose solves with one more server at a time, so that one without a fix does not block the others.
func (o *Fixer) choose(ctx context.Context, a *app.App, pl *plan, want Wanted) error {
	provider := &avoiding{Provider: pl.solver.Provider, avoid: want.AvoidServer, of: map[core.Name]bool{}}
	pl.solver.Provider, o.Beyond = provider, map[core.Name]string{}
	fresh, ask := map[core.Name]bool{}, map[*part]map[core.Name]string{}

	for _, id := range slices.SortedFunc(maps.Keys(want.Servers), app.CompareNames) {
		name, copied := pl.lock.Servers[id].Of(id), *pl.lock.Servers[id]

		// If only its packages are affected, and it pins them, the highest version in its range may be the locked one.
		pinned := !want.AvoidServer(name, copied.Version, false)
		if pinned {
			changed, _ := a.Packages().Relock(ctx, &copied) // relock reports errors
			pinned = !changed
		}

		settled := false
		for _, try := range []struct{ beyond, lastResort bool }{{}, {beyond: true}, {lastResort: true}, {true, true}} {
			if settled && !try.beyond {
				continue
			}

			next, err := pl.allowing(ask, id, try.beyond)
			if err != nil {
				return err
			}

			before := maps.Clone(provider.of)
			fresh[id], provider.of[name] = true, try.lastResort

			solution, err := pl.resolve(ctx, fresh, next)
			c, _ := solution.Find(id)

			if err == nil && (!try.beyond || o.Force && c.Version != copied.Version) {
				if ask, settled = next, true; !pinned || c.Version != copied.Version {
					break
				}

				continue
			}

			if err == nil && c.Version != copied.Version {
				o.Beyond[id] = c.Version
			}

			if k := core.KindOf(err); err != nil && k != core.Conflict && k != core.NotFound && k != core.Gone {
				return err
			}

			if provider.of = before; !settled {
				delete(fresh, id)
			}
		}
	}

	if err := pl.solve(ctx, fresh, ask); err != nil {
		return err
	}

	return pl.widen(ask)
}

// allowing returns ask, and with beyond a copy in which a server of mcp.json may have any version.
func (pl *plan) allowing(ask map[*part]map[core.Name]string, id core.Name, beyond bool) (map[*part]map[core.Name]string, error) {
	if !beyond || pl.solver.Overrides[id] != "" {
		return ask, nil
	}

	next := maps.Clone(ask)

	for _, pt := range pl.on {
		direct, _, err := pt.wanted()
		if err != nil {
			return nil, err
		}

		if _, ok := direct[id]; ok {
			next[pt] = map[core.Name]string{id: "*"}
			maps.Copy(next[pt], ask[pt])
		}
	}

	return next, nil
}

// relock adds a step for each wanted server that keeps its version, but can get better packages.
func (pl *plan) relock(ctx context.Context, a *app.App, want Wanted) error {
	for _, c := range pl.solution {
		id := c.ID()
		if !want.Servers[id] || slices.ContainsFunc(pl.steps, func(st step) bool { return st.ID() == id }) {
			continue
		}

		changed, err := a.Packages().Relock(ctx, pl.next.Servers[id])
		if err != nil {
			return named(err, step{Choice: c})
		}

		if !changed {
			continue
		}

		f, err := pl.version(ctx, c, pl.lock.Servers[id], nil)
		if err != nil {
			return err
		}

		pl.steps = append(pl.steps, step{Choice: c, previous: pl.lock.Servers[id], old: f.Manifest, new: f})
	}

	slices.SortFunc(pl.steps, func(a, b step) int { return app.CompareNames(a.ID(), b.ID()) })

	return nil
}
