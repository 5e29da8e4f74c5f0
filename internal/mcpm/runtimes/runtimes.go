// Package runtimes finds the programs that start servers, such as Node.js and Python, where version managers and package
// managers install them. Terminals have these directories in PATH, but applications that are started from the desktop
// do not, and neither does mcpm when they start it.
package runtimes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/store"
)

// Machine says where to search.
type Machine struct {
	OS     string
	Home   string // Home is the home directory of the user, or "".
	Getenv func(string) string
	Store  string // Store is the directory of mcpm, in which Remember keeps a file. It is "" for none.
}

// programs are the programs that servers need, each with its names; one of them is enough.
var programs = []struct {
	names  []string
	places func(Machine) []string
}{
	{[]string{"node"}, Machine.nodeDirs},
	{[]string{"python3", "python"}, Machine.pythonDirs},
	{[]string{"uv"}, nil},
	{[]string{"docker", "podman"}, nil},
	{[]string{"bun"}, nil},
	{[]string{"deno"}, nil},
}

// Path returns PATH with the directories of missing programs at its end: first where they were when a server was
// installed, else where they are usually installed.
func (m Machine) Path() string {
	path := m.Getenv("PATH")
	dirs := filepath.SplitList(path)

	var (
		before  map[string]string
		general []string
	)

	for _, p := range programs {
		if _, found := m.find(dirs, p.names); found {
			continue
		}

		if before == nil { // These are only read once a program is missing.
			before = m.remembered()
			general = m.commonDirs()
		}

		places := []string{before[p.names[0]]}
		if m.Home != "" && p.places != nil {
			places = append(places, p.places(m)...)
		}

		if dir, found := m.find(append(places, general...), p.names); found {
			dirs = append(dirs, dir)
			path = strings.TrimPrefix(path+string(filepath.ListSeparator)+dir, string(filepath.ListSeparator))
		}
	}

	return path
}

// All returns the installed programs for "node" or "python", wherever they are.
func (m Machine) All(runtime string) []string {
	name := "node"
	places := Machine.nodeDirs
	if runtime == "python" {
		name = "python3"
		places = Machine.pythonDirs
		if m.OS == "windows" {
			name = "python"
		}
	}

	var all []string

	remembered := []string{m.remembered()[name]}

	for _, dir := range slices.Concat(filepath.SplitList(m.Getenv("PATH")), remembered, places(m), m.commonDirs(), m.keptVersions(runtime)) {
		if !filepath.IsAbs(dir) || filepath.Base(dir) == "shims" {
			continue
		}

		for _, path := range append([]string{filepath.Join(dir, name)}, globNewestFirst(filepath.Join(dir, name+".[1-9][0-9]"))...) {
			if path, err := exec.LookPath(path); err == nil && !slices.Contains(all, path) {
				all = append(all, path)
			}
		}
	}

	return all
}

// find returns the first directory that has one of the programs. It ignores relative ones, since others may control the
// working directory.
func (m Machine) find(dirs, names []string) (string, bool) {
	for _, dir := range dirs {
		if !filepath.IsAbs(dir) {
			continue
		}

		for _, name := range names {
			if _, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
				return dir, true
			}
		}
	}

	return "", false
}

func (m Machine) file() string { return filepath.Join(m.Store, "programs.json") }

// remembered returns the directories that Remember stored, by the first name of the program.
func (m Machine) remembered() map[string]string {
	out := map[string]string{}
	if m.Store == "" {
		return out
	}

	if raw, err := os.ReadFile(m.file()); err == nil {
		_ = json.Unmarshal(raw, &out) // A damaged file is written again by the next installation.
	}

	return out
}

// Remember stores the current directories of the programs, if they have changed. A program that is missing now keeps its stored
// directory.
func (m Machine) Remember() error {
	if _, err := os.Stat(m.Store); m.Store == "" || err != nil {
		return nil // Nothing was installed.
	}

	was := m.remembered()
	now := m.remembered()

	for _, p := range programs {
		if dir, found := m.find(filepath.SplitList(m.Getenv("PATH")), p.names); found && !m.temporary(dir) {
			now[p.names[0]] = dir
		}
	}

	old, err := json.Marshal(was)
	if err != nil {
		return err
	}

	raw, err := json.Marshal(now)
	if err != nil {
		return err
	}

	if slices.Equal(old, raw) {
		return nil
	}

	return store.WriteCache(m.file(), append(raw, '\n'))
}

// temporary reports whether a directory belongs to one terminal, as those of fnm, or to one project.
func (m Machine) temporary(dir string) bool {
	dir = filepath.ToSlash(dir)

	return strings.Contains(dir, "fnm_multishells") || strings.Contains(dir, "/node_modules/") ||
		strings.Contains(dir, "/.venv/") || strings.Contains(dir, "/venv/")
}
