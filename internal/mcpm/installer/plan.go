package installer

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
)

// Plan is what an install, update, or uninstall will do. Making it changes nothing.
type Plan struct {
	Scope    *workspaces.Selection
	Owner    store.Project   // Owner has the lockfile.
	Parts    []*Part         // Parts holds all mcp.json files that are resolved together. Outside a workspace there is one.
	Selected []*Part         // Selected has the files that change, at least one.
	Lock     *store.Lockfile // Lock is the current lockfile.
	Next     *store.Lockfile // Next is the lockfile after the change.
	Versions *versions.Source
	Trial    *trial.Trial // Trial describes packages that no hub has.
	Solver   resolve.Solver
	Solution resolve.Solution

	Steps       []Step // Steps holds the servers to install or change, sorted by name.
	Remove      []core.Name
	OutOfRange  []OutOfRange       // OutOfRange holds the versions outside of the ranges in mcp.json.
	NestedLocks []*workspaces.Part // NestedLocks holds the members with their own lockfile.
	imported    map[core.Name]bool
	fresh       map[core.Name]bool // fresh has the servers whose locked versions the solver ignores.

	Merged   bool                            // The lockfile has merge conflicts.
	mixed    map[core.Name]bool              // mixed holds the entries in which a merge combined lines of both sides.
	Moved    []core.Name                     // Moved holds the servers whose options were only in the lockfile.
	Replaced map[core.Name]*manifest.Options // Replaced holds the previous options of the servers whose options change.

	Generation int // Generation is the number of the history's generation before the change.
	// Forceable has the versions that Fix would choose with force.
	Forceable map[core.Name]string

	installer *Installer
	Removing  bool // Removing marks an uninstall.

	Requests map[core.Name]*trial.Request
}

// Step installs one server that is new or changes its version.
type Step struct {
	resolve.Choice
	Previous *store.Locked // Previous is nil for a new server.
	Old      *manifest.Manifest
	New      *versions.Fetched
	Seen     declared.Seen     // Seen has the tools that the hub saw in both versions.
	Direct   bool              // The server is in mcp.json.
	Started  bool              // The server has answered.
	Failure  error             // Failure says why the server does not start.
	Report   *transport.Report // Report is what the version said at its last start. It is nil if it has not started.
}

// NewPlan reads the selected mcp.json files, and those that share their lockfile.
// The hub counts downloads under command, if the user has enabled analytics. newTrial returns the prober for packages that
// no hub has.
func (in *Installer) NewPlan(scope *workspaces.Selection, command string, newTrial func(*store.Lockfile) *trial.Trial) (*Plan, error) {
	lock, theirs, err := store.ReadLockfileSides(scope.Owner.Lock())
	if err != nil {
		return nil, err
	}

	s, err := in.Settings()
	if err != nil {
		return nil, err
	}

	if !s.Analytics {
		command = ""
	}

	pl := &Plan{
		installer: in,
		Scope:     scope,
		Owner:     scope.Owner,
		Lock:      lock,
		Versions:  in.Versions,
		Trial:     newTrial(lock),
		imported:  map[core.Name]bool{},
		mixed:     map[core.Name]bool{},
		Replaced:  map[core.Name]*manifest.Options{},
	}
	pl.Versions.Lock = lock
	pl.Versions.Command = command
	pl.Versions.Unlisted = pl.Trial

	for _, p := range scope.All {
		pt := &Part{Part: p, options: map[core.Name]*manifest.Options{}, Args: map[core.Name]string{}}

		pl.Parts = append(pl.Parts, pt)
		if slices.Contains(scope.Selected, p) {
			pl.Selected = append(pl.Selected, pt)

			warnManifest(in.Report, p.Project, p.Text)
		}
	}

	var warnings []string

	pl.Solver = resolve.Solver{Provider: pl.Versions}

	pl.Solver.Overrides, warnings = scope.Overrides()
	for _, w := range warnings {
		in.Report.Warnf("%s", progress.Clean(w))
	}

	pl.merge(theirs)

	return pl, pl.importNestedLocks()
}

// Sources returns the files that the plan is based on.
func (pl *Plan) Sources() []string {
	files := []string{pl.Owner.Lock()}
	for _, pt := range pl.Parts {
		files = append(files, pt.Project.Manifest())
	}

	for _, nested := range pl.NestedLocks {
		files = append(files, nested.OwnLock())
	}

	return files
}

