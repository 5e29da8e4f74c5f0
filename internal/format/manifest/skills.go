package manifest

import (
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// SkillsCommand is the command of an entry that only has skills. It stands for the server that is built into mcpm.
const SkillsCommand = "mcpm-skills"

// skillPrefix starts the name of a resource that declares a skill. Skills have no list in a manifest, because released versions of
// mcpm would drop it, and then reject the manifest's digest.
const skillPrefix = "skill:"

// SkillsEntry returns the entry that serves the folder "skills" of a bundle.
func SkillsEntry() ServerSpec {
	return ServerSpec{Command: SkillsCommand, Args: []string{"${bundle}/skills"}}
}

// Declared returns what an item in one of the lists of a manifest stands for. kind is the type of the list.
func Declared(item core.Capability, kind core.CapabilityType) core.Capability {
	item.Type = kind

	name, marked := strings.CutPrefix(item.Name, skillPrefix)
	if kind == core.Resource && marked && name != "" && len(item.Schema) > 0 {
		item.Type = core.Skill
		item.Name = name
	}

	return item
}
