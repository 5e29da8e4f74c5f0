package trial

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
)

// Place has the directories to which the paths in a command refer.
type Place struct {
	Dir       string // Dir is the working directory.
	Workspace string // Workspace is the project. It is "" for all projects.
	Home      string
	Getenv    func(string) string // Getenv reads the variables that the command refers to. It may be nil.
}

var (
	pathRE   = lazyregexp.New(`^(?:[/~]|\.\.?(?:$|[/\\])|[A-Za-z]:[/\\]|path/)`)
	hereRE   = lazyregexp.New(`^(?:\$\{(?:workspace|workspaceFolder|workspaceRoot|PWD)\}|\$\(pwd\)|\$PWD\b)`)
	homeRE   = lazyregexp.New(`^(?:\$\{(?:userHome|HOME|env:HOME)\}|\$HOME|~)([/\\]|$)`)
	localURL = lazyregexp.New(`^(?:sqlite3?|duckdb|file):/{2,4}`)
)

// Absolute is the path that a shell or an editor would make of a word.
func (at Place) Absolute(word string) string { return at.absolute(word) }

func (at Place) places() store.Places {
	return store.Places{Workspace: cmp.Or(at.Workspace, at.Dir), Home: at.Home}
}

// absolute returns the path that a shell or an editor would make of a word.
func (at Place) absolute(word string) string {
	if front := homeRE.FindString(word); front != "" {
		return filepath.Join(at.Home, word[len(front):])
	}

	if front := hereRE.FindString(word); strings.HasPrefix(front, "${workspace") {
		return filepath.Join(at.places().Workspace, word[len(front):])
	}

	word = hereRE.ReplaceAllString(word, ".")
	if filepath.IsAbs(word) {
		return filepath.Clean(word)
	}

	return filepath.Join(at.Dir, word)
}

// PathIn returns the absolute path in a word, and the start of a URL before it. The path or its directory must
// exist, unless it is in the project, the home directory, or the temporary directory.
func (at Place) PathIn(word string) (scheme, path string, ok bool) {
	scheme = strings.TrimSuffix(localURL.FindString(word), "/")
	if scheme != "" {
		word = word[len(scheme):]
		if strings.HasPrefix(word, "/$") {
			scheme = scheme + "/"
			word = word[1:]
		}
	}

	// On Windows, /mcp is the path of a URL or an option, and a path in a URL has a slash before its drive.
	if rest, rooted := strings.CutPrefix(word, "/"); rooted && !filepath.IsAbs(word) {
		if !filepath.IsAbs(rest) {
			return "", "", false
		}

		scheme = scheme + "/"
		word = rest
	}

	marked := pathRE.MatchString(word) || hereRE.MatchString(word) || homeRE.MatchString(word) || needsDirectory(word)
	if !marked && !strings.ContainsAny(word, `./\`) {
		return "", "", false
	}

	path = at.absolute(word)
	if _, err := os.Stat(path); err == nil {
		return scheme, path, true
	}

	parent := filepath.Dir(path)

	_, err := os.Stat(parent)
	if err == nil {
		return scheme, path, marked && parent != filepath.Dir(parent) && !snippet.Placeholder(filepath.Base(path))
	}

	for _, dir := range []string{at.Workspace, at.Home, os.TempDir()} {
		if rel, err := filepath.Rel(dir, path); dir != "" && err == nil && filepath.IsLocal(rel) {
			return scheme, path, marked && !snippet.Placeholder("/"+filepath.ToSlash(rel))
		}
	}

	return scheme, path, false
}

// needsDirectory reports whether a file is a database, which needs journals next to it, or is usually created by the server.
func needsDirectory(path string) bool {
	return slices.Contains([]string{".db", ".sqlite", ".sqlite3", ".duckdb", ".jsonl", ".log"}, strings.ToLower(filepath.Ext(path)))
}

// pathToAllow returns the file or directory to which a server needs access in order to use path. It returns "" for system paths,
// and for a new file directly in the home directory, which ends up in the server's private home. A new path without an extension
// is taken for a directory, which is created at the start.
func (at Place) pathToAllow(path string) string {
	parent := filepath.Dir(path)
	_, err := os.Stat(path)

	switch {
	case parent == path || sandboxpolicy.System(path) || strings.HasPrefix(path, "/dev/"):
		return ""
	case err != nil && !sandboxpolicy.LikeFile(path) && (parent == at.Home || !strings.HasPrefix(at.portable(path), "${workspace}")):
		return path
	case err != nil && parent == at.Home:
		return ""
	case err != nil || (needsDirectory(path) && parent != at.Home):
		return parent
	}

	return path
}

// portable returns a path in the syntax of mcp.json.
func (at Place) portable(path string) string {
	for _, v := range []struct{ name, dir string }{{"${workspace}", at.Workspace}, {"${HOME}", at.Home}} {
		if rel, err := filepath.Rel(v.dir, path); v.dir != "" && err == nil && filepath.IsLocal(rel) {
			return strings.TrimSuffix(v.name+"/"+filepath.ToSlash(rel), "/.")
		}
	}

	return path
}