// resolve chooses versions for the dependencies of all parts of the plan. Servers that are not in fresh offer their locked version
// to the solver. If none is fresh and the lockfile already satisfies all dependencies, the solver is skipped.
func (pl *Plan) resolve(ctx context.Context, fresh map[core.Name]bool, ask map[*Part]map[core.Name]string) (resolve.Solution, error) {
	var roots []resolve.Root

	names := map[core.Name]core.Name{}

	for _, pt := range pl.Parts {
		if slices.Contains(pl.Selected, pt) {
			if err := pt.findLocalMembers(pl.Scope); err != nil {
				return nil, err
			}
		}

		of, err := pt.roots(ask[pt])
		if err != nil {
			return nil, err
		}

		for i, r := range of {
			names[r.ID()] = r.Name

			if !slices.Contains(pl.Selected, pt) {
				of[i].Flag = pt.Where()
			}
		}

		roots = append(roots, of...)
	}
	// Sorted as if one mcp.json had all dependencies, because the result must not depend on which member has them.
	slices.SortStableFunc(roots, func(a, b resolve.Root) int { return cmp.Compare(a.ID(), b.ID()) })

	pl.useOptions(roots)

	locked := map[core.Name]string{}

	for name, e := range pl.Lock.Servers {
		of, ok := names[name]
		if !fresh[name] && pl.sameRegistry(e.Of(name), e) && (!ok || of == e.Of(name)) {
			locked[name] = e.Version
		}
	}

	if len(fresh) == 0 && pl.Solver.Prefer == resolve.PreferLocked {
		if solution := pl.fromLock(roots, locked); solution != nil {
			return solution, nil
		}
	}

	provider, err := pl.keepLockedProvider(roots, locked)
	if err != nil {
		return nil, err
	}

	solver := pl.Solver
	solver.Provider = provider

	return solver.Resolve(ctx, roots, locked)
}

// sameRegistry reports whether a locked server came from the hub that would be asked now.
func (pl *Plan) sameRegistry(name core.Name, e *store.Locked) bool {
	s, err := pl.Versions.Settings()
	return err != nil || s.RegistryFor(name) == e.Registry || s.Scopes[name.Scope()] == ""
}

