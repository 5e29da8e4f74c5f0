package text

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// InspectInstructions checks skills and other texts that are meant to instruct an agent, so only attacks count.
func InspectInstructions(subject string, texts ...string) (found []findings.Finding) {
	for _, f := range Inspect(subject, texts...) {
		if f.Severity.Rank() < core.High.Rank() {
			continue
		}

		if f.Rule == "text/run-command" {
			f.Severity = core.Medium
			f.Malicious = false
		}

		found = append(found, f)
	}

	return found
}

// isSkillFile reports whether a capability holds the text of a file that a scan has read. A listed skill has a schema.
func isSkillFile(c core.Capability) bool { return c.Type == core.Skill && len(c.Schema) == 0 }
