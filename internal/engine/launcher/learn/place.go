package learn

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// Place has the directories of the machine on which a server ran.
type Place struct {
	Home      string   // Home is the home directory of the user.
	Workspace string   // Workspace is the value of ${workspace}.
	Store     string   // Store is MCPM_HOME.
	Program   string   // Program is the path of the started program.
	Own       []string // Own holds the paths that the server can always read: its packages and its program.
	Server    string
	Getenv    func(string) string // Getenv returns the variables of the user. The default is os.Getenv.

	// Fixed says that the paths in Workspace mean the same in every project, so that none is written with ${workspace}.
	Fixed bool

	checked map[string]bool // checked holds the results of Foreign, or nil.
}

// scratch are directories that are empty in a sandbox, or that belong to the system.
var scratch = []string{
	"/tmp", "/var/tmp", "/run", "/var/run", "/proc", "/sys", "/dev", "/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32", "/nix/store",
}

// settings are files that programs and libraries look for, but don't need.
var settings = []string{
	"passwd", "group", "shadow", "hosts", "hostname", "nsswitch.conf", "resolv.conf",
	"host.conf", "gai.conf", "localtime", "timezone", "ld.so.preload", "ld.so.cache", "ld.so.conf",
	"os-release", "lsb-release", "debian_version", "mime.types", "services", "protocols",
	"ssl", "pki", "ca-certificates", "crypto-policies", "fonts", "alternatives", "inputrc",
	"locale.alias", "environment", "profile", "bash.bashrc", "machine-id", "mtab", "gitconfig", "npmrc", "pip.conf", "python3", "terminfo", "login.defs", "nodejs",
}

// parentLookupFiles are files that runtimes look for in all parent directories.
var parentLookupFiles = []string{"package.json", "node_modules", "pyvenv.cfg", "pyproject.toml", "tsconfig.json", ".git", ".nvmrc", ".yarnrc", ".pnp.cjs", ".pnp.js"}

// sharedHomeDirs are directories below the home with data of many programs, too wide for a permission.
var sharedHomeDirs = []string{
	"", ".config", ".cache", ".local", ".local/share", ".local/state", ".local/lib", "Library", "Library/Application Support", "Library/Caches",
}

// sharedSystemDirs are like sharedHomeDirs, outside of the home directory.
var sharedSystemDirs = []string{
	"/etc", "/home", "/var", "/var/lib", "/var/log", "/var/cache", "/var/spool", "/opt", "/srv", "/mnt", "/media", "/root", "/Users",
}

func within(path, dir string) bool { return paths.Within(dir, path) }

func withinAny(path string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return within(path, dir) })
}

// classify turns attempts into paths to read or write. It adds paths that must not be suggested to out.
func (at Place) classify(seen []trace.Attempt, out *Learned) map[string]string {
	needs := map[string]string{}

	for _, a := range seen {
		if !fitsInManifest(a.Path) {
			continue
		}

		switch {
		case a.Kind == trace.Execute:
			if at.isStartedProgram(a.Path) {
				addUnique(&out.Programs, inRealDir(a.Path))
			}
		case at.needsNoPermission(a):
		case at.private(a.Path):
			if at.exists(a.Path) {
				addUnique(&out.Secrets, at.manifestPath(a.Path))
			}
		case a.Kind == trace.Write && at.RunLater(a.Path):
			at.recordRunLater(a.Path, out)
		case a.Kind == trace.Write:
			at.recordWrite(a.Path, needs, out)
		default:
			at.recordRead(a, needs, out)
		}
	}

	out.Lost = outermost(out.Lost)
	for _, list := range [][]string{out.Programs, out.Secrets, out.Wide, out.Lost, out.RunLater} {
		slices.Sort(list)
	}

	return needs
}

// inRealDir resolves links in the directory of a path, because /bin is /usr/bin on many machines.
func inRealDir(path string) string {
	dir, err := filepath.EvalSymlinks(filepath.Dir(path))
	if err != nil {
		return path
	}

	return filepath.Join(dir, filepath.Base(path))
}

