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

// node returns the directories that can have Node.js, the preferred one first.
func (m Machine) node() []string {
	nvm := m.either("NVM_DIR", ".nvm")

	var dirs []string
	if want := firstLine(filepath.Join(nvm, "alias", "default")); want != "" {
		dirs = append(dirs, matching(newest(filepath.Join(nvm, "versions", "node", "*", "bin")), want)...)
	}

	dirs = append(dirs, newest(filepath.Join(nvm, "versions", "node", "*", "bin"))...)

	for _, fnm := range []string{m.Getenv("FNM_DIR"), m.in(".local/share/fnm"), m.in(".fnm"), m.in("Library/Application Support/fnm"), m.below("APPDATA", "fnm")} {
		if fnm != "" {
			dirs = append(dirs, filepath.Join(fnm, "aliases", "default", "bin"), filepath.Join(fnm, "aliases", "default"))
			dirs = append(dirs, newest(filepath.Join(fnm, "node-versions", "*", "installation", "bin"))...)
		}
	}

	dirs = append(dirs, newest(filepath.Join(m.either("VOLTA_HOME", ".volta"), "tools", "image", "node", "*", "bin"))...)
	dirs = append(dirs, m.managed("nodejs", "node")...)
	dirs = append(dirs, newest(filepath.Join(m.either("NODENV_ROOT", ".nodenv"), "versions", "*", "bin"))...)

	return append(dirs, m.either("N_PREFIX", "n")+"/bin", m.Getenv("NVM_SYMLINK"), m.below("ProgramFiles", "nodejs"), m.below("LOCALAPPDATA", "Volta/bin"))
}

// python returns the directories that can have Python, the preferred one first.
func (m Machine) python() []string {
	pyenv := filepath.Join(m.either("PYENV_ROOT", ".pyenv"), "versions", "*", "bin")

	var dirs []string
	if want := firstLine(filepath.Join(m.either("PYENV_ROOT", ".pyenv"), "version")); want != "" {
		dirs = matching(newest(pyenv), want)
	}

	dirs = append(append(dirs, newest(pyenv)...), m.managed("python", "python")...)
	dirs = append(dirs, newest(m.in(".local/share/uv/python/cpython-*/bin"))...)

	for _, base := range []string{m.Getenv("LOCALAPPDATA"), m.Getenv("ProgramFiles")} {
		if base != "" {
			dirs = append(append(dirs, newest(filepath.Join(base, "Programs", "Python", "Python3*"))...), newest(filepath.Join(base, "Python3*"))...)
		}
	}

	return append(dirs, m.in("miniconda3/bin"), m.in("anaconda3/bin"))
}

// managed returns the directories of a program that asdf or mise installed, under the names that they use.
func (m Machine) managed(asdf, mise string) []string {
	data := m.Getenv("MISE_DATA_DIR")
	if data == "" {
		data = m.in(".local/share/mise")
	}

	return append(newest(filepath.Join(data, "installs", mise, "*", "bin")),
		newest(filepath.Join(m.either("ASDF_DATA_DIR", ".asdf"), "installs", asdf, "*", "bin"))...)
}

// everywhere returns the directories in which package managers put programs of all kinds.
func (m Machine) everywhere() []string {
	dirs := []string{
		m.in(".local/bin"), m.in(".cargo/bin"), m.in(".bun/bin"), m.in(".deno/bin"), m.in(".docker/bin"), m.in(".nix-profile/bin"), m.in("scoop/shims"),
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

// in returns a path in the user's home directory.
func (m Machine) in(path string) string { return filepath.Join(m.Home, filepath.FromSlash(path)) }

// either returns the directory in a variable, or else one in the user's home directory.
func (m Machine) either(variable, path string) string {
	if dir := m.Getenv(variable); dir != "" {
		return dir
	}

	return m.in(path)
}

// below returns a path in the directory in a variable, or "" without it.
func (m Machine) below(variable, path string) string {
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

// matching returns the directories of a version such as 22 or v22.3.0. Other names, such as lts/*, match none.
func matching(dirs []string, want string) []string {
	want = strings.TrimPrefix(want, "v")
	if versionRE.FindString(want) != want {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		return !strings.HasPrefix(versionOf(dir)+".", want+".")
	})
}

// versionOf returns the version in a path: of its last part that has one.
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

// newest returns the directories that match a pattern, the newest version first.
func newest(pattern string) []string {
	dirs, err := filepath.Glob(pattern)
	if err != nil {
		return nil
	}

	dirs = dirs[:min(len(dirs), maxVersions)]
	slices.SortStableFunc(dirs, func(a, b string) int { return slices.Compare(numbers(versionOf(b)), numbers(versionOf(a))) })

	return dirs
}

func numbers(version string) []int {
	var out []int

	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part)
		out = append(out, n)
	}

	return out
}
