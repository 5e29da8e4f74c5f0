package hostconfig

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig/hostrecord"
)

// Repoint corrects the paths in the entries that mcpm added to the user's files: that of a project which was moved, and that of mcpm
// if it is gone or will not outlast an upgrade. It adds and removes no entries. settled reports that all entries now run r.Command.
func (r *Registrar) Repoint() (changes []Change, settled bool, err error) {
	settled = true

	changes, err = r.edit(func(_ *hostrecord.Record, h hosts.Host, path string, f *hostrecord.File) ([]Change, error) {
		if f.Own != "" || len(f.Entries) == 0 {
			return nil, nil
		}

		text, err := r.read(h, path)
		if err != nil {
			return nil, err
		}

		have, err := h.Entries(text)
		if err != nil {
			return nil, store.InFile(path, err)
		}

		var all []Change

		for _, key := range slices.Sorted(maps.Keys(f.Entries)) {
			e := f.Entries[key]
			if e.Left || !hostrecord.Runs(h, have[key], e.Server) {
				continue
			}

			line := hosts.Runs(h, have[key])
			if !r.outdated(line, e.Project) {
				settled = settled && line[0] == r.Command
				continue
			}

			done, err := r.registerIn(h, path, f, r.projectAt(e.Project), []core.Name{e.Server})
			if err != nil {
				return all, err
			}

			all = append(all, done...)
		}

		return all, nil
	})

	failed := slices.ContainsFunc(changes, func(c Change) bool { return c.Err != nil })

	return changes, settled && !failed, err
}

// outdated reports whether the command line of an entry for a project has a path that needs correcting.
func (r *Registrar) outdated(line []string, project string) bool {
	if len(line) > 4 && line[3] == "-C" && line[4] != project && store.Missing(line[4]) {
		return true
	}

	program := line[0]
	if program == r.Command || !filepath.IsAbs(program) || programs.Name(program) != "mcpm" {
		return false
	}

	return store.Missing(program) || isTransient(program) || isTargetOf(r.Command, program)
}

// isTargetOf reports whether a link leads to a path, which the next upgrade may remove.
func isTargetOf(link, path string) bool {
	target, err := filepath.EvalSymlinks(link)
	return err == nil && target == path
}

// projectAt returns the project for a key of hosts.json.
func (r *Registrar) projectAt(key string) store.Project {
	if key == "" {
		return r.Home.Global()
	}

	return store.ProjectAt(key)
}
