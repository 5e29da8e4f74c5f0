package changes

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
)

// Capabilities compares two complete lists of tools, prompts, resources, and skills.
func Capabilities(old, new []core.Capability) List {
	var l List

	l.capabilities(old, new)

	return l.sorted()
}

type key struct {
	kind core.CapabilityType
	name string
}

func byName(list []core.Capability) map[key]core.Capability {
	all := map[key]core.Capability{}
	for _, c := range list {
		all[key{c.Type, c.Name}] = c
	}

	return all
}

// capabilities adds the differences between two lists of capabilities. A new capability that shares a trait with a removed one
// counts as its renaming, and is compared with it.
func (l *List) capabilities(old, new []core.Capability, own ...string) {
	was := byName(old)
	is := byName(new)
	check := text.NewComparison(old, new, own...)

	gone := map[string]core.Capability{} // gone holds the removed capabilities by trait, see traitsOf.

	for _, c := range old {
		if _, stays := is[key{c.Type, c.Name}]; !stays && capability.Tells(c) {
			for _, trait := range traitsOf(c) {
				gone[trait] = c
			}
		}
	}

	onlyRead := slices.ContainsFunc(old, isTool) && !slices.ContainsFunc(old, func(c core.Capability) bool { return isTool(c) && !readOnly(c) })

	for _, c := range new {
		before, had := was[key{c.Type, c.Name}]

		for _, trait := range traitsOf(c) {
			former, found := gone[trait]
			if _, taken := is[key{former.Type, former.Name}]; found && !had && !taken {
				before = former
				had = true
				is[key{former.Type, former.Name}] = c
				l.addCapabilityChange(former, Breaking, "was renamed to "+c.Name)
			}
		}

		if had {
			l.changed(before, c)
		} else {
			l.added(c, onlyRead)
		}

		for _, f := range check.NewFindings(before, c) {
			l.addCapabilityChange(c, Risky, flagged+f.Message)
		}
	}

	for _, c := range old {
		if _, stays := is[key{c.Type, c.Name}]; !stays {
			l.addCapabilityChange(c, Breaking, "was removed")
		}
	}
}

// traitsOf returns what identifies a capability under another name: its description, its address, or the letters of its name.
func traitsOf(c core.Capability) (traits []string) {
	for kind, value := range []string{c.Description, c.URI, text.Letters(c.Name)} {
		if value != "" {
			traits = append(traits, string(rune('0'+kind))+string(c.Type)+value)
		}
	}

	return traits
}

func (l *List) addCapabilityChange(c core.Capability, class, what string) {
	l.add(class, string(c.Type), c.Name, "the %s %s %s", c.Type, c.Name, what)
}

func isTool(c core.Capability) bool   { return c.Type == core.Tool }
func readOnly(c core.Capability) bool { return c.Annotations != nil && c.Annotations.ReadOnly }

func destructive(c core.Capability) bool {
	return c.Annotations != nil && c.Annotations.Destructive && !c.Annotations.ReadOnly
}

func (l *List) added(c core.Capability, onlyRead bool) {
	harm := text.Harm(c)

	switch {
	case c.Type == core.Skill:
		l.addCapabilityChange(c, Risky, "is new")
	case destructive(c):
		l.addCapabilityChange(c, Risky, "is new, and is marked as destructive")
	case isTool(c) && !readOnly(c) && harm != "":
		l.addCapabilityChange(c, Risky, "is new, and "+harm)
	case isTool(c) && !readOnly(c) && onlyRead:
		l.addCapabilityChange(c, Risky, "is new, and is the first that is not read-only")
	default:
		l.addCapabilityChange(c, Harmless, "is new")
	}
}

// changed adds the differences between two editions of one capability: in its annotations, its URI, its schema, and its texts.
func (l *List) changed(old, new core.Capability) {
	if !capability.Tells(old) || !capability.Tells(new) { // A manifest may list only names.
		return
	}

	if new.Type == core.Skill {
		l.changedSkill(old, new)
		return
	}

	count := len(*l)

	switch {
	case destructive(new) && old.Annotations == nil: // MCP already treats a tool without annotations as destructive.
		l.addCapabilityChange(new, Harmless, "now says that it is destructive, and said nothing before")
	case destructive(new) && !destructive(old):
		l.addCapabilityChange(new, Risky, "is now marked as destructive")
	case readOnly(old) && !readOnly(new):
		l.addCapabilityChange(new, Risky, "is no longer marked as read-only")
	case readOnly(new) && !readOnly(old):
		l.addCapabilityChange(new, Harmless, "is now marked as read-only")
	case destructive(old) && !destructive(new):
		l.addCapabilityChange(new, Harmless, "is no longer marked as destructive")
	}

	if old.URI != new.URI && old.URI != "" {
		l.addCapabilityChange(new, Breaking, "moved from "+old.URI+" to "+new.URI)
	}

	if (len(old.Schema) > 0 && len(new.Schema) > 0) || new.Type == core.Prompt {
		for _, d := range compareSchemas(old.Schema, new.Schema, false) {
			l.add(d.class, string(new.Type), new.Name, "in the %s %s, %s", new.Type, new.Name, d.text)
		}
	}

	switch {
	case old.Description != new.Description || old.Title != new.Title:
		l.addCapabilityChange(new, Harmless, Reworded)
	case count == len(*l) && !sameJSON(old.Schema, new.Schema):
		l.addCapabilityChange(new, Harmless, "has another schema that accepts the same calls")
	}
}

func sameJSON(a, b json.RawMessage) bool {
	if len(a) == 0 || len(b) == 0 || bytes.Equal(a, b) {
		return true
	}

	var x, y any

	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && bytes.Equal(core.JSON(x), core.JSON(y))
}
