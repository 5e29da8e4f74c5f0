package installer

import (
	"cmp"
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
)

// AddOptions say how Add writes servers to mcp.json.
type AddOptions struct {
	Dev   bool     // Dev selects devDependencies.
	Exact bool     // Exact writes the chosen version instead of a range.
	Args  []string // Args has the text that the user typed for each server, for errors.
}

// Add plans to add servers to the selected mcp.json files, and to install everything in these files.
func (pl *Plan) Add(ctx context.Context, refs []nameref.Ref, o AddOptions) error {
	fresh := map[core.Name]bool{}
	ask := map[*Part]map[core.Name]string{}

	for _, pt := range pl.Selected {
		want, _, err := pt.Wanted()
		if err != nil {
			return err
		}

		ask[pt] = map[core.Name]string{}

		for i, r := range refs {
			server := cmp.Or(r.Of, r.Name)
			if r.Of == "" && r.Name.IsAlias() {
				server = want[r.Name].Name
				if server == "" {
					return nameref.NoScope(o.Args[i])
				}
			}

			if r.Local == "" && !r.Given {
				if err := pl.Versions.PreferTested(server); err != nil {
					return err
				}
			}

			if r.Local == "" {
				fresh[r.Name] = true
				ask[pt][r.Name] = r.Rng.String()
			}

			pt.Edits = append(pt.Edits, newEdit(r.Name, server, cmp.Or(r.Local, r.Rng.String()), o.Dev))
		}
	}

	if err := pl.Solve(ctx, fresh, ask); err != nil {
		return err
	}

	for i, r := range refs {
		c, _ := pl.Solution.Find(r.Name)

		rng := r.Rng.Save(c.Version)
		if unversioned := r.Of.Unlisted() && c.Version == "latest"; unversioned || o.Exact {
			rng = c.Version
		}

		for _, pt := range pl.Selected {
			pt.Edits[i].Range = cmp.Or(r.Local, rng)

			if r.Local == "" && rng != r.Rng.String() {
				pl.warnUnpinned(pt, r.Name, rng)
			}
		}
	}

	return nil
}

// warnUnpinned says if a range replaces an exact version in mcp.json, although the user named no version.
func (pl *Plan) warnUnpinned(pt *Part, name core.Name, rng string) {
	specs, _, _ := pt.Specs() // Solve has reported errors.
	pinned := specs[name].Range

	if _, err := core.ParseVersion(pinned); err == nil && pinned != rng {
		pl.installer.Report.Warnf("%s was pinned to %s, and this changes it to %s. To keep the pin: mcpm install%s --exact %s@%[2]s",
			name, pinned, rng, pt.Project.Flag(), name)
	}
}

// Update plans to move some servers, or all selected ones, to the highest versions in their ranges. With latest, it also
// changes the ranges.
func (pl *Plan) Update(ctx context.Context, refs []nameref.Ref, latest bool) error {
	mine, err := pl.selectedServers()
	if err != nil {
		return err
	}

	fresh := map[core.Name]bool{}

	for _, r := range refs {
		if r.Given {
			return core.Errorf(core.Invalid, "update does not take a version; %s has one", r.Name).
				WithHint("mcpm install %s", shell.Quote(r.Name.String()+"@"+r.Rng.String()))
		}

		if !mine[r.Name] {
			return notInstalled(pl, "update", r.Name)
		}

		fresh[r.Name] = true
	}

	if len(refs) == 0 {
		fresh = mine
	}

	var ask map[*Part]map[core.Name]string
	if latest {
		if ask, err = pl.askLatest(ctx, refs); err != nil {
			return err
		}

		if len(refs) == 0 {
			if err := pl.dropConflicting(ctx, fresh, ask); err != nil {
				return err
			}
		}
	}

	if err := pl.Solve(ctx, fresh, ask); err != nil {
		return err
	}

	if err := pl.widenRanges(ask); err != nil {
		return err
	}

	pl.findOutOfRange(ctx, refs)

	return nil
}

// Uninstall plans to remove a server from all selected mcp.json files. It fails if none has it.
func (pl *Plan) Uninstall(h store.Home, name core.Name) error {
	found := false

	for _, pt := range pl.Selected {
		want, _, err := pt.Wanted()
		if err != nil {
			return err
		}

		_, local, err := pt.Specs()
		if err != nil {
			return err
		}

		spec, ok := want[name]
		if member, is := local[name]; is {
			spec = member
			ok = true
		}

		if ok {
			pt.Edits = append(pt.Edits, newEdit(name, spec.Name, "", false))
			found = true

			continue
		}

		if links, err := h.Links(pt.Project); err == nil && links[name] != "" {
			return core.Errorf(core.Conflict, "%s is linked to %s, not installed", name, links[name]).WithHint("mcpm link --remove%s %s", pl.Owner.Flag(), name)
		}
	}

	if found {
		return nil
	}

	return notInstalled(pl, "uninstall", name)
}

// Unlink removes the links to workspace members that were removed.
func (pl *Plan) Unlink(h store.Home, dryRun bool) error {
	for _, pt := range pl.Selected {
		_, local, err := pt.Specs()
		if err != nil {
			return err
		}

		if dryRun {
			return nil
		}

		for _, e := range pt.Edits {
			if _, ok := local[e.ID()]; !ok {
				continue
			}

			if _, err := h.Link(pt.Project, e.ID(), ""); err != nil {
				return err
			}
		}
	}

	return nil
}

func notInstalled(pl *Plan, verb string, name core.Name) error {
	if others := pl.unselectedDependents(name); len(others) > 0 {
		return core.Errorf(core.Conflict, "%s does not require %s, but %s does", pl.Selected[0], name, others[0]).
			WithHint("mcpm %s%s %s", verb, others[0].Where(), name)
	}

	if pl.Lock.Servers[name] != nil {
		var by []string

		for n, e := range pl.Lock.Servers {
			deps, _ := core.ParseSpecs(e.Dependencies) // Invalid specs cannot be locked.
			if _, ok := deps[name]; ok {
				by = append(by, n.String())
			}
		}

		return core.Errorf(core.Conflict, "%s is not in mcp.json. It is installed because %s requires it", name, core.List(by))
	}

	if name.IsAlias() && pl.Lock.Closest(name) == "" {
		return nameref.NoScope(string(name))
	}

	e := core.Errorf(core.NotFound, "%s is not installed", name)
	if near := pl.Lock.Closest(name); near != "" {
		return e.WithHint("did you mean %s?", near)
	}

	if pl.Owner.Global {
		return e.WithHint("to see installed servers, run mcpm list -g")
	}

	return e.WithHint("to see installed servers, run mcpm list, or mcpm list -g for all projects")
}
