// Package describe says in plain words what a manifest asks for and how its server is started.
package describe

import (
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Ask is one thing a server asks for, in a sentence.
type Ask struct{ Icon, Text string }

// Asks describes in plain words the permissions that a manifest declares.
func Asks(m *manifest.Manifest) []Ask {
	var out []Ask

	add := func(icon, format string, args ...any) { out = append(out, Ask{icon, fmt.Sprintf(format, args...)}) }

	for _, host := range remoteHosts(m) {
		text := "Remote server at %s. Data you send to it leaves your computer."
		if core.Loopback(host) {
			text = "Connects to a server at %s on your computer."
		}

		add("globe", text, host)
	}

	secrets := map[string]bool{}

	for _, in := range Inputs(m) {
		if in.Secret {
			secrets[in.Name] = true
		}
	}

	if p := m.Permissions; p != nil {
		if p.Network != nil {
			switch {
			case len(p.Network.Outbound) == 0:
				add("globe", "No network access.")
			case slices.Contains(p.Network.Outbound, "*:*"):
				add("globe", "Connects to any host.")
			case slices.Contains(p.Network.Outbound, "*:443"):
				add("globe", "Connects to %s.", core.List(manifest.HostsInWords(p.Network.Outbound)))
			default:
				add("globe", "Connects to %s only.", core.List(manifest.HostsInWords(p.Network.Outbound)))
			}
		}

		for _, f := range p.Filesystem {
			word := "Reads"
			if f.Access == "write" {
				word = "Reads and writes"
			}

			add("folder", "%s files in %s.", word, manifest.PathInWords(f.Path))
		}

		if len(p.Environment) > 0 {
			add("terminal", "Reads these environment variables: %s.", core.List(p.Environment))
		}

		for _, s := range p.Secrets {
			secrets[s] = true
		}

		if p.Subprocess {
			add("cpu", "Starts other programs.")
		}

		if limits := p.Resources.InWords(); len(limits) > 0 {
			add("gauge", "Uses up to %s.", core.List(limits))
		}
	}

	if len(secrets) > 0 {
		word := "secrets"
		if len(secrets) == 1 {
			word = "secret"
		}

		add("key-round", "Needs the %s %s.", word, core.List(slices.Sorted(maps.Keys(secrets))))
	}

	return out
}

// remoteHosts returns the hosts a server is reached at, when that is the only way to use it.
func remoteHosts(m *manifest.Manifest) []string {
	var out []string

	for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
		spec := m.Servers[key]

		address := spec.URL
		if spec.Remote != nil {
			address = spec.Remote.URL
		}

		u, err := url.Parse(address)
		if err == nil && u.Host != "" && !slices.Contains(out, u.Host) {
			out = append(out, u.Host)
		}
	}

	return out
}

// Input is a required or optional value that the user provides.
type Input struct {
	Name, Where, Type, Meaning, Default string
	Choices                             []string
	Required, Secret                    bool
}

// Inputs gathers the values a manifest asks for: its configuration, and what its packages and remotes name.
func Inputs(m *manifest.Manifest) []Input {
	var out []Input

	seen := map[string]bool{}

	add := func(in Input) {
		if in.Name == "" || seen[in.Name] {
			return
		}

		seen[in.Name] = true
		if in.Type == "" {
			in.Type = "string"
		}

		out = append(out, in)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Configuration)) {
		in := m.Configuration[name]
		add(Input{
			Name:     name,
			Where:    "configuration",
			Type:     in.Type,
			Meaning:  in.Description,
			Default:  in.Default,
			Choices:  in.Choices,
			Required: in.Required,
			Secret:   in.Secret,
		})
	}

	from := func(where, name string, in model.InputWithVariables) {
		if in.Value == "" || len(in.Variables) == 0 {
			if in.Value == "" {
				add(Input{name, where, string(in.Format), in.Description, in.Default, in.Choices, in.IsRequired, in.IsSecret})
			}

			return
		}

		for _, v := range slices.Sorted(maps.Keys(in.Variables)) {
			x := in.Variables[v]
			add(Input{v, where + " " + name, string(x.Format), x.Description, x.Default, x.Choices, x.IsRequired, x.IsSecret})
		}
	}
	transport := func(t model.Transport) {
		for _, h := range t.Headers {
			from("header", h.Name, h.InputWithVariables)
		}

		for _, v := range slices.Sorted(maps.Keys(t.Variables)) {
			x := t.Variables[v]
			add(Input{v, "address", string(x.Format), x.Description, x.Default, x.Choices, x.IsRequired, x.IsSecret})
		}
	}

	for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
		spec := m.Servers[key]
		if p := spec.Package; p != nil {
			for _, e := range p.EnvironmentVariables {
				from("environment variable", e.Name, e.InputWithVariables)
			}

			for _, a := range slices.Concat(p.RuntimeArguments, p.PackageArguments) {
				name := a.Name
				if name == "" {
					name = a.ValueHint
				}

				from("argument", name, a.InputWithVariables)
			}

			transport(p.Transport)
		}

		if spec.Remote != nil {
			transport(*spec.Remote)
		}
	}

	return out
}

// Needed says how many of the values have to be given.
func Needed(inputs []Input) string {
	n := 0

	for _, in := range inputs {
		if in.Required {
			n++
		}
	}

	switch n {
	case 0:
		return "all optional"
	case 1:
		if len(inputs) == 1 {
			return "required"
		}
	case len(inputs):
		return "all required"
	}

	return fmt.Sprintf("%d required", n)
}

// Way is one way to start or reach a server.
type Way struct{ Key, Kind, What, Transport string }

// Ways returns how a server can be started or reached, by key.
func Ways(m *manifest.Manifest) []Way {
	var out []Way

	for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
		spec := m.Servers[key]

		w := Way{Key: key, Transport: spec.Transport}
		switch {
		case spec.Package != nil:
			w.Kind = spec.Package.RegistryType
			w.What = spec.Package.Identifier
			w.Transport = spec.Package.Transport.Type
			if spec.Package.Version != "" {
				w.What += " " + spec.Package.Version
			}
		case spec.Remote != nil:
			w.Kind = "remote"
			w.What = spec.Remote.URL
			w.Transport = spec.Remote.Type
		case spec.URL != "":
			w.Kind = "remote"
			w.What = spec.URL
		default:
			w.Kind = "command"
			w.What = strings.Join(append([]string{spec.Command}, spec.Args...), " ")
		}

		if w.Transport == "" {
			w.Transport = "stdio"
		}

		out = append(out, w)
	}

	return out
}

// Sentence capitalizes a text, unless it begins with a name, and ends it with a period.
func Sentence(s string) string {
	s = strings.TrimSpace(s)
	if s == "" {
		return ""
	}

	if word, _, _ := strings.Cut(s, " "); !strings.ContainsAny(word, "@/") && !strings.HasPrefix(word, "mcp") {
		r := []rune(s)
		s = strings.ToUpper(string(r[0])) + string(r[1:])
	}

	if !strings.ContainsAny(s[len(s)-1:], ".!?") {
		s += "."
	}

	return s
}

// Undented removes the common indentation of all lines but the first. Descriptions that come from source code often have it.
func Undented(s string) string {
	lines := strings.Split(strings.TrimSpace(s), "\n")
	indent := func(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }
	common := math.MaxInt

	for _, line := range lines[1:] {
		if strings.TrimSpace(line) != "" {
			common = min(common, indent(line))
		}
	}

	for i, line := range lines[1:] {
		lines[i+1] = line[min(common, indent(line)):]
	}

	return strings.Join(lines, "\n")
}
