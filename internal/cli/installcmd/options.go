package installcmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/cli/hostcmd"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/launcher"
	"github.com/mcphub/mcphub/internal/manifest"
	"github.com/mcphub/mcphub/internal/report"
	"github.com/mcphub/mcphub/internal/trial"
)

// optionsFor returns the options that a server gets, and plans to write them to mcp.json: those in the command line, else
// those in mcp.json, else those in the lockfile. changed reports whether they differ from the locked ones. of is the
// server behind the name.
func (pl *plan) optionsFor(id, of hub.Name) (o *manifest.Options, changed bool, err error) {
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
func (pl *plan) writtenOptions(id hub.Name) (o *manifest.Options, err error) {
	var first *part

	for _, pt := range pl.parts {
		own := pt.Manifest.Options[id.String()]
		if want, _, _ := pt.wanted(); own == nil || want[id].Name == "" {
			continue
		}

		if first != nil && !own.Equal(o) {
			return nil, hub.Errorf(hub.Conflict, "%s and %s have different options for %s", first.File(), pt.File(), id).
				WithHint("make them the same, or give the server another name in one of the files")
		}

		first, o = pt, own
	}

	return o, nil
}

// place returns the directories that the paths of a project refer to.
func place(a *app.App, p install.Project) trial.Place {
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

	for _, pt := range pl.on {
		was, local, _ := pt.Specs() // errors are reported by solve

		for _, key := range slices.Sorted(maps.Keys(pt.Manifest.Options)) {
			if id := hub.Name(strings.TrimPrefix(key, "@")); id.String() != key || was[id].Name == "" && pl.next.Servers[id] == nil || local[id].Name != "" {
				a.IO.Warnf("%s: the options of %s are not used: it is not the name of a locked dependency", pt.File(), report.Clean(key))
			}
		}
	}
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

	return report.Clean(strings.Join(parts, ", "))
}
