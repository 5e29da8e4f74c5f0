package changes

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
)

// SkillDefinition is what identifies the content of a skill.
type SkillDefinition struct {
	Name        string            `json:"name"` // Name is the URI of its SKILL.md.
	Frontmatter json.RawMessage   `json:"frontmatter,omitempty"`
	Files       map[string]string `json:"files,omitempty"`   // Files has the digest of each file, by URI.
	Dynamic     bool              `json:"dynamic,omitempty"` // Dynamic means that the server makes its files anew at each read.
}

// Skill compares two definitions of a skill. Every change is risky: a skill consists of orders for the model and of scripts, so no
// check can tell an attack from its purpose. old is nil for a new skill.
func Skill(old, new json.RawMessage) List {
	var (
		l       List
		was, is SkillDefinition
	)

	_ = json.Unmarshal(old, &was) // A skill that cannot be read counts as empty, so all of it is a change.
	_ = json.Unmarshal(new, &is)

	add := func(what string) { l.add(Risky, "skill", is.Name, "the skill %s %s", is.Name, what) }

	if is.Dynamic && !was.Dynamic {
		add("can change at any time, without a check")
	}

	if old == nil {
		add("is new")
		return l
	}

	if !sameJSON(was.Frontmatter, is.Frontmatter) {
		add("has another description or other settings")
	}

	for _, file := range slices.Sorted(maps.Keys(is.Files)) {
		if is.Files[file] != was.Files[file] {
			add("has a new or changed file: " + FileOfSkill(is.Name, file))
		}
	}

	if len(l) == 0 {
		add("has changed")
	}

	return l
}

// changedSkill adds the differences between two editions of a listed skill. As in Skill, all are risky.
func (l *List) changedSkill(old, new core.Capability) {
	if old.Description != new.Description {
		l.addCapabilityChange(new, Risky, "has another description")
	}

	for _, note := range capability.CompareSkills(old, new) {
		l.add(Risky, string(core.Skill), new.Name, "in the skill %s, the %s", new.Name, note.Text)
	}
}

// SkillDir returns the URI of the directory of a skill, with a slash at its end.
func SkillDir(skill string) string { return skill[:strings.LastIndex(skill, "/")+1] }

// FileOfSkill returns the path of a file within its skill.
func FileOfSkill(skill, file string) string { return strings.TrimPrefix(file, SkillDir(skill)) }
