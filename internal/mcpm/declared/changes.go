package declared

import (
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
)

// Difference is one difference: "+" added, "-" removed, "~" changed, "!" described differently.
type Difference struct{ Label, Mark, Text string }

// CapabilityChanges returns the differences between the tools, resources, and prompts of two versions. There are none if
// those of the new version are unknown; see UnknownTools.
func CapabilityChanges(old, new *manifest.Manifest) []Difference {
	if len(manifest.CapabilitiesOf(new)) == 0 {
		return nil
	}

	var lines []Difference

	for _, c := range append(capability.Compare(manifest.CapabilitiesOf(old), manifest.CapabilitiesOf(new)), changedEntries(old, new)...) {
		say := func(mark, text string) {
			if d := (Difference{string(c.Type) + "s", mark, text}); !slices.Contains(lines, d) {
				lines = append(lines, d)
			}
		}

		switch c.Kind {
		case capability.Added:
			say("+", c.Name)
			continue
		case capability.Removed:
			say("-", c.Name)
			continue
		}

		if len(c.Words) > 0 {
			say("!", c.Name+": description changed")
		}

		for _, n := range c.Notes {
			say("~", c.Name+": "+noteText(n))
		}
	}

	slices.SortStableFunc(lines, func(a, b Difference) int { return -strings.Compare(a.Label, b.Label) })

	return lines
}

// UnknownTools says why the tools of two versions cannot be compared, or returns "".
func UnknownTools(old, new *manifest.Manifest) string {
	if len(manifest.CapabilitiesOf(old)) == 0 || len(manifest.CapabilitiesOf(new)) > 0 {
		return ""
	}

	return "unknown for the new version; they are compared when it starts"
}

// changedEntries compares the tools of each entry of servers, because any entry can be started. It compares a new entry
// with all tools of the old version.
func changedEntries(old, new *manifest.Manifest) []capability.Change {
	var out []capability.Change

	for _, key := range slices.Sorted(maps.Keys(new.Servers)) {
		before := old
		if s, had := old.Servers[key]; had {
			before = &manifest.Manifest{Servers: map[string]manifest.ServerSpec{key: s}}
		}

		now := &manifest.Manifest{Servers: map[string]manifest.ServerSpec{key: new.Servers[key]}}
		for _, c := range capability.Compare(manifest.CapabilitiesOf(before), manifest.CapabilitiesOf(now)) {
			if c.Kind == capability.Changed {
				out = append(out, c)
			}
		}
	}

	return out
}

// SameTools describes what is unchanged when CapabilityChanges finds nothing. whole is false if the manifest lacks
// definitions of tools, whose descriptions may have changed.
func SameTools(m *manifest.Manifest) (text string, whole bool) {
	named := 0
	defined := 0

	for _, s := range m.Servers {
		if s.Capabilities == nil {
			continue
		}

		for _, t := range s.Capabilities.Tools {
			named++

			if len(t.Schema) > 0 {
				defined++
			}
		}
	}

	switch {
	case named == 0:
		return "no tools declared", false
	case defined < named:
		return "same tool names", false
	}

	return "same tools", true
}

func noteText(n capability.Note) string {
	switch {
	case n.Kind == capability.Added:
		return "new " + n.Text
	case n.Kind == capability.Removed:
		return n.Text + " removed"
	case n.Text == capability.OtherParts:
		return "input schema changed"
	}

	return n.Text
}

// NewMark marks a new permission.
const NewMark = "   NEW"

// PermissionChanges returns the permissions that a new version adds or removes.
func PermissionChanges(old, new *manifest.Manifest) []Difference {
	flat := func(m *manifest.Manifest) map[string]bool {
		out := map[string]bool{}

		for _, a := range Asks(m) {
			switch a.Kind {
			case "limits", "values": // InputChanges has the values.
				continue
			case "secrets":
				out[a.Kind+": "+a.Name] = true
				continue
			}

			for part := range strings.SplitSeq(a.Detail, ", ") {
				out[a.Kind+": "+part] = true
			}
		}

		return out
	}
	was := flat(old)
	is := flat(new)

	var lines []Difference

	for _, p := range slices.Sorted(maps.Keys(is)) {
		if !was[p] {
			lines = append(lines, Difference{"permissions", "+", p + NewMark})
		}
	}

	for _, p := range slices.Sorted(maps.Keys(was)) {
		if !is[p] {
			lines = append(lines, Difference{"permissions", "-", p})
		}
	}

	return lines
}

// PublisherChanges returns changes of a server's publisher or hub, because another person may have taken it over.
func PublisherChanges(old, new *store.Locked) []Difference {
	var lines []Difference
	if old.Registry != new.Registry && old.Registry != "" && new.Registry != "" {
		lines = append(lines, Difference{"registry", "!", core.OriginName(new.Registry) + "; " + old.Version + " came from " + core.OriginName(old.Registry)})
	}

	if old.Publisher != new.Publisher && old.Publisher != "" {
		is := new.Publisher
		was := old.Publisher + "'s"
		switch is {
		case store.Copied:
			is = "mirrored"
		case "":
			is = "unknown"
		}

		if old.Publisher == store.Copied {
			was = "mirrored"
		}

		lines = append(lines, Difference{"publisher", "!", is + "; " + old.Version + " was " + was})
	}

	return lines
}

// InputChanges returns the values that a new version adds or removes.
func InputChanges(old, new *manifest.Manifest) []Difference {
	values := func(m *manifest.Manifest) map[string]Ask {
		out := map[string]Ask{}

		for _, a := range Asks(m) {
			if a.Name != "" {
				out[a.Name] = a
			}
		}

		return out
	}
	was := values(old)
	is := values(new)

	var lines []Difference

	for _, name := range slices.Sorted(maps.Keys(is)) {
		before, had := was[name]
		switch {
		case !had && is[name].Required:
			lines = append(lines, Difference{"values", "+", name + ", required"})
		case !had:
			lines = append(lines, Difference{"values", "+", name})
		case is[name].Required && !before.Required:
			lines = append(lines, Difference{"values", "~", name + " is now required"})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(was)) {
		if _, has := is[name]; !has {
			lines = append(lines, Difference{"values", "-", name})
		}
	}

	return lines
}

// systems are the defaults for a server without platforms.
var systems = []string{"darwin", "linux", "windows"}

// SystemChanges returns the operating systems that only one of two versions supports.
func SystemChanges(old, new *manifest.Manifest) []Difference {
	of := func(m *manifest.Manifest) []string {
		if list := manifest.Systems(m); len(list) > 0 {
			return list
		}

		return systems
	}
	was := of(old)
	is := of(new)

	var lines []Difference

	for _, s := range systems {
		switch {
		case slices.Contains(was, s) && !slices.Contains(is, s):
			lines = append(lines, Difference{"platforms", "-", "runs on " + s})
		case slices.Contains(is, s) && !slices.Contains(was, s):
			lines = append(lines, Difference{"platforms", "+", "runs on " + s})
		}
	}

	return lines
}
