package learn

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// Grant returns the path to propose to the user for a file that a server cannot use, or "" if there is none. That is the
// whole project for its files, which saves a question for each. Links are resolved, so that the user sees what they allow.
func (at Place) Grant(path string, write bool) string {
	real, err := filepath.EvalSymlinks(path)
	if err != nil && write { // A new file needs its directory.
		real, err = filepath.EvalSymlinks(filepath.Dir(path))
	}

	if err != nil {
		return ""
	}

	private := at.private(path) || at.private(real)
	protected := within(real, at.Store) || mask.OverSystem(real) != nil

	if private || protected || !fitsInManifest(real) {
		return ""
	}

	if write && (at.RunLater(path) || at.RunLater(real)) {
		return ""
	}

	if within(real, at.Workspace) && !at.isTooWide(at.Workspace) {
		return at.Workspace
	}

	info, err := os.Stat(real)
	if err != nil {
		return ""
	}

	special := !info.IsDir() && !info.Mode().IsRegular()
	tooWide := at.isTooWide(real) || slices.Contains(scratch, real)

	if special || tooWide || at.Foreign(real) {
		return ""
	}

	return real
}

// Written returns the paths that the server tried to write or create.
func (r *Recorder) Written() (paths []string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, a := range r.seen {
		if a.Kind == trace.Write && fitsInManifest(a.Path) {
			paths = append(paths, a.Path)
		}
	}

	return paths
}

// Sought returns the entries of a directory that the server looked for or read, and did not write.
func (r *Recorder) Sought(dir string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()

	sought := map[string]bool{}
	written := map[string]bool{}

	for _, a := range r.seen {
		rest, below := paths.Below(dir, a.Path)
		if name, _, _ := strings.Cut(rest, "/"); below && name != "" && fitsInManifest(name) {
			sought[name] = true
			written[name] = written[name] || a.Kind == trace.Write
		}
	}

	maps.DeleteFunc(sought, func(name string, _ bool) bool { return written[name] })

	return slices.Sorted(maps.Keys(sought))
}

var incidental = lazyregexp.New(`(?i)^(\.env.*|.*\.env|node_modules|package\.json|[jt]sconfig.*|pyproject\.toml|pyvenv\.cfg|setup\.cfg|__pycache__|` +
	`\.?(config|settings)(\..*)?|\.npmrc|\.pnp\..*|bunfig\.toml|openssl\.cnf|logs?|<.*>|.*\.(log|py[cwi]?|pth|so|node|zip|egg|pem|crt))$`)

// Incidental reports whether runtimes and libraries look for a file in any working directory.
func Incidental(name string) bool { return incidental.MatchString(name) }