// outermost removes paths that are inside of others.
func outermost(list []string) []string {
	out := []string{}

	for _, path := range list {
		if !slices.ContainsFunc(list, func(o string) bool { return o != path && within(path, o) }) {
			out = append(out, path)
		}
	}

	return out
}

// fitsInManifest reports whether mcp.json can contain a path.
func fitsInManifest(path string) bool {
	return input.IsVisibleLine(path) && !strings.Contains(path, "${")
}

func addUnique(list *[]string, text string) {
	if !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}

// needsNoPermission reports whether a path is irrelevant, because the server can always use it or it belongs to the system.
func (at Place) needsNoPermission(a trace.Attempt) bool {
	path := a.Path
	switch {
	case within(path, at.Store), withinAny(path, at.Own) && (a.Kind != trace.Write || path == at.Program):
		return true
	case within(path, at.Workspace), within(path, at.Home):
		return false
	case withinAny(path, scratch):
		return !mask.Private(at.Home, path) // Sockets of container engines are in /run.
	}

	rest, etc := strings.CutPrefix(path, "/etc/")
	name, _, _ := strings.Cut(rest, "/")

	return path == "/etc" || (etc && (slices.Contains(settings, name) || a.Kind == trace.Look))
}

func (at Place) private(path string) bool { return mask.Private(at.Home, path) }

func (at Place) exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// isStartedProgram reports whether a path is a program that the server started. Searches in PATH also try many missing files.
func (at Place) isStartedProgram(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}

	executable := info.Mode().IsRegular() && info.Mode()&0o111 != 0

	return executable && !sameTarget(path, at.Program)
}

// sameTarget reports whether two paths are known to lead to the same one through their links.
func sameTarget(a, b string) bool {
	if a == b {
		return true
	}

	realA, err := filepath.EvalSymlinks(a)
	if err != nil {
		return false
	}

	realB, err := filepath.EvalSymlinks(b)
	if err != nil {
		return false
	}

	return realA == realB
}

// isTooWide reports whether a directory contains too much for a permission.
func (at Place) isTooWide(dir string) bool {
	if isRoot := dir == filepath.Dir(dir); isRoot || within(at.Home, dir) {
		return true
	}

	holdsOurs := within(at.Workspace, dir) || within(at.Store, dir)
	if holdsOurs && dir != at.Workspace {
		return true
	}

	for _, c := range sharedHomeDirs {
		if dir == filepath.Join(at.Home, c) {
			return true
		}
	}

	return slices.Contains(sharedSystemDirs, dir)
}

// recordRead records a path that was read. Missing files are not needed.
func (at Place) recordRead(a trace.Attempt, needs map[string]string, out *Learned) {
	info, err := os.Stat(a.Path)
	if err != nil {
		return
	}

	contains := func(p string) bool { return within(p, a.Path) }
	onTheWay := contains(at.Home) || contains(at.Workspace) || slices.ContainsFunc(at.Own, contains)
	passedThrough := info.IsDir() && onTheWay
	switch {
	case filepath.Base(a.Path) == "openssl.cnf":
		return
	case a.Kind == trace.Look && (passedThrough || at.isParentLookup(a.Path)):
		return
	case info.IsDir() && at.isTooWide(a.Path):
		if a.Kind == trace.Read {
			addUnique(&out.Wide, at.manifestPath(a.Path))
		}

		return
	case !info.IsDir() && !info.Mode().IsRegular():
		return
	}

	if at.Foreign(a.Path) {
		addUnique(&out.Secrets, at.manifestPath(a.Path))
	} else if needs[a.Path] == "" {
		needs[a.Path] = "read"
	}
}

// isParentLookup reports whether a runtime only looked at the path in a parent directory of the server's files.
func (at Place) isParentLookup(path string) bool {
	return slices.Contains(parentLookupFiles, filepath.Base(path)) &&
		(slices.ContainsFunc(at.Own, func(own string) bool { return within(own, filepath.Dir(path)) }) || within(at.Workspace, filepath.Dir(path)))
}

