package store

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/paths"
)

// identities is the content of project-ids.json: the paths.Identity of each directory that had a project. Directories stay in it
// after a move, because running applications still have entries with the old path.
type identities map[string]string

func (h Home) identitiesPath() string { return h.Path("project-ids.json") }

func (h Home) identities() identities {
	all := identities{}
	if err := ReadJSON(h.identitiesPath(), &all); err != nil {
		return identities{} // Without the file, no move is recognized.
	}

	return all
}

// Identify records how to recognize the directory of a project after a move. The record stays on this machine, so the files of a
// repository cannot claim to be another project.
func (h Home) Identify(dir string) error {
	id := paths.Identity(dir)
	if id == "" || h.identities()[dir] == id {
		return nil
	}

	unlock, err := h.Lock("project-ids")
	if err != nil {
		return err
	}
	defer unlock()

	all := identities{}
	maps.Copy(all, h.identities())
	all[dir] = id

	return WriteJSON(h.identitiesPath(), all, 0o600)
}

// Missing reports whether nothing exists at a path.
func Missing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// FormerDirs returns the paths that a directory had as a project, and at which nothing exists now.
func (h Home) FormerDirs(dir string) []string {
	id := paths.Identity(dir)
	if id == "" {
		return nil
	}

	var former []string

	for other, otherID := range h.identities() {
		if otherID == id && Missing(other) {
			former = append(former, other)
		}
	}

	slices.Sort(former)

	return former
}

// Limits of the search for a moved project, which runs while an application waits for a server.
const (
	maxSearched    = 20_000
	maxSearchDepth = 5
)

// FindMoved returns the path that a missing directory of a project has now, or "". It looks at the working directory, at the known
// projects, around the old path, and below the user's home directory.
func (h Home) FindMoved(gone, cwd, userHome string) string {
	all := h.identities()

	for root := gone; Missing(root) && filepath.Dir(root) != root; root = filepath.Dir(root) { // gone may be a member of a workspace.
		if all[root] == "" {
			continue
		}

		s := search{id: all[root]}

		found := s.among(slices.Concat(upFrom(cwd), slices.Sorted(maps.Keys(all))))
		if found == "" {
			found = s.around(root, userHome)
		}

		if found != "" {
			return found + gone[len(root):]
		}
	}

	return ""
}

// upFrom returns a directory and its parents, without the root of the file system.
func upFrom(dir string) (dirs []string) {
	for ; filepath.IsAbs(dir) && filepath.Dir(dir) != dir; dir = filepath.Dir(dir) {
		dirs = append(dirs, dir)
	}

	return dirs
}

// search looks for the directory with an identity.
type search struct {
	id   string
	read map[string]bool
}

func (s *search) among(dirs []string) string {
	for _, dir := range dirs {
		if paths.Identity(dir) == s.id {
			return dir
		}
	}

	return ""
}

// around searches below the two nearest parents of a missing directory, and below the home directory, one level at a time.
func (s *search) around(gone, userHome string) string {
	parents := slices.DeleteFunc(upFrom(gone), Missing)
	parents = slices.DeleteFunc(parents, func(dir string) bool { return paths.Within(dir, userHome) })
	level := append(parents[:min(len(parents), 2)], userHome)
	s.read = map[string]bool{}

	for range maxSearchDepth {
		var next []string

		for _, dir := range level {
			children := s.children(dir)

			found := s.among(children)
			if found != "" {
				return found
			}

			next = append(next, children...)
		}

		level = next
	}

	return ""
}

func (s *search) children(dir string) (dirs []string) {
	if s.read[dir] || len(s.read) >= maxSearched {
		return nil
	}

	s.read[dir] = true

	entries, _ := os.ReadDir(dir) // An unreadable directory is skipped.
	for _, e := range entries {
		skipped := strings.HasPrefix(e.Name(), ".") || slices.Contains([]string{"node_modules", "Library", "AppData"}, e.Name())
		if e.IsDir() && !skipped {
			dirs = append(dirs, filepath.Join(dir, e.Name()))
		}
	}

	return dirs
}

// Move is the change of a directory's path.
type Move struct{ From, To string }

// Path returns where a path is after the move.
func (m Move) Path(path string) string {
	if rest, ok := paths.Below(m.From, path); ok {
		return filepath.Join(m.To, rest)
	}

	return path
}

// filesWithPaths are the files of the home that name the directories of projects. The lock of each has its name.
var filesWithPaths = []string{"config", "grants", "links", "disabled", "hosts", "projects"}

// MovePaths replaces a directory in the values, permissions, and records of the home. The list of projects changes last, so that an
// interrupted move is repeated.
func (h Home) MovePaths(m Move) error {
	// A path may be a whole text, follow "write=" or "sqlite:///", or be an item of a list.
	mention := regexp.MustCompile(`(?m)(^|[=:;,"]|://+)` + regexp.QuoteMeta(m.From) + `($|[/\\"])`)
	replacement := "${1}" + strings.ReplaceAll(m.To, "$", "$$") + "${2}"
	replace := func(text string) string { return mention.ReplaceAllString(text, replacement) }

	for _, name := range filesWithPaths {
		if err := h.replaceInFile(name, replace); err != nil {
			return err
		}
	}

	return nil
}

func (h Home) replaceInFile(name string, replace func(string) string) error {
	unlock, err := h.Lock(name)
	if err != nil {
		return err
	}
	defer unlock()

	var content any
	if err := ReadJSON(h.Path(name+".json"), &content); err != nil {
		return err
	}

	if content == nil {
		return nil
	}

	return WriteJSON(h.Path(name+".json"), replaceTexts(content, replace), 0o600)
}

// replaceTexts changes the strings and keys in decoded JSON. A changed key replaces a member that already has the new name.
func replaceTexts(value any, replace func(string) string) any {
	switch value := value.(type) {
	case string:
		return replace(value)
	case []any:
		for i, item := range value {
			value[i] = replaceTexts(item, replace)
		}
	case map[string]any:
		changed := map[string]any{}

		for key, member := range value {
			next := replace(key)
			if _, taken := changed[next]; !taken || next != key {
				changed[next] = replaceTexts(member, replace)
			}
		}

		return changed
	}

	return value
}
