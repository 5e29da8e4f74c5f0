// Package sandboxpolicy combines the permissions that a server declares with those that the user added into a
// sandbox.Spec.
package sandboxpolicy

import (
	"cmp"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/executables"
	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Machine has the directories and variables of the machine on which a server runs.
type Machine struct {
	Home      string // Home is the home directory of the user.
	Getenv    func(string) string
	Runtime   string // Runtime is the container engine that was chosen: "docker", "podman", "" for the one that is there.
	Workspace string // Workspace is the value of ${workspace}.
	NoProject bool   // Workspace is only where an application started mcpm, such as the home directory.
	Store     string // Store is MCPM_HOME, whose secrets are always hidden.
	Bundle    string // Bundle is the directory of the server's own files, "" when it has none.
	Private   string // Private is the server's working directory if that is not the workspace. With "", its temporary home is used.
	// Kept is the directory that preserves the server's home directory, temporary files, and volumes. With "", they are deleted
	// when it ends.
	Kept     string
	LookPath func(string) (string, error)
	Values   map[string]string // Values holds the server's values, which its permissions can refer to.
	Config   string            // Config is the command that changes the server's values, "mcpm config NAME".
	Allow    string            // Allow is the command that changes the server's permissions, "mcpm allow NAME".
	Tenant   *Tenant           // Tenant is nil on the user's own machine.
}

// Grants are the permissions that the user added, each "KIND=VALUE" or "subprocess".
type Grants []string

// GrantsFor returns the grants that allow the hosts, files, and programs of permissions.
func GrantsFor(p *manifest.Permissions) (out Grants) {
	if p.Network != nil {
		for _, rule := range p.Network.Outbound {
			out = append(out, "net="+rule)
		}
	}

	for _, f := range p.Filesystem {
		out = append(out, f.Access+"="+f.Path)
	}

	if p.Subprocess {
		out = append(out, "subprocess")
	}

	return out
}

// Waived returns the aspects that the sandbox doesn't have to enforce if the machine cannot (sandbox.Aspects).
func (g Grants) Waived() []string {
	var out []string
	for _, one := range g {
		if what, ok := strings.CutPrefix(one, "waive="); ok && !slices.Contains(out, what) {
			out = append(out, what)
		}
	}

	return out
}

// permissionSyntax are the kinds of permissions with their values.
const permissionSyntax = "net=HOST:PORT, listen=PORT, read=PATH, write=PATH, env=NAME, memory=AMOUNT, login=SERVICE, browser=HOST, subprocess or waive=WHAT"

// alwaysPassedVariables are variables that every server gets.
var alwaysPassedVariables = []string{
	"PATH", "LANG", "LANGUAGE", "TZ", "TERM", "NO_COLOR", "PYTHONPATH", "PYTHONPYCACHEPREFIX",
	"PYTHONDONTWRITEBYTECODE", "NODE_OPTIONS", "NODE_COMPILE_CACHE", "NODE_DISABLE_COMPILE_CACHE",
}

// Confine adds the sandbox to a server that is ready to start. set are the variables that its entry sets. See Contain
// for servers in containers. It fails with Invalid for wrong permissions and missing paths, and with Forbidden for a
// server that listens on another address than localhost.
func (at Machine) Confine(m *manifest.Manifest, s *transport.Server, set map[string]string, grants Grants) error {
	if at.Bundle != "" {
		s.Reads = append(s.Reads, at.Bundle)
	}

	spec, err := at.spec(m, s, set, grants)
	if err == nil && s.Remote() {
		spec.Listens, err = portOf(s)
	}

	s.Sandbox = spec

	return err
}

// portOf returns the port of a local server that is reached over HTTP.
func portOf(s *transport.Server) (int, error) {
	u, err := url.Parse(s.URL)
	if err != nil {
		return 0, notLocalhostError(s)
	}

	if !core.Loopback(u.Host) {
		return 0, notLocalhostError(s)
	}

	port, err := strconv.Atoi(cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme]))
	if err != nil {
		return 0, notLocalhostError(s)
	}

	return port, nil
}

const unsandboxedHint = "to run it with full access to your account, use --sandbox=false, or for all runs: mcpm allow NAME --everything"

func notLocalhostError(s *transport.Server) error {
	return core.Errorf(core.Forbidden, "a server in a sandbox must listen on a port of localhost, not on %s", s.URL).
		WithHint("%s", unsandboxedHint)
}

