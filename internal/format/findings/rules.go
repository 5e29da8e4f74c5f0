package findings

import (
	"github.com/mcphub/mcphub/internal/core"
)

// never marks the rules whose findings are signs, however severe.
const never core.Risk = "never"

// provenFrom has the lowest severity at which the findings of a rule are proven. Below it, and with low confidence, they are to
// review. The name of a check stands for its other rules. The checks flow and behavior choose the list of a flaw in a tool's input
// themselves, so their entries for these only serve reports of earlier releases.
var provenFrom = map[string]core.Risk{
	"malicious-packages": core.Low,
	"recall":             core.Low,

	"text/override-instructions": core.High,
	"text/concealment":           core.High,
	"text/sensitive-files":       core.High,
	"text/context-harvest":       core.High,
	"text/exfiltration":          core.High,
	"text/run-command":           core.High,
	"text/hidden-instructions":   core.High,
	"text/encoded-instructions":  core.High,
	"text/invisible-characters":  core.High,
	"text/shadowing":             core.High,
	"text/skip-confirmation":     never,
	"text/tool-preference":       never,
	"text/tool-name":             never,
	"text/misleading-annotation": never,
	"text/leak-path":             never,
	"text/excessive-permissions": never,

	"secrets/token":       core.High,
	"secrets/private-key": core.High,
	"secrets/password":    never,
	"secrets/key-file":    never,

	"obfuscation/encoded-code":   core.High,
	"obfuscation/hidden-name":    core.High,
	"obfuscation/encoded-text":   core.High,
	"obfuscation/invisible-code": core.High,
	"obfuscation":                never,

	"install-scripts/harmful":    core.High,
	"install-scripts":            never,
	"autorun/harmful":            core.High,
	"autorun/agent-instructions": core.High,
	"autorun/settings":           core.High,
	"autorun":                    never,

	"malicious-code": core.High,
	"yara":           core.High,
	"clamav":         core.High,
	"typosquatting":  core.High,
	"ownership":      never,

	"flow/command-injection": core.High,
	"flow/code-injection":    core.High,
	"flow/sql-injection":     core.High,
	"flow":                   never,
	"semgrep":                never,
	"imported":               never,

	"behavior/decoy-leak":         core.Critical,
	"behavior/undeclared-host":    never,
	"behavior/undeclared-file":    never,
	"behavior/undeclared-program": never,
	"behavior/undeclared-tool":    never,
	"behavior/tools-changed":      never,
	"behavior/crash":              never,
	"behavior":                    core.High,
}

// listOfRule returns the list of a finding whose check has chosen none.
func (f Finding) listOfRule() List {
	least, known := provenFrom[f.Rule]
	if !known {
		least, known = provenFrom[f.Check()]
	}

	if !known {
		least = core.High
	}

	switch {
	case f.Advisory != "":
		return Proven
	case least == never, f.Confidence == Possible, f.Severity.Rank() < least.Rank():
		return ToReview
	default:
		return Proven
	}
}
