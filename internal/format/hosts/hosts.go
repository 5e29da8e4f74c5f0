// Package hosts describes the supported AI applications (Claude Desktop, Cursor ...): where each one keeps its MCP
// servers on each operating system, in which format and under which key, and how it configures local and remote
// servers. It renders entries and edits the text of configuration files, preserving comments, order, indentation and
// line endings. Removing an entry restores the original text byte for byte. The package does no I/O.
package hosts

import (
	"encoding/json"
	"path"
	"strings"

	"github.com/mcphub/mcphub/internal/format/hosts/edit"
)

// Format is the format of an application's file.
type Format string

// JSONC is JSON with comments and trailing commas, which are preserved.
const (
	JSON  Format = "json"
	JSONC Format = "jsonc"
	YAML  Format = "yaml"
	TOML  Format = "toml"
)

// Scope is the scope of a file: user or project.
type Scope string

const (
	User    Scope = "user"
	Project Scope = "project"
)

// Host is an AI application; see All.
type Host struct {
	ID        string // ID is a text such as "claude-desktop".
	Name      string // Name is a text such as "Claude Desktop".
	Format    Format
	Key       string // Key is the member of the file with the servers; dots are part of the name.
	List      bool   // The servers are a list with names, not a mapping.
	AfterEdit string // AfterEdit is what the user has to do after an edit, or "".

	folder  string // folder is the reference to the project directory in project files. It is "" if servers start there.
	byCwd   bool   // folder is the entry's cwd, because the application's list of allowed commands cannot have a variable.
	named   bool
	program string // program is the command of an application that creates its files only when it first starts.
	fresh   string // fresh is the initial content of a new file, if an empty file is not valid.
	files   []file
	shape   shape
	detect  []file // detect holds the paths that exist if the application is installed. The default is the directories of its files.
	newer   []newer
}

// newer is where newer versions of an application keep the user's file. It is used if dir, which may be a pattern, exists.
type newer struct{ os, dir, name string }

// file is a path in the table. It starts with a root: "{home}", "{config}" ({home}/.config or XDG_CONFIG_HOME), "{appsupport}",
// "{appdata}", "{localappdata}", "{project}", "{$VAR}", or "{base}", which is {appsupport} on macOS, {appdata} on Windows, and
// {config} elsewhere. Paths with an unknown root are skipped.
type file struct {
	os    string // os is linux, darwin, windows or any.
	scope Scope
	path  string
}

// Undo has the information that Remove needs to restore a file to its state before the first Insert.
type Undo = edit.Undo

func (h Host) spot() edit.Spot {
	return edit.Spot{Language: string(h.Format), Key: h.Key, List: h.List, Named: h.named, Fresh: h.fresh}
}

// Insert adds a rendered entry to the text of the application's file and returns the new text. A text without a value
// counts as an empty file. It fails with Exists if the name exists, and with Invalid if the text has another format or
// cannot be edited without other changes.
func (h Host) Insert(src []byte, name string, value json.RawMessage) ([]byte, Undo, error) {
	return edit.Insert(src, h.spot(), name, value)
}

// Remove removes an entry. With last, undo is the result of the first Insert, and everything that it created is also
// removed unless it is in use. If the entry does not exist, the text is returned unchanged.
func (h Host) Remove(src []byte, name string, undo Undo, last bool) ([]byte, error) {
	return edit.Remove(src, h.spot(), name, undo, last)
}

// Entries returns the servers in the text of the application's file as standard JSON by name, or nil.
func (h Host) Entries(src []byte) (map[string]json.RawMessage, error) {
	return edit.Entries(src, h.spot())
}

// JSON converts the text of the application's file to standard JSON.
func (h Host) JSON(src []byte) (json.RawMessage, error) {
	return edit.Standard(src, h.spot())
}

// All returns all applications in display order.
func All() []Host { return append([]Host(nil), table...) }

// ByID returns the application with an ID.
func ByID(id string) (Host, bool) {
	for _, h := range table {
		if h.ID == id {
			return h, true
		}
	}

	return Host{}, false
}

// Remote reports whether the application's file supports remote servers.
func (h Host) Remote() bool { return h.shape.remote != nil }

// Env has everything that paths depend on, so that the paths of each system can be tested on any other.
type Env struct {
	OS      string // OS is a value of GOOS.
	Home    string // Home is the home directory of the user.
	Getenv  func(string) string
	Project string // Project is the project directory, or "".

	// Override has user files with a path chosen by the user, by application. "~/" is the home directory.
	Override map[string]string

	// Find returns a directory that matches a pattern, or "". If it is nil, the locations of newer versions are not considered.
	Find func(pattern string) string
}

// Path is a possible location of an application's file.
type Path struct {
	OS    string // OS is linux, darwin, windows or any.
	Scope Scope
	Path  string // Path is absolute in the result of Paths, and as in the documentation in the result of Places.
}

