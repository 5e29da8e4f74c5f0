// Package paths compares and lists paths of this machine. Windows separates names with a backslash, and Windows and macOS
// usually ignore letter case, so comparing paths as text gives wrong answers there.
package paths

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// IgnoresCase reports whether the usual file systems of this system ignore letter case.
const IgnoresCase = runtime.GOOS == "windows" || runtime.GOOS == "darwin"

// Within reports whether a path is dir or is inside it. Both must be clean. Links are not resolved.
func Within(dir, path string) bool {
	_, ok := Below(dir, path)
	return ok
}

// Below returns the part of a path after dir, which is "" for dir itself, and whether the path is within dir.
func Below(dir, path string) (rest string, ok bool) {
	return below(filepath.FromSlash(dir), filepath.FromSlash(path), string(filepath.Separator), IgnoresCase)
}

func below(dir, path, separator string, ignoreCase bool) (string, bool) {
	if dir == "" || path == "" {
		return "", false
	}

	for name := range strings.SplitSeq(strings.TrimSuffix(dir, separator), separator) {
		var first string

		first, path, _ = strings.Cut(path, separator)
		if first != name && (!ignoreCase || !strings.EqualFold(first, name)) {
			return "", false
		}
	}

	return path, true
}

// Same reports whether two clean paths name the same file, without resolving links.
func Same(a, b string) bool {
	rest, ok := Below(a, b)
	return ok && rest == ""
}

// Short replaces the home directory at the start of a path with ~, for messages.
func Short(home, path string) string {
	if rest, ok := Below(home, path); ok && rest != "" {
		return filepath.Join("~", rest)
	}

	return path
}

// FromHome replaces ~ at the start of a path with the home directory. The shells of Windows leave that to programs.
func FromHome(home, path string) string {
	if home != "" && len(path) > 1 && path[0] == '~' && os.IsPathSeparator(path[1]) {
		return filepath.Join(home, path[2:])
	}

	return path
}

// Glob returns the paths in dir that match a pattern with slashes. Unlike filepath.Glob, it does not take brackets in dir for
// a part of the pattern. Directories that cannot be read and invalid patterns match nothing.
func Glob(dir, pattern string) []string {
	found, _ := fs.Glob(os.DirFS(dir), pattern)
	for i, name := range found {
		found[i] = filepath.Join(dir, filepath.FromSlash(name))
	}

	return found
}
