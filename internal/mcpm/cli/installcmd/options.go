package installcmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/hostcmd"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
)

// optionsFor returns the options that a server gets, and plans to write them to mcp.json: those in the command line, else
// those in mcp.json, else those in the lockfile. changed reports whether they differ from the locked ones. of is the
// server behind the name.
func (pl *plan) optionsFor(id, of core.Name) (o *manifest.Options, changed bool, err error) {
	old := pl.lock.Servers[id]
	locked, other := trial.Locked(old), old != nil && launcher.Source(old.Of(id)) != launcher.Source(of)

	written, err := pl.writtenOptions(id)
	if err != nil {
		return nil, false, err
	}

	switch r := pl.requests[id]; {
	case r != nil && !r.Options.Empty():
		o = r.Options
	case written != nil && (!other || !slices.Contains(pl.edited(), id)): // not those of a replaced server
		o = written
	case !locked.Empty() && !other:
		o, pl.moved = locked, append(pl.moved, id)
	}

	if !o.Equal(written) {
		for _, pt := range pl.parts {
			if want, _, _ := pt.wanted(); want[id].Name != "" && (slices.Contains(pl.on, pt) || pt.Manifest.Options[id.String()] != nil) { // errors are reported by solve
				pt.options[id] = o
			}
		}
	}

	if changed = old != nil && !o.Equal(locked); changed {
		pl.replaced[id] = locked
	}

	if o.Empty() {
		return nil, changed, nil
	}

	return o, changed, nil
}

// writtenOptions returns the options of a server in the mcp.json files, or nil. A workspace has one server for each name, so
// its members must agree.
func (pl *plan) writtenOptions(id core.Name) (o *manifest.Options, err error) {
	var first *part

	for _, pt := range pl.parts {
		own := pt.Manifest.Options[id.String()]
		if want, _, _ := pt.wanted(); own == nil || want[id].Name == "" {
			continue
		}

		if first != nil && !own.Equal(o) {
			return nil, core.Errorf(core.Conflict, "%s and %s have different options for %s", first.File(), pt.File(), id).
				WithHint("make them the same, or give the server another name in one of the files")
		}

		first, o = pt, own
	}

	return o, nil
}

// place returns the directories that the paths of a project refer to.
func place(a *app.App, p store.Project) trial.Place {
	at := trial.Place{Dir: a.Dir, Home: a.Env.UserHome}
	if !p.Global {
		at.Workspace = p.Dir
	}

	return at
}

// tellOptions says before the question which options change, and which ones mcp.json has for no server.
func (pl *plan) tellOptions(a *app.App) {
	for _, id := range slices.Sorted(maps.Keys(pl.replaced)) {
		a.IO.Warnf("this replaces the options of %s. Before: %s. After: %s", id, spellOptions(pl.replaced[id]), spellOptions(pl.next.Servers[id].Options))
	}

	for _, st := range pl.steps {
		if o := pl.next.Servers[st.ID()].Options; st.previous == nil && pl.requests[st.ID()] == nil && pl.replaced[st.ID()] == nil && !o.Empty() {
			a.IO.Notef("%s\n", a.IO.Wrap("Options of "+st.ID().String()+": "+spellOptions(o), 2))
		}
	}

	for _, id := range pl.moved {
		a.IO.Notef("%s\n", a.IO.Wrap(fmt.Sprintf(`The options of %s were only in the lockfile, and are added to mcp.json: %s. To have none, set them to {} there.`,
			id, spellOptions(pl.next.Servers[id].Options)), 2))
	}

	for _, id := range pl.next.Names() {
		pl.tellIdle(a, id)
	}

	for _, pt := range pl.on {
		was, local, _ := pt.Specs() // errors are reported by solve

		for _, key := range slices.Sorted(maps.Keys(pt.Manifest.Options)) {
			if id, _ := core.ParseLocalName(key); id.String() != key || was[id].Name == "" && pl.next.Servers[id] == nil || local[id].Name != "" {
				a.IO.Warnf("%s: the options of %s are not used: it is not the name of a locked dependency", pt.File(), progress.Clean(key))
			}
		}
	}
}

// tellIdle names the options of a server that have no effect: its kind has no use for them, or a stored value replaces them.
func (pl *plan) tellIdle(a *app.App, id core.Name) {
	e := pl.next.Servers[id]

	h, err := a.Store()
	if err != nil || e.Options.Empty() || pl.requests[id] != nil && !pl.requests[id].Options.Empty() { // a text has its own report
		return
	}

	m, _ := h.Manifest(e.Manifest) // a new version is not stored yet
	if i := slices.IndexFunc(pl.steps, func(st step) bool { return st.ID() == id }); i >= 0 {
		m = pl.steps[i].new.Manifest
	}

	if m == nil {
		return
	}

	p := pl.of(id).Project

	spec, inputs, err := a.Launcher().Inputs(p, m, "")
	if err != nil { // the start reports it
		return
	}

	if idle := idleOptions(e.Options, trial.Described(e.Of(id)), spec.URL != "" || spec.Remote != nil, inputs); len(idle) > 0 {
		a.IO.Warnf("%s: not used from its options in mcp.json: %s", id, progress.Clean(core.List(idle)))
	}

	own, _ := h.OwnValues(p, id) // as above
	at := store.Places{Workspace: p.Dir, Home: a.Env.UserHome}
	shared := at.WithOptions(nil, e.Options)

	for _, name := range slices.Sorted(maps.Keys(shared)) {
		if pl.replaced[id] != nil && own[name].Set() && own[name].Text != shared[name].Text {
			a.IO.Warnf("your own value of %s takes precedence over that in mcp.json. To delete it: mcpm config%s %s --unset %[1]s", progress.Clean(name), p.Flag(), id)
		}
	}
}

// idleOptions returns the options that a server cannot be given. described says that its manifest is made from them.
func idleOptions(o *manifest.Options, described, remote bool, inputs []values.Input) (idle []string) {
	for name, unused := range map[string]bool{
		"args": len(o.Args) > 0 && remote, "runner": len(o.Runner) > 0 && (remote || !described), "registry": o.Registry != "" && (remote || !described),
		"transport": o.Transport != "" && !(remote && described), "query": o.Query != "" && !(remote && described), "permissions": o.Permissions != nil && !described,
	} {
		if unused {
			idle = append(idle, name)
		}
	}

	for name, text := range o.Settings() {
		inTemplate := described && manifest.Personal(text) && (remote && o.Headers[name] != "" || !remote && o.Env[name] != "")
		if !inTemplate && !slices.ContainsFunc(inputs, func(in values.Input) bool { return in.Name == name }) {
			idle = append(idle, name)
		}
	}

	slices.Sort(idle)

	return idle
}

// spellOptions returns options in one line.
func spellOptions(o *manifest.Options) string {
	if o.Empty() {
		return "none"
	}

	var parts []string

	all := o.Settings()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		parts = append(parts, name+"="+all[name])
	}

	for _, part := range [][2]string{
		{"arguments ", strings.Join(hostcmd.MaskArguments(o.Args), " ")}, {"", strings.Join(o.Runner, " ")}, {"registry ", o.Registry}, {"transport ", o.Transport}, {"query ", o.Query},
	} {
		if part[1] != "" {
			parts = append(parts, part[0]+part[1])
		}
	}

	return progress.Clean(strings.Join(parts, ", "))
}
