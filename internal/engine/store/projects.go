package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

func (h Home) projectsPath() string { return h.Path("projects.json") }

// Remember records that a project has a lockfile, so that GC keeps what it needs.
func (h Home) Remember(p Project) error {
	if p.Global {
		return nil
	}

	if err := h.Identify(p.Owner().Dir); err != nil {
		return err
	}

	unlock, err := h.Lock("projects")
	if err != nil {
		return err
	}
	defer unlock()

	var dirs []string
	if err := ReadJSON(h.projectsPath(), &dirs); err != nil {
		return err
	}

	if slices.Contains(dirs, p.Owner().Dir) {
		return nil
	}

	return WriteJSON(h.projectsPath(), append(dirs, p.Owner().Dir), 0o600)
}

// Projects returns the projects with a lockfile, the global one first.
func (h Home) Projects() ([]Project, error) {
	var dirs []string
	if err := ReadJSON(h.projectsPath(), &dirs); err != nil {
		return nil, err
	}

	all := []Project{h.Global()}
	for i, dir := range dirs {
		if slices.Contains(dirs[:i], dir) { // A project was moved to the path of a deleted one.
			continue
		}

		if filepath.Dir(dir) != h.TriedDir() { // Servers that were only tried are left out, so their files can be collected.
			all = append(all, Project{Dir: dir})
		}
	}

	return slices.DeleteFunc(all, func(p Project) bool { return !isFile(p.Lock()) }), nil
}

// Gone returns the directories of projects that were moved, renamed, or deleted.
func (h Home) Gone() []string {
	return slices.DeleteFunc(h.projectDirs(), func(dir string) bool { return isFile(Project{Dir: dir}.Lock()) || isFile(Project{Dir: dir}.Manifest()) })
}

// GC removes what no known lockfile needs, or everything, and returns the result. With dry it only counts. Other
// processes wait before they create trees.
func (h Home) GC(platform string, all, dry bool) (contentstore.Freed, error) {
	unlock, err := h.Lock("projects")
	if err != nil {
		return contentstore.Freed{}, err
	}
	defer unlock()

	wanted, err := h.neededIDs(platform)
	if err != nil {
		return contentstore.Freed{}, err
	}

	freed, err := h.Trees().GC(func(id string) bool { return !all && wanted[id] }, dry)
	if err != nil {
		return freed, diskError(err)
	}

	for _, dir := range []string{"sha256", "sha512", archivesDir} {
		if err := h.sweep(&freed, dir, func(id string) bool { return !all && wanted[id] }, dry); err != nil {
			return freed, diskError(err)
		}
	}

	return freed, nil
}

// neededIDs returns the names of everything in the store that lockfiles need.
func (h Home) neededIDs(platform string) (map[string]bool, error) {
	out := map[string]bool{}

	projects, err := h.Projects()
	if err != nil {
		return nil, err
	}

	for _, p := range projects {
		lock, err := ReadLockfile(p.Lock())
		if err != nil {
			return nil, core.Errorf(core.KindOf(err), "%s", err.Error()).WithHint("nothing was removed, because the servers of %s are unknown", p.Dir)
		}

		for _, e := range lock.Servers {
			out[strings.TrimPrefix(e.Manifest, "sha256:")] = true
			for _, r := range e.RuntimesHere() {
				out[r.ID()] = true
			}

			for _, a := range e.Artifacts {
				if a.Tree != nil {
					out[a.Tree.ID(platform)] = true
					out[a.Tree.ID(ContainerPlatform)] = true
				}

				if path, err := h.bundlePath(a.Integrity); a.Type == "bundle" && err == nil {
					out[filepath.Base(path)] = true
				}
			}
		}
	}

	return out, nil
}

// sweep removes the manifests, bundles or downloads that keep rejects.
func (h Home) sweep(freed *contentstore.Freed, dir string, keep func(id string) bool, dry bool) error {
	entries, err := os.ReadDir(h.Path("store", dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	for _, e := range entries {
		id, _, _ := strings.Cut(e.Name(), ".")
		if (id == "" && !isAbandoned(e)) || keep(id) { // The names of unfinished files begin with a dot.
			continue
		}

		path := h.Path("store", dir, e.Name())
		freed.Files++
		freed.Bytes += contentstore.SizeOf(path)

		if dry {
			continue
		}

		// For a bundle, the directory sorts before its archive, which removeBundleDir still needs. Other files are just removed.
		if err := h.removeBundleDir(path); err != nil {
			return err
		}
	}

	return err
}

// isAbandoned reports whether a download has not continued for a day.
func isAbandoned(e fs.DirEntry) bool {
	info, err := e.Info()
	return err == nil && strings.HasPrefix(e.Name(), partPrefix) && time.Since(info.ModTime()) > 24*time.Hour
}

// TriedDir returns the directory with the projects of servers that were tried without installing them.
func (h Home) TriedDir() string { return h.Path("tried") }

// Tried returns the project of the servers that were tried in a workspace.
func (h Home) Tried(workspace string) Project {
	return Project{Dir: filepath.Join(h.TriedDir(), ShortHash(workspace))}
}
