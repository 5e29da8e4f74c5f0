package proof

import (
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Expired reports whether the last day of an exception is over.
func (e Exception) Expired(now time.Time) bool {
	return e.Until != "" && now.UTC().Format(time.DateOnly) > e.Until
}

func (p *Policy) exceptionLines(prefix string) (lines []string) {
	for _, e := range p.Exceptions {
		line := prefix + "exception from " + e.Rule + " for " + strings.TrimSpace(e.Server+" "+e.Version)
		if e.Until != "" {
			line += " until " + e.Until
		}

		lines = append(lines, line+" ("+e.Reason+")")
	}

	return lines
}

// RuleNamed returns the name of the rule that a text names in any case, or "".
func RuleNamed(text string) string {
	for _, rule := range slices.Concat(liftableRules(), fixedRules()) {
		if strings.EqualFold(rule, text) {
			return rule
		}
	}

	return ""
}

func liftableRules() []string { return slices.Concat(ruleNames(), managedRules()) }

// fixedRules have no exceptions.
func fixedRules() []string {
	return []string{RuleGrace, RuleRequired, RuleAllowed, RuleDenied, RuleTools, RuleValues, "inventory", "collector", "forbidSelfApproval"}
}

// AllExceptions returns the exceptions of all policies, each once.
func (r *Rules) AllExceptions() (all []Exception) {
	seen := map[Exception]bool{}

	for _, p := range r.All() {
		for _, e := range p.Exceptions {
			if !seen[e] {
				seen[e] = true
				all = append(all, e)
			}
		}
	}

	return all
}

// Except adds an exception to each policy that has its rule for its server. It replaces one for the same versions, which is how an
// exception is renewed. It fails with Invalid if there is no such policy.
func (r *Rules) Except(e Exception) error {
	if !slices.Contains(liftableRules(), e.Rule) {
		return core.Errorf(core.Invalid, "the rule %s has no exceptions", e.Rule).WithHint("change the rule itself")
	}

	replaced := func(old Exception) bool {
		return old.Rule == e.Rule && strings.EqualFold(old.Server, e.Server) && old.Version == e.Version
	}

	added := false

	for _, p := range r.All() {
		if slices.Contains(p.RuleNames(), e.Rule) && p.reaches(e.Server) {
			p.Exceptions = append(slices.DeleteFunc(p.Exceptions, replaced), e)
			added = true
		}
	}

	if !added {
		return core.Errorf(core.Invalid, "the exception would do nothing: %s has no rule %s for %.100s", r.Source, e.Rule, e.Server).
			WithHint("a refusal names its rule, and who set it")
	}

	return nil
}

// DeleteExceptions removes the exceptions for which a function returns true.
func (r *Rules) DeleteExceptions(unwanted func(*ManagedPolicy, Exception) bool) {
	for _, p := range r.All() {
		p.Exceptions = slices.DeleteFunc(p.Exceptions, func(e Exception) bool { return unwanted(p, e) })
	}
}
