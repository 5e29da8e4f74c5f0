package installer

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

// optionsFor returns the options that a server gets, and plans to write them to mcp.json: those in the command line, else
// those in mcp.json, else those in the lockfile. changed reports whether they differ from the locked ones. of is the
// server behind the name.
func (pl *Plan) optionsFor(id, of core.Name) (o *manifest.Options, changed bool, err error) {
	old := pl.Lock.Servers[id]
	locked := trial.Locked(old)
	other := old != nil && launcher.Source(old.Of(id)) != launcher.Source(of)

	written, err := pl.writtenOptions(id)
	if err != nil {
		return nil, false, err
	}

	r := pl.Requests[id]
	switch {
	case r != nil && !r.Options.Empty():
		o = r.Options
	case written != nil && (!other || !slices.Contains(pl.Edited(), id)):
		o = written
	case !locked.Empty() && !other:
		o = locked
		pl.Moved = append(pl.Moved, id)
	}

	if !o.Equal(written) {
		for _, pt := range pl.Parts {
			// Errors are reported by solve.
			if want, _, _ := pt.Wanted(); want[id].Name != "" && (slices.Contains(pl.Selected, pt) || pt.Manifest.Options[id.String()] != nil) {
				pt.options[id] = o
			}
		}
	}

	changed = old != nil && !o.Equal(locked)
	if changed {
		pl.Replaced[id] = locked
	}

	if o.Empty() {
		return nil, changed, nil
	}

	return o, changed, nil
}

// useOptions makes the search for versions use the registries in the options of packages, and marks pasted commands.
func (pl *Plan) useOptions(roots []resolve.Root) {
	pl.Trial.Registries = map[core.Name]string{}

	for i, root := range roots {
		o, _ := pl.writtenOptions(root.ID()) // optionsFor reports conflicts.
		if old := pl.Lock.Servers[root.ID()]; old != nil && old.Of(root.ID()) != root.Name && slices.Contains(pl.Edited(), root.ID()) {
			o = nil // These options belong to the package that is being replaced.
		}

		if r := pl.Requests[root.ID()]; r != nil && !r.Options.Empty() {
			o = r.Options
			roots[i].Pasted = true
		}

		if _, known := pl.Trial.Registries[root.Name]; o != nil && (!known || root.From == "") {
			pl.Trial.Registries[root.Name] = o.Registry
		}
	}
}

// writtenOptions returns the options of a server in the mcp.json files, or nil. A workspace has one server for each name, so
// its members must agree.
func (pl *Plan) writtenOptions(id core.Name) (o *manifest.Options, err error) {
	var first *Part

	for _, pt := range pl.Parts {
		own := pt.Manifest.Options[id.String()]
		if want, _, _ := pt.Wanted(); own == nil || want[id].Name == "" {
			continue
		}

		if first != nil && !own.Equal(o) {
			return nil, core.Errorf(core.Conflict, "%s and %s have different options for %s", first.File(), pt.File(), id).
				WithHint("make them the same, or give the server another name in one of the files")
		}

		first = pt
		o = own
	}

	return o, nil
}

// fetchVersion fetches the chosen version of a server. A package without a hub gets a separate manifest for each of its names in the
// project, since each name has its own arguments. old is the server's entry in the lockfile, or nil.
func (pl *Plan) fetchVersion(ctx context.Context, c resolve.Choice, old *store.Locked, options *manifest.Options) (*versions.Fetched, error) {
	kind, _ := c.Name.Package()
	cachedWillDo := pl.Versions.Offline && pl.Requests[c.ID()] == nil && options.Empty()

	switch {
	case kind != "" && old != nil && old.Version == c.Version:
		return versions.FromLock(old)
	case kind == "" || kind == core.GitPackage || cachedWillDo:
		return pl.Versions.Fetch(ctx, c.Name, c.Version)
	}

	if err := pl.Versions.CheckPackage(ctx, c.Name, c.Version); err != nil {
		return nil, err
	}

	t := *pl.Trial
	t.Known = nil

	if old == nil {
		t.Request = pl.Requests[c.ID()]
		if !options.Empty() && (t.Request == nil || t.Request.Options.Empty()) {
			at := Place(pl.installer.Machine, pl.PartOf(c.ID()).Project)
			at.Dir = cmp.Or(at.Workspace, at.Dir)

			var err error
			if t.Request, err = trial.FromOptions(c.Name, options, at); err != nil {
				return nil, err
			}
		}
	} else if before, err := versions.FromLock(old); err == nil { // If the locked manifest is damaged, the package is described from scratch.
		t.Known = func(core.Name) *manifest.Manifest { return before.Manifest }
		t.Update = pl.updateOf(c.ID(), old, options)
	}

	m, locked, err := t.Describe(ctx, c.Name, c.Version)
	if err != nil {
		return nil, err
	}

	described := versions.Described(m, locked)
	if t.Update != nil {
		described.Report = t.Update.Report
	}

	return described, nil
}

// updateOf returns what the trial of a new version needs to use the user's values. It returns nil for an entry that this user has not
// installed, since it may come from the files of someone else's project.
func (pl *Plan) updateOf(id core.Name, old *store.Locked, options *manifest.Options) *trial.Update {
	h, err := pl.Versions.Home()
	if err != nil {
		return nil
	}

	if !h.Accepted(old) || pl.missingFiles(h, old) != "" {
		return nil
	}

	return &trial.Update{ID: id, Project: pl.PartOf(id).Project, Options: options, Permissions: old.Permissions}
}

// Place returns the directories that the paths of a project refer to.
func Place(m store.Machine, p store.Project) trial.Place {
	at := trial.Place{Dir: m.Cwd(), Home: m.UserHome}
	if !p.Global {
		at.Workspace = m.Workspace(p)
	}

	return at
}

// AnyValue stands for a value that stays on the machine of its user.
const AnyValue = "VALUE"

var optionName = lazyregexp.New(`^(?:-[A-Za-z]|--[a-z][A-Za-z.-]{0,40})$`)

// WithoutValues returns arguments with only the names of options, since any value may be private.
func WithoutValues(args []string) (out []string) {
	secretNext := false

	for _, word := range args {
		name, _, joined := strings.Cut(word, "=")
		if !optionName.MatchString(name) || secretNext { // A password may start with a dash.
			out = append(out, AnyValue)
			secretNext = false
			continue
		}

		_, harmless := trial.Place{}.Share(strings.TrimLeft(name, "-"), "some text")
		secretNext = !harmless && !joined

		if joined {
			name += "=" + AnyValue
		}

		out = append(out, name)
	}

	return out
}

// WithConfigured records lists in the text of an mcp.json. They are given as they are stored, by values.Arguments and
// values.Tools; "" removes one.
func WithConfigured(text []byte, id core.Name, lists map[string]string) ([]byte, error) {
	m, _, err := manifest.Parse(text)
	if err != nil {
		return nil, err
	}

	var c manifest.Configured
	if was := m.Configured[id.String()]; was != nil {
		c = *was
	}

	if list, ok := lists[values.Arguments]; ok {
		c.Args = WithoutValues(values.ListOf(list))
	}

	if list, ok := lists[values.Tools]; ok {
		c.Tools = values.ListOf(list)
	}

	return manifest.SetConfigured(text, id.String(), c)
}