func (at Machine) spec(m *manifest.Manifest, s *transport.Server, set map[string]string, grants Grants) (*sandbox.Spec, error) {
	p, given, err := at.permissionsAndMounts(m, grants)
	if err != nil {
		return nil, err
	}

	out := &sandbox.Spec{
		Home:       at.Home,
		Keep:       at.Kept,
		Subprocess: p.Subprocess,
		Waive:      grants.Waived(),
		Publish:    grants.Published(),
	}
	if p.Network != nil {
		out.Network = p.Network.Outbound
	}

	if out.Hidden, err = at.hiddenPaths(given); err != nil {
		return nil, err
	}

	program, err := at.programMounts(s.Command)
	if err != nil {
		return nil, err
	}

	for _, m := range program {
		s.Reads = append(s.Reads, m.Path)
	}

	out.Mounts = given
	for _, dir := range s.Reads {
		out.Mounts = append(out.Mounts, sandbox.Mount{Path: dir})
	}

	if s.Dir == "" {
		if Writable(at.Workspace, out.Mounts) || at.readsInProject(m, given) {
			s.Dir = at.Workspace
		} else if at.Private != "" {
			s.Dir = at.Private
			s.Writes = append(slices.Clone(s.Writes), at.Private)
		}
	}

	for _, dir := range s.Writes {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, err
		}

		if err := sandbox.HandOver(dir); err != nil {
			return nil, err
		}

		out.Mounts = append(out.Mounts, sandbox.Mount{Path: dir, Write: true})
	}

	names := slices.Concat(p.Environment, p.Secrets, at.addLogins(out, grants))
	if len(out.Network) > 0 {
		names = append(names, caVariables...)
		out.Mounts = append(out.Mounts, caMounts(s.Env, set)...)
	}

	out.Limits, err = limits(p.Resources)

	s.Env = environment(s.Env, set, names, at.Home)
	if !out.Subprocess && RuntimeOf(s.Command) == "python" {
		SetPath(s, emptyPATH)
	}

	return out, err
}

// readsInProject reports whether a server starts in a project that it may only read, so that relative paths lead there. A server that has
// saved something in a working directory of its own stays there: it would lose its data, or fail to write its log. So does a server
// whose publisher declared its permissions, since no trial start has shown that it writes nothing.
func (at Machine) readsInProject(m *manifest.Manifest, given []sandbox.Mount) bool {
	if m.Permissions != nil && !core.Name(m.Name).Unlisted() {
		return false
	}

	if at.Private == "" || at.NoProject || !Seen(at.Workspace, given) {
		return false
	}

	saved, _ := os.ReadDir(at.Private) // A missing directory has nothing.

	return len(saved) == 0
}

// Writable reports whether a server can write to a directory. The innermost mount decides.
func Writable(dir string, mounts []sandbox.Mount) bool {
	var nearest sandbox.Mount
	for _, m := range mounts {
		if Seen(dir, []sandbox.Mount{m}) && len(m.Path) >= len(nearest.Path) {
			nearest = sandbox.Mount{Path: m.Path, Write: m.Write || (m.Path == nearest.Path && nearest.Write)}
		}
	}

	return nearest.Write
}

// emptyPATH is a PATH without programs. Python libraries continue if a program is missing, but fail if it exists and
// cannot be started.
const emptyPATH = "/nowhere"

// SetPath replaces the PATH of a server.
func SetPath(s *transport.Server, path string) {
	s.Env = slices.DeleteFunc(slices.Clone(s.Env), func(kv string) bool { return strings.HasPrefix(kv, "PATH=") })
	s.Env = append(s.Env, "PATH="+path)
}

// RestorePath replaces the empty PATH that Confine gives to some Python servers, so that a trace sees which programs they would
// start. Other servers keep their PATH, which has their runtime and the programs of their packages.
func RestorePath(s *transport.Server, path string) {
	if slices.Contains(s.Env, "PATH="+emptyPATH) {
		SetPath(s, path)
	}
}

// caVariables are the variables that name additional CA certificates, as company networks use.
var caVariables = []string{"SSL_CERT_FILE", "SSL_CERT_DIR", "NODE_EXTRA_CA_CERTS", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"}

// caMounts returns the files and directories in those variables of the user's environment, except for system
// paths. Variables that the manifest sets don't count, because they come from the publisher.
func caMounts(env []string, set map[string]string) []sandbox.Mount {
	var out []sandbox.Mount

	for _, kv := range env {
		name, path, _ := strings.Cut(kv, "=")
		if _, theirs := set[name]; theirs || !slices.Contains(caVariables, name) {
			continue
		}

		if !filepath.IsAbs(path) || path == "/" || System(path) {
			continue
		}

		if _, err := os.Stat(path); err != nil {
			continue
		}

		if m := (sandbox.Mount{Path: filepath.Clean(path)}); !slices.Contains(out, m) {
			out = append(out, m)
		}
	}

	return out
}

// hiddenPaths returns the paths that stay hidden although a permission covers them.
func (at Machine) hiddenPaths(given []sandbox.Mount) ([]string, error) {
	paths := make([]string, len(given))
	for i, m := range given {
		paths[i] = m.Path
	}

	out, err := mask.Masked(at.Home, paths)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "%v", err)
	}

	for _, name := range []string{"credentials.json", "config.json", "secrets.age", "secrets.key", "grants.json", "sandbox"} {
		out = append(out, filepath.Join(at.Store, name))
	}

	return out, nil
}

