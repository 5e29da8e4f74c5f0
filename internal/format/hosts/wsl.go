package hosts

import (
	"maps"
	"slices"
	"strings"
)

// WSL describes the Windows around a Linux distribution.
type WSL struct {
	Distribution string
	Home         string // Home is the user's directory on Windows, as Linux sees it: /mnt/c/Users/me.
}

// wslCommand starts a program of a distribution from Windows.
const wslCommand = "wsl.exe"

// Files returns the user file of an application on Windows, and the paths that show that it is installed, as Linux sees
// them. find is as in Env.
func (w WSL) Files(h Host, find func(string) string) (file string, traces []string) {
	slashes := strings.NewReplacer(`\`, "/").Replace
	env := Env{OS: "windows", Home: w.Home, Find: func(pattern string) string { return find(slashes(pattern)) }}

	for _, p := range h.Traces(env) {
		traces = append(traces, slashes(p))
	}

	return slashes(h.UserPath(env)), traces
}

// Entry returns an entry as it must be in a file. Applications on Windows start it through wsl.exe, which does not pass
// their variables on.
func (w WSL) Entry(e Entry, file string) Entry {
	if w.Home == "" || !strings.HasPrefix(file, w.Home+"/") {
		return e
	}

	args := []string{"--distribution", w.Distribution, "--exec", "env"}
	for _, name := range slices.Sorted(maps.Keys(e.Env)) {
		args = append(args, name+"="+e.Env[name])
	}

	return Entry{Command: wslCommand, Args: append(append(args, e.Command), e.Args...)}
}

// withoutWSL returns the command inside of one that Entry made, and others unchanged.
func withoutWSL(line []string) []string {
	if len(line) < 6 || line[0] != wslCommand || line[3] != "--exec" || line[4] != "env" {
		return line
	}

	return line[max(0, slices.IndexFunc(line, func(word string) bool { return strings.HasPrefix(word, "/") })):]
}
