package changes

import (
	"cmp"
	"maps"
	"net"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Versions compares what two versions declare. Their code may differ in ways that no manifest shows.
func Versions(old, new *manifest.Manifest) List {
	var l List

	if ListsTools(old, new) {
		l.capabilities(manifest.CapabilitiesOf(old), manifest.CapabilitiesOf(new))
	}

	for _, name := range slices.Sorted(maps.Keys(new.Servers)) { // Any entry can be started, and each can define a tool in its own way.
		if before, had := old.Servers[name]; had && len(old.Servers)+len(new.Servers) > 2 {
			was := entryOf(before)
			is := entryOf(new.Servers[name])
			if ListsTools(was, is) {
				l.capabilities(manifest.CapabilitiesOf(was), manifest.CapabilitiesOf(is))
			}
		}
	}

	l.permissions(cmp.Or(old.Permissions, &manifest.Permissions{}), cmp.Or(new.Permissions, &manifest.Permissions{}))
	l.sources(old, new)
	l.settings(old, new)
	l.systems(old, new)

	for _, name := range slices.Sorted(maps.Keys(new.Dependencies)) {
		if _, had := old.Dependencies[name]; !had {
			l.add(Risky, wire.PartPackage, name, "it now installs the server %s", name)
		}
	}

	return l.sorted()
}

// ListsTools reports whether both versions declare their capabilities, without which these can't be compared.
func ListsTools(old, new *manifest.Manifest) bool {
	return len(manifest.CapabilitiesOf(old)) > 0 && len(manifest.CapabilitiesOf(new)) > 0
}

func entryOf(s manifest.ServerSpec) *manifest.Manifest {
	return &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": s}}
}

// grant is one permission.
type grant struct{ kind, what string }

func grantsOf(p *manifest.Permissions) (all []grant) {
	for _, host := range cmp.Or(p.Network, &manifest.NetworkPermissions{}).Outbound {
		all = append(all, grant{"connect to", strings.ToLower(host)})
	}

	for _, f := range p.Filesystem {
		all = append(all, grant{f.Access, f.Path})
	}

	for _, name := range slices.Concat(p.Environment, p.Secrets) {
		all = append(all, grant{"see", name})
	}

	if p.Subprocess {
		all = append(all, grant{"start", "other programs"})
	}

	return all
}

// withoutRepeats removes the permissions that read like an earlier one, as the two rules for any website do.
func withoutRepeats(list []grant) []grant {
	seen := map[string]bool{}

	return slices.DeleteFunc(list, func(g grant) bool {
		repeats := seen[g.String()]
		seen[g.String()] = true

		return repeats
	})
}

// notCovered returns the permissions of a list that others do not cover.
func notCovered(list, others []grant) []grant {
	return withoutRepeats(slices.DeleteFunc(slices.Clone(list), func(g grant) bool {
		return slices.ContainsFunc(others, func(other grant) bool { return other.covers(g) })
	}))
}

// covers reports whether g allows all that other does. A host or port can be covered by a wildcard, and a path by a parent
// directory. Writing includes reading.
func (g grant) covers(other grant) bool {
	switch {
	case g == other:
		return true
	case g.kind == "connect to" && other.kind == g.kind:
		host, port, _ := net.SplitHostPort(g.what)
		theirs, theirPort, _ := net.SplitHostPort(other.what)

		// A wildcard does not reach addresses, which may be private.
		named := strings.Contains(theirs, ".") && net.ParseIP(theirs) == nil && !strings.Contains(theirs, "$")

		return host != "" && (port == theirPort || port == "*") && (host == theirs || (named && host[0] == '*' && strings.HasSuffix(theirs, host[1:])))
	case (g.kind == "write" && other.kind == "read") || (g.kind == other.kind && (g.kind == "write" || g.kind == "read")):
		return strings.HasPrefix(path.Clean(other.what)+"/", strings.TrimSuffix(path.Clean(g.what), "/")+"/")
	}

	return false
}

func (g grant) String() string {
	switch g.kind {
	case "connect to":
		return g.kind + " " + manifest.HostInWords(g.what)
	case "read", "write":
		return g.kind + " " + manifest.PathInWords(g.what)
	}

	return g.kind + " " + g.what
}

func (l *List) permissions(old, new *manifest.Permissions) {
	was := grantsOf(old)
	is := grantsOf(new)

	for _, g := range notCovered(is, was) {
		l.add(Risky, g.part(), g.what, "it may now %s", g)
	}

	for _, g := range notCovered(was, is) {
		l.add(Harmless, g.part(), g.what, "it may no longer %s", g)
	}
}

func (g grant) part() string {
	if g.kind == "connect to" {
		return wire.PartHost
	}

	return wire.PartPermission
}

// sourcesOf returns what each entry runs or connects to, without versions and paths.
func sourcesOf(m *manifest.Manifest) map[string]string {
	all := map[string]string{}

	for _, s := range m.Servers {
		address := s.URL
		if s.Remote != nil {
			address = s.Remote.URL
		}

		switch {
		case s.Package != nil:
			all[s.Package.RegistryType+":"+withoutVersion(s.Package.RegistryType, s.Package.Identifier)] = wire.PartPackage
		case address != "":
			all[hostOf(address)] = wire.PartHost
		default:
			all["a program on your machine"] = wire.PartPackage
		}
	}

	return all
}

// hostOf returns the host of an address. It also accepts addresses with variables, which are not valid URLs.
func hostOf(address string) string {
	if u, err := url.Parse(address); err == nil && u.Host != "" {
		address = u.Scheme + "://" + u.Host
	}

	host, _, _ := strings.Cut(strings.TrimPrefix(strings.Replace(address, "://", " ", 1), "https "), "/")

	return strings.ToLower(strings.Replace(host, " ", "://", 1))
}

// withoutVersion removes the tag of an image, and the release of an archive.
func withoutVersion(kind, identifier string) string {
	switch kind {
	case "oci":
		dir, name := path.Split(strings.Split(identifier, "@")[0])
		return dir + strings.Split(name, ":")[0]
	case "mcpb":
		if repository, _, ok := strings.Cut(identifier, "/releases/"); ok {
			return repository
		}

		return hostOf(identifier)
	}

	return identifier
}

func (l *List) sources(old, new *manifest.Manifest) {
	was := sourcesOf(old)
	is := sourcesOf(new)
	verbs := map[string]string{wire.PartHost: "at", wire.PartPackage: "as"}

	for _, source := range slices.Sorted(maps.Keys(is)) {
		if was[source] == "" {
			l.add(Risky, is[source], source, "it now runs %s %s", verbs[is[source]], source)
		}
	}

	for _, source := range slices.Sorted(maps.Keys(was)) {
		if is[source] == "" {
			l.add(Breaking, was[source], source, "it no longer runs %s %s", verbs[was[source]], source)
		}
	}
}

// settingsOf reports for each setting whether users must give it. Entries that are new in a version need no existing setup.
func settingsOf(m, old *manifest.Manifest) map[string]bool {
	all := map[string]bool{}

	for name, s := range m.Servers {
		_, had := old.Servers[name]

		for _, in := range values.Needed(m, s, ".", ".") {
			all[in.Name] = all[in.Name] || (in.Required && in.Default == "" && (had || len(m.Servers) == 1))
		}
	}

	return all
}

func (l *List) settings(old, new *manifest.Manifest) {
	was := settingsOf(old, old)
	is := settingsOf(new, old)

	for _, name := range slices.Sorted(maps.Keys(is)) {
		required, had := was[name]
		switch {
		case is[name] && !required:
			l.add(Breaking, wire.PartSetting, name, "it now needs the setting %s", name)
		case !had:
			l.add(Harmless, wire.PartSetting, name, "the setting %s is new", name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(was)) {
		if _, has := is[name]; !has {
			l.add(Harmless, wire.PartSetting, name, "the setting %s is no longer used", name)
		}
	}
}

func (l *List) systems(old, new *manifest.Manifest) {
	supports := func(m *manifest.Manifest, system string) bool {
		list := manifest.Systems(m)
		return len(list) == 0 || slices.Contains(list, system)
	}

	for _, system := range []string{"darwin", "linux", "windows"} {
		was, is := supports(old, system), supports(new, system)
		switch {
		case was && !is:
			l.add(Breaking, wire.PartPlatform, system, "it no longer runs on %s", system)
		case is && !was:
			l.add(Harmless, wire.PartPlatform, system, "it now runs on %s", system)
		}
	}
}
