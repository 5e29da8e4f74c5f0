package runtimes

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// maxVersions says how many versions of a program are compared.
const maxVersions = 200

// nodeDirs returns the directories that can have Node.js, the preferred one first.
func (m Machine) nodeDirs() []string {
	nvm := m.envOrHome("NVM_DIR", ".nvm")

	var dirs []string
	if want := firstLine(filepath.Join(nvm, "alias", "default")); want != "" {
		dirs = append(dirs, withVersion(globNewestFirst(filepath.Join(nvm, "versions", "node", "*", "bin")), want)...)
	}

	dirs = append(dirs, globNewestFirst(filepath.Join(nvm, "versions", "node", "*", "bin"))...)

	for _, fnm := range []string{m.Getenv("FNM_DIR"), m.inHome(".local/share/fnm"), m.inHome(".fnm"), m.inHome("Library/Application Support/fnm"), m.belowEnv("APPDATA", "fnm")} {
		if fnm != "" {
			dirs = append(dirs, filepath.Join(fnm, "aliases", "default", "bin"), filepath.Join(fnm, "aliases", "default"))
			dirs = append(dirs, globNewestFirst(filepath.Join(fnm, "node-versions", "*", "installation", "bin"))...)
		}
	}

	dirs = append(dirs, globNewestFirst(filepath.Join(m.envOrHome("VOLTA_HOME", ".volta"), "tools", "image", "node", "*", "bin"))...)
	dirs = append(dirs, m.asdfAndMiseDirs("nodejs", "node")...)
	dirs = append(dirs, globNewestFirst(filepath.Join(m.envOrHome("NODENV_ROOT", ".nodenv"), "versions", "*", "bin"))...)

	return append(dirs, m.envOrHome("N_PREFIX", "n")+"/bin", m.Getenv("NVM_SYMLINK"), m.belowEnv("ProgramFiles", "nodejs"), m.belowEnv("LOCALAPPDATA", "Volta/bin"))
}

// pythonDirs returns the directories that can have Python, the preferred one first.
func (m Machine) pythonDirs() []string {
	pyenv := filepath.Join(m.envOrHome("PYENV_ROOT", ".pyenv"), "versions", "*", "bin")

	var dirs []string
	if want := firstLine(filepath.Join(m.envOrHome("PYENV_ROOT", ".pyenv"), "version")); want != "" {
		dirs = withVersion(globNewestFirst(pyenv), want)
	}

	dirs = append(append(dirs, globNewestFirst(pyenv)...), m.asdfAndMiseDirs("python", "python")...)
	dirs = append(dirs, globNewestFirst(m.inHome(".local/share/uv/python/cpython-*/bin"))...)

	for _, base := range []string{m.Getenv("LOCALAPPDATA"), m.Getenv("ProgramFiles")} {
		if base != "" {
			dirs = append(append(dirs, globNewestFirst(filepath.Join(base, "Programs", "Python", "Python3*"))...), globNewestFirst(filepath.Join(base, "Python3*"))...)
		}
	}

	return append(dirs, m.inHome("miniconda3/bin"), m.inHome("anaconda3/bin"))
}

// asdfAndMiseDirs returns the directories of a program that asdf or mise installed, under the names that they use.
func (m Machine) asdfAndMiseDirs(asdf, mise string) []string {
	data := m.Getenv("MISE_DATA_DIR")
	if data == "" {
		data = m.inHome(".local/share/mise")
	}

	return append(globNewestFirst(filepath.Join(data, "installs", mise, "*", "bin")),
		globNewestFirst(filepath.Join(m.envOrHome("ASDF_DATA_DIR", ".asdf"), "installs", asdf, "*", "bin"))...)
}

// commonDirs returns the directories in which package managers put programs of all kinds.
func (m Machine) commonDirs() []string {
	dirs := []string{
		m.inHome(".local/bin"), m.inHome(".cargo/bin"), m.inHome(".bun/bin"), m.inHome(".deno/bin"), m.inHome(".docker/bin"), m.inHome(".nix-profile/bin"), m.inHome("scoop/shims"),
	}
	if m.OS != "windows" {
		dirs = append(dirs, "/opt/homebrew/bin", "/usr/local/bin", "/home/linuxbrew/.linuxbrew/bin",
			"/opt/local/bin", "/snap/bin", "/run/current-system/sw/bin", "/nix/var/nix/profiles/default/bin")
	}

	if m.OS == "darwin" {
		dirs = append(dirs, "/Applications/Docker.app/Contents/Resources/bin")
	}

	return dirs
}

// keptVersions returns the directories in which Homebrew keeps other versions of a runtime than the current one, such as node@20.
func (m Machine) keptVersions(runtime string) (dirs []string) {
	for _, prefix := range []string{"/opt/homebrew", "/usr/local", "/home/linuxbrew/.linuxbrew"} {
		dirs = append(dirs, globNewestFirst(filepath.Join(prefix, "opt", runtime+"@*", "bin"))...)
	}

	return dirs
}

// inHome returns a path in the user's home directory.
func (m Machine) inHome(path string) string { return filepath.Join(m.Home, filepath.FromSlash(path)) }

// envOrHome returns the directory in a variable, or else one in the user's home directory.
func (m Machine) envOrHome(variable, path string) string {
	if dir := m.Getenv(variable); dir != "" {
		return dir
	}

	return m.inHome(path)
}

// belowEnv returns a path in the directory in a variable, or "" without it.
func (m Machine) belowEnv(variable, path string) string {
	if dir := m.Getenv(variable); dir != "" {
		return filepath.Join(dir, filepath.FromSlash(path))
	}

	return ""
}

// firstLine returns the first line of a small file, or "".
func firstLine(file string) string {
	raw, err := input.File(file, 64<<10)
	if err != nil {
		return ""
	}

	line, _, _ := strings.Cut(strings.TrimSpace(string(raw)), "\n")

	return strings.TrimSpace(line)
}

var versionRE = lazyregexp.New(`\d+(\.\d+)*`)

// withVersion returns the directories of a version such as 22 or v22.3.0. Other names, such as lts/*, match none.
func withVersion(dirs []string, want string) []string {
	want = strings.TrimPrefix(want, "v")
	if versionRE.FindString(want) != want {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		return !strings.HasPrefix(versionOf(dir)+".", want+".")
	})
}

// versionOf returns the version in the last path element that has one.
func versionOf(path string) string {
	for path = filepath.ToSlash(path); path != "" && path != "/" && path != "."; {
		dir, last := splitLast(path)
		if v := versionRE.FindString(last); v != "" {
			return v
		}

		path = dir
	}

	return ""
}

func splitLast(path string) (dir, last string) {
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, 0)], path[i+1:]
}

// globNewestFirst returns the directories that match a pattern, the newest version first.
func globNewestFirst(pattern string) []string {
	dirs, err := filepath.Glob(pattern)
	if err != nil {
		return nil
	}

	dirs = dirs[:min(len(dirs), maxVersions)]
	slices.SortStableFunc(dirs, func(a, b string) int {
		return slices.Compare(versionNumbers(versionOf(b)), versionNumbers(versionOf(a)))
	})

	return dirs
}

func versionNumbers(version string) []int {
	var out []int

	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part)
		out = append(out, n)
	}

	return out
}
