package policy

import (
	"fmt"

	"github.com/mcphub/mcphub/internal/format/proof"
)

// Manage adds the rules of a managed configuration. Like a project's, they only make the policy stricter, but they also switch
// the guard on. With warns, they change nothing, and Warning reports calls that they would affect.
func (p *Policy) Manage(g *proof.GuardRules, source string, warns bool) {
	s, err := rulesOf(g)
	if err != nil {
		return // The configuration was validated when it was read.
	}

	if warns {
		p.warned = append(p.warned, rules{named: s.tools, source: source})
		return
	}

	if p.setBy == nil {
		p.setBy = map[string]string{}
	}

	if s.changes == proof.NoChanges {
		p.Strict = true
	}

	if s.secrets != nil && *s.secrets >= p.Secrets {
		p.Secrets = *s.secrets
		p.setBy["secrets"] = source
	}

	if s.maxResult > 0 && s.maxResult <= p.MaxResult {
		p.MaxResult = s.maxResult
		p.setBy["maxResult"] = source
	}

	if s.timeout > 0 && s.timeout <= p.Timeout {
		p.Timeout = s.timeout
		p.setBy["timeout"] = source
	}

	// Managed rules come first. If the user has the same rule, a refusal then names the managed one, which the user cannot lift.
	p.Off = false
	p.files = append([]rules{{named: s.tools, source: source}}, p.files...)
}

const managedHint = "The user cannot change this rule; mcpm rules shows it"

// Where returns where the rule for a tool is set, and a hint for the user. The hint is usual, or managedHint for a managed rule.
func (p *Policy) Where(tool, usual string) (place, hint string) {
	if _, _, source := strictestRule(p.files, tool); source != "" {
		return "under guard in the rules of " + source, managedHint
	}

	return "under guard in .mcpmrc", usual
}

// Hint returns the usual hint about a setting, unless a managed configuration sets it.
func (p *Policy) Hint(setting, usual string) string {
	if source := p.setBy[setting]; source != "" {
		return fmt.Sprintf("This is the rule %q under guard in the rules of %s. %s", setting, source, managedHint)
	}

	return usual
}

// Warning returns what a configuration that only warns would do with a call, or "".
func (p *Policy) Warning(tool string) string {
	action, by, source := strictestRule(p.warned, tool)
	if action == Allow {
		return ""
	}

	effect := "be refused"
	if action == Ask {
		effect = "need your consent"
	}

	return fmt.Sprintf("calls of %s would %s (rule %q under guard in the rules of %s)", tool, effect, by, source)
}
