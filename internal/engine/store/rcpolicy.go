package store

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// policyVariable names a file with a policy, which a company puts on its machines.
const policyVariable = "MCPM_POLICY"

// readPolicy adds the policy in a file, unless file is "". A missing file is an error, since it would let everything pass.
func (s *Settings) readPolicy(file string) error {
	if file == "" {
		return nil
	}

	text, err := input.File(file, proof.MaxPolicy)
	if err != nil {
		return core.Errorf(core.Invalid, "%s: %s %v", policyVariable, file, err).WithHint("set %s to the path of a file with a policy", policyVariable)
	}

	return s.addPolicy(text, file)
}

func (s *Settings) addPolicy(text []byte, file string) error {
	policies, err := proof.ParsePolicies(text, file)
	if err != nil {
		return err
	}

	if slices.ContainsFunc(policies, func(p *proof.Policy) bool { return p.RequireSemver }) {
		return core.Errorf(core.Invalid, "the policy of %s has the rule %s, which only a hub can check", file, proof.RuleSemver).
			WithHint("move it to the rules of the organization or of the hub")
	}

	if slices.ContainsFunc(policies, func(p *proof.Policy) bool { return p.RequireApproval }) {
		return core.Errorf(core.Invalid, "the policy of %s has the rule %s, which needs a list on a hub", file, proof.RuleApproval).
			WithHint("move it to the policy or the managed configuration of the organization or of the hub")
	}

	s.Policies = append(s.Policies, policies...)

	return nil
}