// Paths returns the files of the application, with the one to write first. For each scope only the first applicable
// path counts: the user's choice, then a path from an environment variable, then that of newer versions of the
// application if their directory exists, then the default.
func (h Host) Paths(env Env) []Path {
	var out []Path

	seen := map[Scope]bool{}
	if p := env.override(h.ID); p != "" {
		out = append(out, Path{"any", User, p})
		seen[User] = true
	}

	for _, n := range h.newer {
		dir, ok := file{n.os, User, n.dir}.resolve(env)
		if !ok || seen[User] || env.Find == nil {
			continue
		}

		dir = env.Find(dir)
		if dir != "" {
			seen[User] = true
			out = append(out, Path{n.os, User, dir + env.separator() + n.name})
		}
	}

	for _, f := range h.files {
		p, ok := f.resolve(env)
		if !ok || seen[f.scope] {
			continue
		}

		seen[f.scope] = true
		out = append(out, Path{f.os, f.scope, p})
	}

	return out
}

// UserPath returns the user file of the application, or "" if it does not support this system.
func (h Host) UserPath(env Env) string {
	for _, p := range h.Paths(env) {
		if p.Scope == User {
			return p.Path
		}
	}

	return ""
}

// ProjectPath returns the application's file in the project at env.Project, or "".
func (h Host) ProjectPath(env Env) string {
	for _, p := range h.Paths(env) {
		if p.Scope == Project {
			return p.Path
		}
	}

	return ""
}

// Traces returns paths that exist if the application is installed: its user file, and directories that only it creates.
func (h Host) Traces(env Env) []string {
	var out []string
	if p := h.UserPath(env); p != "" {
		out = append(out, p)
		if len(h.detect) == 0 || env.override(h.ID) != "" {
			out = append(out, env.dir(p))
		}
	}

	for _, f := range h.detect {
		if p, ok := f.resolve(env); ok {
			out = append(out, p)
		}
	}

	return out
}

// Program returns the command by which the application can be found before its first start, or "".
func (h Host) Program() string { return h.program }

// Places returns the files of the application on all systems in the form for documentation: "~/.cursor/mcp.json".
func (h Host) Places() []Path {
	var out []Path

	for _, f := range h.files {
		for _, f := range f.bySystem() {
			root, rest, _ := strings.Cut(strings.TrimPrefix(f.path, "{"), "}")

			p := rootDisplayNames[root] + rest
			if strings.HasPrefix(root, "$") {
				p = root + rest
			}

			if f.scope == Project {
				p = strings.TrimPrefix(p, "/")
			}

			if f.os == "windows" {
				p = strings.ReplaceAll(p, "/", `\`)
			}

			out = append(out, Path{f.os, f.scope, p})
		}
	}

	return out
}

// rootDisplayNames has the display form of the roots of paths.
var rootDisplayNames = map[string]string{
	"home": "~", "config": "~/.config", "appsupport": "~/Library/Application Support",
	"appdata": "%APPDATA%", "localappdata": "%LOCALAPPDATA%", "project": "",
}

// bySystem expands {base} in a path.
func (f file) bySystem() []file {
	rest, ok := strings.CutPrefix(f.path, "{base}")
	if !ok {
		return []file{f}
	}

	return []file{{"darwin", f.scope, "{appsupport}" + rest}, {"windows", f.scope, "{appdata}" + rest}, {"linux", f.scope, "{config}" + rest}}
}

func (f file) resolve(env Env) (string, bool) {
	if f.os != "any" && f.os != env.OS {
		return "", false
	}

	root, rest, _ := strings.Cut(f.path, "}")

	root = env.root(strings.TrimPrefix(root, "{"))
	if root == "" {
		return "", false
	}

	if env.OS == "windows" {
		return strings.ReplaceAll(root+rest, "/", `\`), true
	}

	return path.Clean(root + rest), true
}

// root returns the directory for a placeholder in a path, such as {home} or {$CODEX_HOME}, or "" if it is unknown. {base} is the
// system's usual directory for the settings of applications.
func (e Env) root(name string) string {
	get := e.Getenv
	if get == nil {
		get = func(string) string { return "" }
	}

	if name == "base" {
		name = map[string]string{"darwin": "appsupport", "windows": "appdata"}[e.OS]
		if name == "" {
			name = "config"
		}
	}

	switch {
	case strings.HasPrefix(name, "$"):
		return get(name[1:])
	case name == "project":
		return e.Project
	case name == "appdata":
		return e.windowsDir(get("APPDATA"), `\AppData\Roaming`)
	case name == "localappdata":
		return e.windowsDir(get("LOCALAPPDATA"), `\AppData\Local`)
	case e.Home == "":
		return ""
	}

	switch name {
	case "home":
		return e.Home
	case "appsupport":
		return e.Home + "/Library/Application Support"
	case "config":
		if x := get("XDG_CONFIG_HOME"); path.IsAbs(x) { // The XDG specification ignores relative paths.
			return x
		}

		return e.Home + "/.config"
	}

	return ""
}

func (e Env) windowsDir(set, usual string) string {
	if set == "" && e.Home != "" {
		return e.Home + usual
	}

	return set
}

func (e Env) override(id string) string {
	p := e.Override[id]
	if rest, ok := strings.CutPrefix(p, "~/"); ok && e.Home != "" {
		p = e.Home + "/" + rest
	}

	if e.OS == "windows" {
		return strings.ReplaceAll(p, "/", `\`)
	}

	return p
}

func (e Env) separator() string {
	if e.OS == "windows" {
		return `\`
	}

	return "/"
}

// dir is like path.Dir for the path syntax of env's system.
func (e Env) dir(p string) string {
	if i := strings.LastIndexAny(p, `/\`); i > 0 && (e.OS == "windows" || p[i] == '/') {
		return p[:i]
	}

	return path.Dir(p)
}
