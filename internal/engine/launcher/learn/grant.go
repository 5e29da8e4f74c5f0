package learn

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
)

// Grant returns the path to propose to the user for a file that a server cannot use, or "" if there is none. That is the
// whole project for its files, which saves a question for each. Links are resolved, so that the user sees what they allow.
func (at Place) Grant(path string, write bool) string {
	real, err := filepath.EvalSymlinks(path)
	if err != nil && write { // A new file needs its directory.
		real, err = filepath.EvalSymlinks(filepath.Dir(path))
	}

	if err != nil || !nameable(real) || at.private(path) || at.private(real) || within(real, at.Store) || mask.OverSystem(real) != nil {
		return ""
	}

	if within(real, at.Workspace) && !at.wide(at.Workspace) {
		return at.Workspace
	}

	info, err := os.Stat(real)
	if err != nil || (!info.IsDir() && !info.Mode().IsRegular()) || at.wide(real) || slices.Contains(scratch, real) || at.Foreign(real) {
		return ""
	}

	return real
}

// Written returns the paths that the server tried to write or create.
func (r *Recorder) Written() (paths []string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, a := range r.seen {
		if a.Kind == trace.Write && nameable(a.Path) {
			paths = append(paths, a.Path)
		}
	}

	return paths
}