// Check returns what is wrong with permissions. Missing paths are reported when the server starts.
func Check(grants Grants) error {
	_, err := permissions(new(manifest.Manifest), grants)
	return err
}

// permissions combines the permissions of the manifest with the user's.
func permissions(m *manifest.Manifest, grants Grants) (manifest.Permissions, error) {
	var p manifest.Permissions
	if m.Permissions != nil {
		p = *m.Permissions
	}

	p.Filesystem = slices.Clone(p.Filesystem)
	p.Environment = slices.Clone(p.Environment)

	outbound := []string{}
	if p.Network != nil {
		outbound = slices.Clone(p.Network.Outbound)
	}

	for _, g := range grants {
		kind, value, _ := strings.Cut(g, "=")
		switch {
		case g == "subprocess":
			p.Subprocess = true
		case value == "":
			return p, core.Errorf(core.Invalid, "%q is not a permission", g).WithHint("use %s", permissionSyntax)
		case kind == "net":
			if _, err := egress.ParseRule(value); err != nil {
				return p, core.Errorf(core.Invalid, "%v", err)
			}

			outbound = append(outbound, value)
		case kind == "listen":
			if _, err := listenPort(value); err != nil {
				return p, err
			}
		case kind == "read" || kind == "write":
			var unknown string

			manifest.Expand(value, func(name string) string {
				if name != "workspace" && name != "HOME" {
					unknown = name
				}

				return ""
			})

			if unknown != "" {
				return p, core.Errorf(core.Invalid, "the path %s contains an unknown variable", value)
			}

			p.Filesystem = append(p.Filesystem, manifest.PathPermission{Path: value, Access: kind})
		case kind == "waive":
			if !slices.Contains(sandbox.Aspects, value) {
				return p, core.Errorf(core.Invalid, "waive does not support %q", value).WithHint("use one of %s", strings.Join(sandbox.Aspects, ", "))
			}
		case kind == "login":
			if err := checkLogin(value); err != nil {
				return p, err
			}
		case kind == "browser":
			if strings.ContainsAny(value, "/* ") || value != strings.ToLower(value) {
				return p, core.Errorf(core.Invalid, "browser needs the host of a site, not %q", value).WithHint("for example, browser=app.example.com")
			}
		case kind == "env":
			p.Environment = append(p.Environment, value)
		case kind == "memory":
			limits := manifest.ResourceLimits{}
			if p.Resources != nil {
				limits = *p.Resources
			}

			limits.Memory = value
			p.Resources = &limits
		default:
			return p, core.Errorf(core.Invalid, "unknown permission %q", kind).WithHint("use %s", permissionSyntax)
		}
	}

	p.Network = &manifest.NetworkPermissions{Outbound: outbound}

	return p, nil
}

// machinePath returns a permitted path on this machine.
func (at Machine) machinePath(path string) string {
	for name, to := range map[string]string{"${workspace}": at.Workspace, "${HOME}": at.Home, "~": at.Home} {
		if rest, ok := strings.CutPrefix(path, name); ok && (rest == "" || rest[0] == '/' || rest[0] == filepath.Separator) {
			path = to + rest
		}
	}

	if !filepath.IsAbs(path) {
		path = filepath.Join(at.Workspace, path)
	}

	return filepath.Clean(path)
}

// mount returns the mount for a permitted path.
func (at Machine) mount(f manifest.PathPermission, grants Grants) (sandbox.Mount, error) {
	path := at.machinePath(f.Path)
	if strings.Contains(path, "${") {
		return sandbox.Mount{}, core.Errorf(core.Invalid, "the path %s contains an unknown variable", f.Path)
	}

	if own := f.Access + "=" + f.Path; strings.HasPrefix(own, "write=${HOME}/") && !slices.Contains(grants, own) && DataDir(at.Home, path) {
		_ = os.MkdirAll(path, 0o700)
	}

	if _, err := os.Stat(path); err != nil {
		e := core.Errorf(core.Invalid, "the server has the permission to %s %s, which does not exist", f.Access, path)
		if own := f.Access + "=" + f.Path; slices.Contains(grants, own) {
			return sandbox.Mount{}, e.WithHint("create it, or remove the permission: %s --remove %s", at.Allow, shell.Quote(own))
		}

		return sandbox.Mount{}, e.WithHint("create it")
	}

	return sandbox.Mount{Path: path, Write: f.Access == "write"}, nil
}

