package installcmd

import (
	"context"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/projectlock"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/workspaces"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

// plan is what an install, update, or uninstall will do. Making it changes nothing.
type plan struct {
	scope    *workspaces.Selection
	owner    store.Project   // has the lockfile
	parts    []*part         // all mcp.json files that are resolved; one outside of a workspace
	on       []*part         // the selected ones, at least one
	lock     *store.Lockfile // the current lockfile
	next     *store.Lockfile // the new one
	provider *versions.Source
	trial    *trial.Trial // describes packages that no hub has
	solver   resolve.Solver
	solution resolve.Solution

	steps  []step             // servers to install or change, sorted by name
	remove []core.Name        // servers to remove
	beyond []beyond           // versions outside of the ranges in mcp.json
	hosts  []string           // the AI applications in --host
	strays []*workspaces.Part // members with their own lockfile
	folded map[core.Name]bool

	merged   bool                            // the lockfile has merge conflicts
	mixed    map[core.Name]bool              // entries in which a merge combined lines of both sides
	moved    []core.Name                     // servers whose options were only in the lockfile
	replaced map[core.Name]*manifest.Options // the earlier options of servers that get others
	place    func(store.Project) trial.Place

	generation int  // of the history before the change
	removing   bool // it is an uninstall

	requests map[core.Name]*trial.Request
	setups   map[core.Name]*setup
}

// step installs one server that is new or changes its version.
type step struct {
	resolve.Choice
	previous *store.Locked // nil if it is new
	old      *manifest.Manifest
	new      *versions.Fetched
	direct   bool  // it is in mcp.json
	started  bool  // it has answered
	failure  error // why it does not start
}

// newPlan reads the selected mcp.json files, and those that share their lockfile.
func newPlan(a *app.App, scope *workspaces.Selection, command string) (*plan, error) {
	lock, theirs, err := store.ReadLockfileSides(scope.Owner.Lock())
	if err != nil {
		return nil, err
	}

	s, err := a.Settings()
	if err != nil {
		return nil, err
	}

	if !s.Analytics {
		command = ""
	}

	pl := &plan{scope: scope, owner: scope.Owner, lock: lock, provider: a.Versions(lock), folded: map[core.Name]bool{}, setups: map[core.Name]*setup{}}
	pl.mixed, pl.replaced = map[core.Name]bool{}, map[core.Name]*manifest.Options{}
	pl.place = func(p store.Project) trial.Place { return place(a, p) }
	pl.provider.Command = command
	pl.trial = a.Trial(scope.Owner, lock)
	pl.provider.Unlisted = pl.trial

	for _, p := range scope.All {
		pt := &part{Part: p, options: map[core.Name]*manifest.Options{}, args: map[core.Name]string{}}

		pl.parts = append(pl.parts, pt)
		if slices.Contains(scope.Selected, p) {
			pl.on = append(pl.on, pt)

			warnManifest(a, p.Project, p.Text)
		}
	}

	var warnings []string

	pl.solver = resolve.Solver{Provider: pl.provider}

	pl.solver.Overrides, warnings = scope.Overrides()
	for _, w := range warnings {
		a.IO.Warnf("%s", progress.Clean(w))
	}

	pl.merge(theirs)

	return pl, pl.foldIn()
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

// sources returns the files that the plan is based on.
func (pl *plan) sources() []string {
	files := []string{pl.owner.Lock()}
	for _, pt := range pl.parts {
		files = append(files, pt.Project.Manifest())
	}

	for _, stray := range pl.strays {
		files = append(files, stray.OwnLock())
	}

	return files
}

// warnManifest warns about fields in mcp.json that have no effect.
func warnManifest(a *app.App, p store.Project, text []byte) {
	if text == nil {
		return
	}

	_, issues, err := manifest.Parse(text)
	if err != nil {
		return // reported before
	}

	for _, i := range issues {
		a.IO.Warnf("%s: %s", p.Manifest(), progress.Clean(i.Message))
	}
}

// prepare sets the machine's environment and the flags in the resolver.
func (o *apply) prepare(ctx context.Context, a *app.App, pl *plan) error {
	pl.provider.Shelf, pl.trial.NoStart = o.verb == "install", o.noStart
	switch {
	case o.lowest:
		pl.solver.Prefer = resolve.PreferLowest
	case !o.locked:
		pl.solver.Prefer = resolve.PreferHighest
	}

	var err error

	pl.solver.Env, err = environment(ctx, a, !o.noHosts)

	return err
}

// solve chooses the versions. It ignores the locked versions of servers in fresh. ask replaces ranges, see part.roots.
func (pl *plan) solve(ctx context.Context, fresh map[core.Name]bool, ask map[*part]map[core.Name]string) (err error) {
	if pl.solution, err = pl.resolve(ctx, fresh, ask); err != nil {
		return err
	}

	return pl.compare(ctx)
}

func (pl *plan) resolve(ctx context.Context, fresh map[core.Name]bool, ask map[*part]map[core.Name]string) (resolve.Solution, error) {
	var roots []resolve.Root

	names := map[core.Name]core.Name{}

	for _, pt := range pl.parts {
		if slices.Contains(pl.on, pt) {
			if err := pt.locals(pl.scope); err != nil {
				return nil, err
			}
		}

		of, err := pt.roots(ask[pt])
		if err != nil {
			return nil, err
		}

		for i, r := range of {
			if names[r.ID()] = r.Name; !slices.Contains(pl.on, pt) {
				of[i].Flag = pt.Where()
			}
		}

		roots = append(roots, of...)
	}
	// Sorted as if one mcp.json had all dependencies, because the result must not depend on which member has them.
	slices.SortStableFunc(roots, func(a, b resolve.Root) int { return app.CompareNames(a.ID(), b.ID()) })

	locked := map[core.Name]string{}

	for name, e := range pl.lock.Servers {
		of, ok := names[name]
		if !fresh[name] && pl.sameRegistry(e.Of(name), e) && (!ok || of == e.Of(name)) {
			locked[name] = e.Version
		}
	}

	if len(fresh) == 0 && pl.solver.Prefer == resolve.PreferLocked {
		if solution := pl.fromLock(roots, locked); solution != nil {
			return solution, nil
		}
	}

	return pl.solver.Resolve(ctx, roots, locked)
}

// sameRegistry reports whether a locked server came from the hub that would be asked now.
func (pl *plan) sameRegistry(name core.Name, e *store.Locked) bool {
	s, err := pl.provider.Settings()
	return err != nil || s.RegistryFor(name) == e.Registry || s.Scopes[name.Scope()] == ""
}

// fromLock returns the locked versions if they satisfy all roots, without asking the hub. Otherwise it returns nil.
func (pl *plan) fromLock(roots []resolve.Root, locked map[core.Name]string) resolve.Solution {
	seen := map[core.Name]bool{}

	var (
		out   resolve.Solution
		visit func(spec core.Spec) bool
	)

	visit = func(spec core.Spec) bool {
		name, rng := spec.ID(), pl.ranged(spec.ID(), spec.Range)

		e := pl.lock.Servers[name]
		if e == nil || locked[name] == "" || e.Of(name) != spec.Name {
			return false
		}

		r, err := semver.ParseRange(rng)
		if err != nil || (r.Tag() == "" && !r.Fits(e.Version, nil)) {
			return false
		}

		if seen[name] {
			return true
		}

		seen[name] = true
		c := resolve.Choice{Name: spec.Name, Alias: spec.Alias, Version: e.Version, Kept: true, Dependencies: map[core.Name]string{}}

		deps, err := core.ParseSpecs(e.Dependencies)
		if err != nil {
			return false
		}

		for n, dep := range deps {
			c.Dependencies[n] = dep.Value()
			if !visit(dep) {
				return false
			}
		}

		out = append(out, c)

		return true
	}
	for _, r := range roots {
		if !visit(core.Spec{Alias: r.Alias, Name: r.Name, Range: r.Range}) {
			return nil
		}
	}

	slices.SortFunc(out, func(a, b resolve.Choice) int { return app.CompareNames(a.ID(), b.ID()) })

	if out == nil {
		out = resolve.Solution{}
	}

	out.MarkDev(roots)

	return out
}

// ranged returns the range that applies to a server. Overrides replace all others.
func (pl *plan) ranged(name core.Name, rng string) string {
	if o := pl.solver.Overrides[name]; o != "" {
		return o
	}

	return rng
}

// compare computes the next lockfile and the steps from the solution.
func (pl *plan) compare(ctx context.Context) error {
	h, err := pl.provider.Home()
	if err != nil {
		return err
	}

	asking, err := pl.asking()
	if err != nil {
		return err
	}

	want, err := pl.direct(pl.parts)
	if err != nil {
		return err
	}

	pl.next = pl.lock.Derive()
	for _, c := range pl.solution {
		id := c.ID()

		old, options, err := pl.reusable(c)
		if err != nil {
			return err
		}

		lacking := ""
		if old != nil && old.Version == c.Version {
			lacking = h.Lacking(old, store.Platform)
		}

		if old != nil && old.Version == c.Version && lacking == "" {
			if err := pl.keep(ctx, h, c, old, asking[id]); err != nil {
				return err
			}

			pl.next.Servers[id].Options = options

			continue
		}

		if lacking != "" && pl.provider.Offline {
			return launcher.Lost(id, c.Version, lacking)
		}

		f, err := pl.version(ctx, c, old, options)
		if err != nil {
			return err
		}

		e, err := pl.entry(c, f, old)
		if err != nil {
			return err
		}

		e.Members, e.Options = asking[id], options
		if e.Dev = c.Dev; c.Alias != "" {
			e.Name = c.Name.String()
		}

		e.Keep(old)
		pl.next.Servers[id] = e
		st := step{Choice: c, previous: old, new: f}

		st.direct = slices.Contains(want, id)
		if old != nil {
			st.old, _ = h.Manifest(old.Manifest) // only needed to show the changes
		}

		pl.steps = append(pl.steps, st)
	}

	for _, name := range pl.lock.Names() {
		if pl.next.Servers[name] == nil {
			pl.remove = append(pl.remove, name)
		}
	}

	return nil
}

// reusable returns the locked entry of a server, and the options that it gets. The entry is nil if it has to be made again.
func (pl *plan) reusable(c resolve.Choice) (*store.Locked, *manifest.Options, error) {
	old := pl.lock.Servers[c.ID()]
	if old != nil && old.Of(c.ID()) != c.Name { // the alias was for another server
		old = nil
	}

	options, changed, err := pl.optionsFor(c.ID(), c.Name)
	if changed && trial.Described(c.Name) || pl.mixed[c.ID()] {
		old = nil
	}

	if options == nil && trial.Described(c.Name) && (old == nil || old.Options != nil) {
		options = &manifest.Options{} // tells it from an entry of an earlier release, see trial.Locked
	}

	return old, options, err
}

// entry returns the lockfile entry of a version that may be installed. old is the earlier entry, or nil.
func (pl *plan) entry(c resolve.Choice, f *versions.Fetched, old *store.Locked) (e *store.Locked, err error) {
	if old != nil && old.Version == c.Version && old.Manifest != f.Detail.ManifestDigest {
		return nil, core.Errorf(core.Integrity, "%s %s on the hub differs from the locked version", c.Name, c.Version).
			WithIssues([]core.Issue{{Message: "locked    " + old.Manifest}, {Message: "hub       " + f.Detail.ManifestDigest}}).
			WithHint("restore mcpm-lock.json from version control. If that does not help, contact the operator of %s: published versions must never change", f.Registry)
	}

	if err := packages.StartableIn(f.Manifest); err != nil {
		return nil, named(err, step{Choice: c})
	}

	e = f.Entry()
	if old != nil && old.Version == c.Version {
		if err := sameArtifacts(c.Name, old, e); err != nil {
			return nil, err
		}
	}

	e.Log, err = pl.provider.Admit(c.Name, f, old)

	return e, err
}

// keep takes over the entry of a server that stays as it is.
func (pl *plan) keep(ctx context.Context, h store.Home, c resolve.Choice, old *store.Locked, members []string) (err error) {
	if err := pl.asLocked(h, c.ID(), old); err != nil {
		return err
	}

	kept := *old
	kept.Dev, kept.Members = c.Dev, members
	pl.next.Servers[c.ID()] = &kept

	if !pl.removing { // of two refused servers, neither could be removed
		kept.Log, err = pl.provider.Readmit(ctx, c.Name, old)
	}

	return err
}

// asLocked refuses an entry whose version differs from its manifest, because it could not start.
func (pl *plan) asLocked(h store.Home, id core.Name, e *store.Locked) error {
	m, err := h.ManifestOf(id, e)
	if err == nil {
		err = e.Check(id, m)
	}

	return (&launcher.Installed{Name: id, Project: pl.owner, Locked: e}).Wrap(err)
}

// sameArtifacts refuses files that differ from the locked ones of the same version.
func sameArtifacts(name core.Name, old, e *store.Locked) error {
	a, b := old.Bundle(), e.Bundle()
	if (a == nil) == (b == nil) && (a == nil || a.Integrity == b.Integrity) {
		return nil
	}

	var was, is string
	if a != nil {
		was = a.Integrity
	}

	if b != nil {
		is = b.Integrity
	}

	return core.Errorf(core.Integrity, "the bundle of %s %s on the hub differs from the locked version", name, old.Version).
		WithIssues([]core.Issue{{Message: "locked    " + was}, {Message: "hub       " + is}}).
		WithHint("restore mcpm-lock.json from version control. If that does not help, contact the operator of the hub: published versions must never change")
}

// direct returns the servers in the mcp.json files, sorted.
func (pl *plan) direct(parts []*part) ([]core.Name, error) {
	all := map[core.Name]bool{}

	for _, pt := range parts {
		want, _, err := pt.wanted()
		if err != nil {
			return nil, err
		}

		for id := range want {
			all[id] = true
		}
	}

	return slices.Sorted(maps.Keys(all)), nil
}