// recordWrite records a path that was written. A new file needs its directory.
func (at Place) recordWrite(path string, needs map[string]string, out *Learned) {
	for p := path; ; p = filepath.Dir(p) {
		info, err := os.Stat(p)
		if err != nil {
			if p == filepath.Dir(p) {
				return
			}

			continue
		}

		switch {
		case !info.IsDir() && (p != path || !info.Mode().IsRegular()):
		case info.IsDir() && at.isTooWide(p):
			switch {
			case p == path:
			case within(path, at.Home):
				addUnique(&out.Lost, at.manifestPath(path))
			default:
				addUnique(&out.Wide, at.manifestPath(p))
			}
		case !at.Foreign(p) && !at.RunLater(p):
			needs[p] = "write"
		case at.ownBelow(p, path) != "":
			needs[at.ownBelow(p, path)] = "write"
		case at.Foreign(p):
			addUnique(&out.Secrets, at.manifestPath(p))
		default:
			at.recordRunLater(p, out)
		}

		return
	}
}

// recordRunLater records a write to code of other programs. Caches are left out, since runtimes work without them.
func (at Place) recordRunLater(path string, out *Learned) {
	isCache := strings.Contains(path, "__pycache__") || strings.Contains(path, ".cache")
	if !isCache && !at.isTooWide(path) {
		addUnique(&out.RunLater, at.manifestPath(path))
	}
}

// manifestPath returns a path in the syntax of mcp.json.
func (at Place) manifestPath(path string) string {
	names := []struct{ dir, is string }{{at.Workspace, "${workspace}"}, {at.Home, "${HOME}"}}
	if at.Fixed {
		names = names[1:]
	} else if len(at.Home) > len(at.Workspace) {
		slices.Reverse(names)
	}

	for _, n := range names {
		if rest, ok := paths.Below(n.dir, path); ok && n.dir != "/" {
			return filepath.ToSlash(filepath.Join(n.is, rest))
		}
	}

	return path
}

// machinePath returns a path of mcp.json on this machine.
func (at Place) machinePath(path string) string {
	for name, dir := range map[string]string{"${workspace}": at.Workspace, "${HOME}": at.Home, "~": at.Home} {
		if within(path, name) {
			return dir + strings.TrimPrefix(path, name)
		}
	}

	if !filepath.IsAbs(path) {
		return filepath.Join(at.Workspace, path)
	}

	return filepath.Clean(path)
}

// maxFilesPerDir is the most files of one directory that are proposed one by one. With more, the directory is proposed instead.
const maxFilesPerDir = 2

// collapse merges paths into as few sensible directories as possible.
func collapse(at Place, needs map[string]string) []File {
	left := maps.Clone(needs)
	for {
		removeCovered(left)

		groups := map[string][]string{}

		for _, path := range slices.Sorted(maps.Keys(left)) {
			if dir := filepath.Dir(path); !at.isTooWide(dir) && !at.private(dir) && !withinAny(dir, scratchOf(at)) && !at.Foreign(dir) {
				groups[dir] = append(groups[dir], path)
			}
		}

		done := true

		for dir, paths := range groups {
			access := map[string]int{}
			for _, p := range paths {
				access[left[p]]++
			}
			// One written file among many that are read does not make all of them writable.
			for _, kind := range []string{"write", "read"} {
				if access[kind] > maxFilesPerDir && (kind == "read" || !at.RunLater(dir)) {
					left[dir] = kind
					done = false
					break
				}
			}
		}

		if done {
			break
		}
	}

	out := []File{}
	for _, path := range slices.Sorted(maps.Keys(left)) {
		out = append(out, File{path, left[path]})
	}

	return out
}

// scratchOf returns the directories in scratch that don't contain the workspace.
func scratchOf(at Place) []string {
	return slices.DeleteFunc(slices.Clone(scratch), func(dir string) bool { return within(at.Workspace, dir) || within(at.Home, dir) })
}

// removeCovered removes paths inside of directories with the same permission.
func removeCovered(left map[string]string) {
	for path, access := range left {
		for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if outer := left[dir]; (outer == "write" || outer == access) && isDir(dir) {
				delete(left, path)
				break
			}
		}
	}
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&fs.ModeDir != 0
}
