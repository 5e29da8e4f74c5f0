package manifest

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/spdx"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// runtimes maps package types to the runtime that they need.
var runtimes = map[string]string{
	model.RegistryTypeNPM: "node", model.RegistryTypePyPI: "python", model.RegistryTypeOCI: "docker",
	model.RegistryTypeCargo: "binary", model.RegistryTypeMCPB: "binary", model.RegistryTypeNuGet: "binary",
}

// Facts returns the facts of a version for lists and filters. hasBundle reports whether it has a bundle. The caller
// sets VersionID and State.
func Facts(m *Manifest, hasBundle bool) core.LatestFacts {
	types := map[string]bool{}
	transports := map[string]bool{}
	if hasBundle && m.HasCommand() {
		types["bundle"] = true
	}

	for _, s := range m.Servers {
		transports[s.transportOf()] = true
		p, ok := m.PackageOf(s)
		switch {
		case ok:
			types[p.RegistryType] = true
		case s.Remote != nil || s.URL != "":
			types["remote"] = true
		}
	}

	f := core.LatestFacts{
		Version:      m.Version,
		Runtime:      m.Runtime,
		PackageTypes: slices.Sorted(maps.Keys(types)),
		Transports:   slices.Sorted(maps.Keys(transports)),
	}
	if f.Runtime == "" {
		f.Runtime = m.guessRuntime()
	}

	return f.Counting(CapabilitiesOf(m))
}

// guessRuntime returns the runtime of the default entry, for manifests without one.
func (m *Manifest) guessRuntime() string {
	_, s, err := m.Entry("")
	if err != nil {
		return ""
	}

	if p, ok := m.PackageOf(s); ok {
		return runtimes[p.RegistryType]
	}

	switch {
	case s.Remote != nil || s.URL != "":
		return "remote"
	case s.Command == "node" || s.Command == "npx" || s.Command == "bunx":
		return "node"
	case s.Command == "python" || s.Command == "python3" || s.Command == "uv" || s.Command == "uvx":
		return "python"
	case s.Command == "docker" || s.Command == "podman":
		return "docker"
	}

	return ""
}

// CapabilitiesOf returns the capabilities of all entries: tools, resources, prompts, then skills, each sorted by name. For
// duplicates, it returns the one of the first entry by name.
func CapabilitiesOf(m *Manifest) []core.Capability {
	var out []core.Capability

	seen := map[string]bool{}
	add := func(list []core.Capability, kind core.CapabilityType) {
		for _, c := range list {
			c = Declared(c, kind)
			if key := string(c.Type) + "\x00" + c.Name; !seen[key] {
				seen[key] = true

				out = append(out, c)
			}
		}
	}

	for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
		if c := m.Servers[key].Capabilities; c != nil {
			add(c.Tools, core.Tool)
			add(c.Resources, core.Resource)
			add(c.Prompts, core.Prompt)
		}
	}

	rank := map[core.CapabilityType]int{core.Tool: 0, core.Resource: 1, core.Prompt: 2, core.Skill: 3}

	slices.SortStableFunc(out, func(a, b core.Capability) int {
		if d := rank[a.Type] - rank[b.Type]; d != 0 {
			return d
		}

		return cmp.Compare(a.Name, b.Name)
	})

	return out
}

// License returns an SPDX expression in its stored form: "mit" becomes MIT.
func License(s string) string { return spdx.Canonical(s) }

// Declare returns the capabilities that a server listed, sorted by name, for one of its entries.
func Declare(list []core.Capability) *Capabilities {
	c := &Capabilities{}

	for _, x := range list {
		kind := x.Type
		x.Type = ""

		switch kind {
		case core.Tool:
			c.Tools = append(c.Tools, x)
		case core.Resource:
			c.Resources = append(c.Resources, x)
		case core.Prompt:
			c.Prompts = append(c.Prompts, x)
		case core.Skill:
			x.Name = skillPrefix + x.Name
			c.Resources = append(c.Resources, x)
		}
	}

	for _, group := range [][]core.Capability{c.Tools, c.Resources, c.Prompts} {
		slices.SortFunc(group, func(a, b core.Capability) int { return strings.Compare(a.Name, b.Name) })
	}

	return c
}