// fromLock returns the locked versions if they satisfy all roots, without asking the hub. Otherwise it returns nil.
func (pl *Plan) fromLock(roots []resolve.Root, locked map[core.Name]string) resolve.Solution {
	seen := map[core.Name]bool{}

	var (
		out   resolve.Solution
		visit func(spec core.Spec) bool
	)

	visit = func(spec core.Spec) bool {
		name := spec.ID()
		rng := pl.effectiveRange(spec.ID(), spec.Range)

		e := pl.Lock.Servers[name]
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
		c := resolve.Choice{
			Name:         spec.Name,
			Alias:        spec.Alias,
			Version:      e.Version,
			Kept:         true,
			Dependencies: map[core.Name]string{},
		}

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

	slices.SortFunc(out, func(a, b resolve.Choice) int { return cmp.Compare(a.ID(), b.ID()) })

	if out == nil {
		out = resolve.Solution{}
	}

	out.MarkDev(roots)

	return out
}

// effectiveRange returns the range that applies to a server. Overrides replace all others.
func (pl *Plan) effectiveRange(name core.Name, rng string) string {
	if o := pl.Solver.Overrides[name]; o != "" {
		return o
	}

	return rng
}

// computeSteps compares the solution with the lockfile, and sets pl.Next, pl.Steps, and pl.Remove. A server that keeps its version and
// has all its files keeps its entry. Every other server gets a new entry and a step.
func (pl *Plan) computeSteps(ctx context.Context) error {
	h, err := pl.Versions.Home()
	if err != nil {
		return err
	}

	asking, err := pl.dependentMembers()
	if err != nil {
		return err
	}

	want, err := pl.Direct(pl.Parts)
	if err != nil {
		return err
	}

	pl.Next = pl.Lock.Derive()
	for _, c := range pl.Solution {
		id := c.ID()

		old, options, err := pl.reusableEntry(c)
		if err != nil {
			return err
		}

		if old, err = pl.moveToCurrentSource(ctx, c, old); err != nil {
			return err
		}

		lacking := ""
		if old != nil && old.Version == c.Version {
			lacking = pl.missingFiles(h, old)
		}

		if old != nil && old.Version == c.Version && lacking == "" {
			if err := pl.keepEntry(ctx, h, c, old, asking[id]); err != nil {
				return err
			}

			pl.Next.Servers[id].Options = options

			continue
		}

		if lacking != "" && pl.Versions.Offline {
			return launcher.Lost(id, c.Version, lacking)
		}

		f, err := pl.fetchVersion(ctx, c, old, options)
		if err != nil {
			return err
		}

		e, err := pl.newLockEntry(c, f, old)
		if err != nil {
			return err
		}

		e.Members = asking[id]
		e.Options = options
		e.Dev = c.Dev

		if c.Alias != "" {
			e.Name = c.Name.String()
		}

		e.Keep(old)
		pl.Next.Servers[id] = e
		st := Step{Choice: c, Previous: old, New: f, Report: f.Report}

		st.Direct = slices.Contains(want, id)
		if old != nil {
			st.Old, _ = h.Manifest(old.Manifest)
			st.Seen = pl.Versions.SeenTools(ctx, c.Name, old.Version, st.Old, f)
		}

		if old != nil && c.Name.Unlisted() {
			st.Old = withListedTools(st.Old, launcher.Answered(h, old))
		}

		pl.Steps = append(pl.Steps, st)
	}

	for _, name := range pl.Lock.Names() {
		if pl.Next.Servers[name] == nil {
			pl.Remove = append(pl.Remove, name)
		}
	}

	return nil
}

// reusableEntry returns the locked entry of a server, and the options that it gets. The entry is nil if it has to be made again.
func (pl *Plan) reusableEntry(c resolve.Choice) (*store.Locked, *manifest.Options, error) {
	old := pl.Lock.Servers[c.ID()]
	if old != nil && old.Of(c.ID()) != c.Name { // The alias was for another server.
		old = nil
	}

	options, changed, err := pl.optionsFor(c.ID(), c.Name)
	if err != nil {
		return nil, nil, err
	}

	if (changed && trial.Described(c.Name)) || pl.mixed[c.ID()] {
		old = nil
	}

	if options == nil && trial.Described(c.Name) && (old == nil || old.Options != nil) {
		options = &manifest.Options{} // Entries of earlier releases have nil options, so a new entry gets empty ones; see trial.Locked.
	}

	return old, options, nil
}

// newLockEntry returns the lockfile entry of a version that may be installed. old is the earlier entry, or nil.
func (pl *Plan) newLockEntry(c resolve.Choice, f *versions.Fetched, old *store.Locked) (e *store.Locked, err error) {
	if old != nil && old.Version == c.Version && old.Manifest != f.Detail.ManifestDigest {
		return nil, core.Errorf(core.Integrity, "%s %s on the hub differs from the locked version", c.Name, c.Version).
			WithIssues([]core.Issue{{Message: "locked    " + old.Manifest}, {Message: "hub       " + f.Detail.ManifestDigest}}).
			WithHint("restore mcpm-lock.json from version control. If that does not help, contact the operator of %s: published versions must never change", f.Registry)
	}

	if err := packages.StartableIn(f.Manifest); err != nil {
		return nil, stepError(err, Step{Choice: c})
	}

	e = f.Entry()
	if old != nil && old.Version == c.Version {
		if err := checkSameBundle(c.Name, old, e); err != nil {
			return nil, err
		}
	}

	e.Log, err = pl.Versions.Admit(c.Name, f, old)

	return e, err
}

// keepEntry takes over the entry of a server that stays as it is.
func (pl *Plan) keepEntry(ctx context.Context, h store.Home, c resolve.Choice, old *store.Locked, members []string) (err error) {
	if err := pl.checkLocked(h, c.ID(), old); err != nil {
		return err
	}

	kept := *old
	kept.Dev = c.Dev
	kept.Members = members
	pl.Next.Servers[c.ID()] = &kept

	if !pl.Removing { // An uninstall skips the policies. Otherwise two refused servers would each block the removal of the other.
		kept.Log, err = pl.Versions.Readmit(ctx, c.Name, old)
	}

	return err
}

// checkLocked refuses an entry whose version differs from its manifest, because it could not start.
func (pl *Plan) checkLocked(h store.Home, id core.Name, e *store.Locked) error {
	m, err := h.ManifestOf(id, e)
	if err == nil {
		err = e.Check(id, m)
	}

	return (&launcher.Installed{Name: id, Project: pl.Owner, Locked: e}).Wrap(err)
}

// checkSameBundle refuses files that differ from the locked ones of the same version.
func checkSameBundle(name core.Name, old, e *store.Locked) error {
	a := old.Bundle()
	b := e.Bundle()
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

// Direct returns the servers in the mcp.json files, sorted.
func (pl *Plan) Direct(parts []*Part) ([]core.Name, error) {
	all := map[core.Name]bool{}

	for _, pt := range parts {
		want, _, err := pt.Wanted()
		if err != nil {
			return nil, err
		}

		for id := range want {
			all[id] = true
		}
	}

	return slices.Sorted(maps.Keys(all)), nil
}

// warnManifest warns about fields in mcp.json that have no effect.
func warnManifest(report progress.Reporter, p store.Project, text []byte) {
	if text == nil {
		return
	}

	_, issues, err := manifest.Parse(text)
	if err != nil {
		return
	}

	for _, i := range issues {
		report.Warnf("%s: %s", p.Manifest(), progress.Clean(i.Message))
	}
}