// programMounts returns what a program needs to start: its installation directory (of nvm or uv), or its file. System
// programs are always visible.
func (at Machine) programMounts(command string) ([]sandbox.Mount, error) {
	if command == "" {
		return nil, nil
	}

	path, err := at.LookPath(command)
	if err != nil {
		return nil, nil // Starting it fails with a better error.
	}

	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}

	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, err
	}

	var out []sandbox.Mount

	for _, p := range slices.Compact([]string{path, real}) {
		if System(p) {
			continue
		}

		needed := []string{p}
		if root := filepath.Dir(filepath.Dir(p)); filepath.Base(filepath.Dir(p)) == "bin" && at.isInstallationRoot(root) {
			needed = executables.PartsOf(root)
		}

		for _, path := range needed {
			out = append(out, sandbox.Mount{Path: path})
		}
	}

	return out, nil
}

// Installation returns the paths outside of the system's directories that a program in PATH needs, if a server may get them.
func (at Machine) Installation(name string) (needed []string) {
	mounts, _ := at.programMounts(name) // A program that cannot be found needs nothing.
	for _, m := range mounts {
		if mask.Never(at.Home, m.Path) == "" {
			needed = append(needed, m.Path)
		}
	}

	return needed
}

// isInstallationRoot reports whether a directory contains one installation and no other data, unlike a home directory with a bin.
func (at Machine) isInstallationRoot(root string) bool {
	if root == "/" || paths.Within(root, at.Home) || paths.Same(root, filepath.Join(at.Home, ".local")) {
		return false
	}

	for _, name := range []string{"lib", "lib64", "share", "include"} {
		if info, err := os.Stat(filepath.Join(root, name)); err == nil && info.IsDir() {
			return true
		}
	}

	return false
}

// System reports whether a path belongs to the system's programs, libraries, or certificates, which every server sees.
func System(path string) bool { return executables.OfSystem(runtime.GOOS, path) }

// ofWindows are variables that Windows programs need to start. They contain paths and no secrets.
var ofWindows = []string{"SYSTEMROOT", "SYSTEMDRIVE", "WINDIR", "COMSPEC", "PATHEXT", "TEMP", "TMP", "USERPROFILE", "APPDATA", "LOCALAPPDATA", "PROGRAMDATA",
	"PROGRAMFILES", "NUMBER_OF_PROCESSORS", "PROCESSOR_ARCHITECTURE"}

func forWindows(name string) bool { return runtime.GOOS == "windows" && permitted(ofWindows, name) }

// environment returns the variables that every server gets, those that the entry sets, and the permitted ones.
func environment(all []string, set map[string]string, names []string, home string) []string {
	var out []string

	for _, kv := range all {
		name, _, _ := strings.Cut(kv, "=")

		_, own := set[name]
		_, isOptOut := optOuts[name]

		if own || isOptOut || forWindows(name) ||
			slices.Contains(alwaysPassedVariables, name) || strings.HasPrefix(name, "LC_") || permitted(names, name) {
			out = append(out, kv)
		}
	}

	return append(withOptOuts(out), "HOME="+home, "TMPDIR=/tmp")
}

// permitted reports whether a list has the name of a variable.
func permitted(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return programs.SameVariable(n, name) })
}

func limits(r *manifest.ResourceLimits) (sandbox.Limits, error) {
	var out sandbox.Limits
	if r == nil {
		return out, nil
	}

	memory, err := parseMemory(r.Memory)
	if err != nil {
		return out, err
	}

	out.Memory = memory
	out.Pids = r.Pids
	if r.CPUs > 0 {
		out.CPUs = min(max(1, int(r.CPUs+0.999)), runtime.NumCPU())
	}

	return out, nil
}

// parseMemory parses a size such as 512Mi. An empty text is 0.
func parseMemory(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}

	unit := float64(1)

	for _, u := range []struct {
		name string
		is   float64
	}{{"Ki", 1 << 10}, {"Mi", 1 << 20}, {"Gi", 1 << 30}, {"K", 1e3}, {"k", 1e3}, {"M", 1e6}, {"m", 1e6}, {"G", 1e9}, {"g", 1e9}} {
		if n, ok := strings.CutSuffix(text, u.name); ok {
			text = n
			unit = u.is
			break
		}
	}

	n, err := strconv.ParseFloat(text, 64)
	if err != nil || n < 0 || n*unit > 1<<50 {
		return 0, core.Errorf(core.Invalid, "%q is not a valid amount of memory, such as 512Mi", text)
	}

	return int64(n * unit), nil
}
