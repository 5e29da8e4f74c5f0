package sandboxpolicy

import (
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// filledPermissions returns the permissions of a server on this machine, from the manifest and the user, with values filled in.
// It omits permissions whose values are missing.
func (at Machine) filledPermissions(m *manifest.Manifest, grants Grants) (manifest.Permissions, error) {
	p, err := permissions(m, grants)
	if err != nil {
		return p, err
	}

	var rules []string

	for _, rule := range p.Network.Outbound {
		text, ok := at.fill(rule)
		if !ok {
			continue
		}

		if text == rule {
			rules = append(rules, rule)
			continue
		}

		hosts, err := hostsOf(text)
		if err != nil {
			return p, core.Errorf(core.Invalid, "it has access to %s, but this value contains no host and port", rule).
				WithHint("check the value with mcpm config, or allow the host: mcpm allow NAME net=HOST:PORT")
		}

		if at.Tenant != nil {
			if err := at.Tenant.CheckFilled(rule, hosts); err != nil {
				return p, err
			}
		}

		rules = append(rules, hosts...)
	}

	p.Network.Outbound = rules

	var files []manifest.PathPermission

	for _, f := range p.Filesystem {
		text, ok := at.fill(f.Path)
		if !ok || (at.NoProject && f.Path == "${workspace}") {
			continue
		}

		for path := range strings.Lines(text) {
			path = strings.TrimSpace(path)
			if path == "" {
				continue
			}

			if text != f.Path && at.machinePath(path) == filepath.Clean(at.Home) {
				return p, core.Errorf(core.Forbidden, "it would %s %s, your whole home directory", f.Access, f.Path).
					WithHint("use a directory for this server: %s --set %s=...", at.Config, valueIn(f.Path))
			}

			files = append(files, manifest.PathPermission{Path: path, Access: f.Access})
		}
	}

	p.Filesystem = files

	return p, nil
}

// valueIn returns the first value in a path.
func valueIn(path string) (name string) {
	manifest.Expand(path, func(found string) string {
		if name == "" && !manifest.KnownVariable(found) {
			name = found
		}

		return ""
	})

	return name
}

// permissionsAndMounts returns the permissions of a server with its paths on this machine.
func (at Machine) permissionsAndMounts(m *manifest.Manifest, grants Grants) (manifest.Permissions, []sandbox.Mount, error) {
	p, err := at.filledPermissions(m, grants)
	if err != nil {
		return p, nil, err
	}

	if at.Tenant != nil {
		mounts, err := at.tenantMounts(p, grants)
		return p, mounts, err
	}

	var mounts []sandbox.Mount

	for _, f := range p.Filesystem {
		at.createNamed(m, f, grants)

		if at.absentFromProject(f) && !slices.Contains(grants, "read="+f.Path) { // What the user typed may be a typo.
			continue
		}

		mount, err := at.mount(f, grants)
		if err != nil {
			return p, nil, err
		}

		mounts = append(mounts, mount)
	}

	return p, withRepositories(mounts), nil
}

// absentFromProject reports whether a permission is for reading something that other projects or branches may have, but not this one.
func (at Machine) absentFromProject(f manifest.PathPermission) bool {
	rest := strings.TrimPrefix(f.Path, "${workspace}/")
	if f.Access != "read" || !filepath.IsLocal(rest) || strings.HasPrefix(rest, "~") || strings.Contains(rest, "${") {
		return false
	}

	_, err := os.Stat(at.machinePath(f.Path))

	return err != nil
}

// Permits checks the values and permissions of a server before it starts.
func (at Machine) Permits(m *manifest.Manifest, grants Grants) error {
	_, mounts, err := at.permissionsAndMounts(m, grants)
	if err != nil {
		return err
	}

	_, err = at.hiddenPaths(mounts)

	return err
}

// Missing returns the permitted paths that don't exist, without which a server does not start. It fails with Forbidden
// for a path that is always hidden.
func (at Machine) Missing(grants Grants) ([]string, error) {
	var out []string

	for _, g := range grants {
		kind, value, _ := strings.Cut(g, "=")
		if kind != "read" && kind != "write" {
			continue
		}

		path := at.machinePath(value)
		if l, ok := LoginAt(at.Home, path); ok {
			return nil, core.Errorf(core.Forbidden, "servers never get access to %s with %s=: it contains keys, passwords or sessions", path, kind).
				WithHint("to let the server %s, allow %s", l.Action(), l.Permission())
		}

		if why := mask.Never(at.Home, path); why != "" {
			return nil, core.Errorf(core.Forbidden, "servers never get access to %s: %s", path, why).
				WithHint("copy the files that it needs to another directory, and allow that")
		}

		if err := mask.OverSystem(path); err != nil {
			return nil, core.Errorf(core.Forbidden, "%v", err)
		}

		if _, err := os.Stat(path); err != nil {
			out = append(out, path)
		}
	}

	return out, nil
}

// fill replaces variables by their values. ok is false if a value is missing. It keeps the variables that mount knows.
func (at Machine) fill(text string) (filled string, ok bool) {
	ok = true
	filled = manifest.Expand(text, func(name string) string {
		if manifest.KnownVariable(name) {
			return "${" + name + "}"
		}

		v := at.Values[name]
		if v == "" {
			ok = false
		}

		return v
	})

	return filled, ok
}

// ports are the default ports of URL schemes.
var ports = map[string]string{
	"http": "80", "ws": "80", "https": "443", "wss": "443", "postgres": "5432", "postgresql": "5432", "mysql": "3306", "redis": "6379", "rediss": "6379",
	"mongodb": "27017", "bolt": "7687", "bolt+s": "7687", "neo4j": "7687", "neo4j+s": "7687", "amqp": "5672", "amqps": "5671", "clickhouse": "9000",
}

// hostsOf returns the rules for the hosts in a value: fields with addresses, a URL, or host:port.
func hostsOf(text string) ([]string, error) {
	if compoundRE.MatchString(text) {
		if rules := hostsInFields(text); len(rules) > 0 {
			return rules, nil
		}
	}

	return hostsOfURL(text)
}

// hostsOfURL returns the rules for a URL, which can name several hosts, or for host:port.
func hostsOfURL(text string) ([]string, error) {
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok {
		_, err := egress.ParseRule(text)
		return []string{text}, err
	}

	authority, _, _ := strings.Cut(rest, "/")

	authority, _, _ = strings.Cut(authority, "?")
	if i := strings.LastIndexByte(authority, '@'); i >= 0 {
		authority = authority[i+1:] // Passwords can contain any character.
	}

	var out []string

	for host := range strings.SplitSeq(authority, ",") {
		u := url.URL{Host: host}

		port := u.Port()
		if port == "" {
			port = ports[strings.ToLower(scheme)]
		}

		rule := net.JoinHostPort(u.Hostname(), port)
		if _, err := egress.ParseRule(rule); err != nil {
			return nil, core.Errorf(core.Invalid, "it has no host and port")
		}

		if u.Hostname() == "*" {
			return nil, core.Errorf(core.Invalid, "it has no host and port")
		}

		if !slices.Contains(out, rule) {
			out = append(out, rule)
		}
	}

	return out, nil
}
