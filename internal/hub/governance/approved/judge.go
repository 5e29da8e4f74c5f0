package approved

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Judge answers whether one person may run a version under the rules of one authority, and why not. Every part of the hub that
// needs this answer asks a Judge, which applies the same checks as mcpm.
type Judge struct {
	Authority notary.Authority

	service    *Service
	rules      *proof.Rules
	parts      proof.Parts
	needsFacts bool
	approved   proof.Approvals
}

// NewJudge returns the judge for a member of some teams. With a name, it only knows the approvals of that server.
func (s *Service) NewJudge(ctx context.Context, a notary.Authority, rules *proof.Rules, teamIDs []string, name core.Name) (*Judge, error) {
	j := &Judge{Authority: a, service: s, rules: rules, parts: rules.Everywhere()}
	j.needsFacts = j.parts.NeedsFacts()

	if !j.parts.RequiresApproval() {
		return j, nil
	}

	var err error

	j.approved, err = s.approvalsFor(ctx, a.Key, teamIDs, name)

	return j, err
}

// Judges are the judges of all authorities over a person. A version must pass each.
type Judges []*Judge

// JudgesOf returns the judges with the current rules of authorities, for an account or for everyone with "".
func (s *Service) JudgesOf(ctx context.Context, authorities []notary.Authority, accountID string, name core.Name) (Judges, error) {
	teams, err := s.teamsOf(ctx, accountID)
	if err != nil {
		return nil, err
	}

	return s.judgesOfTeams(ctx, authorities, teams, name)
}

func (s *Service) judgesOfTeams(ctx context.Context, authorities []notary.Authority, teamIDs []string, name core.Name) (all Judges, _ error) {
	for _, a := range authorities {
		rules, err := s.Notary.RulesOf(ctx, a)
		if err != nil {
			return nil, err
		}

		j, err := s.NewJudge(ctx, a, rules, teamIDs, name)
		if err != nil {
			return nil, err
		}

		all = append(all, j)
	}

	return all, nil
}

// JudgesOver returns the judges of a version for an actor.
func (s *Service) JudgesOver(ctx context.Context, actor core.Actor, t *Target) (Judges, error) {
	authorities, err := s.Notary.AuthoritiesOver(ctx, actor)
	if err != nil {
		return nil, err
	}

	return s.JudgesOf(ctx, authorities, actor.AccountID, t.Name)
}

// Decide applies all rules to a version.
func (j *Judge) Decide(ctx context.Context, t *Target) (proof.Decision, error) {
	q := proof.Question{Server: t.policyServer(), Approved: j.approved, Unconfined: t.unconfined, Now: j.service.Now()}
	if t.Version == nil || !j.parts.Restrict() {
		return j.parts.Decide(q), nil
	}

	parts := j.rules.Everywhere() // These are changed for this server.

	former, err := j.service.Notary.FollowRenames(ctx, parts, t.Name)
	if err != nil {
		return proof.Decision{}, err
	}

	q.Server.Also = append(q.Server.Also, former...)

	if j.needsFacts && t.Withdrawn() == nil {
		q.Facts, err = j.service.Notary.Facts(ctx, t.Version)
		if err != nil {
			return proof.Decision{}, err
		}
	}

	d := parts.Decide(q)
	if t.installed { // mcpm only checks the age of a version when it installs it.
		d.Refusals = slices.DeleteFunc(d.Refusals, isAboutAge)
		d.Warnings = slices.DeleteFunc(d.Warnings, isAboutAge)
	}

	return d, nil
}

func isAboutAge(v proof.Violation) bool { return v.Rule == proof.RuleAge }

// Decide joins the decisions of all judges.
func (all Judges) Decide(ctx context.Context, t *Target) (joined proof.Decision, _ error) {
	for _, j := range all {
		d, err := j.Decide(ctx, t)
		if err != nil {
			return proof.Decision{}, err
		}

		joined.Refusals = append(joined.Refusals, d.Refusals...)
		joined.Warnings = append(joined.Warnings, d.Warnings...)
	}

	return joined, nil
}

// Enforcing returns the judges whose rules can refuse a version.
func (all Judges) Enforcing() Judges {
	return slices.DeleteFunc(slices.Clone(all), func(j *Judge) bool { return !j.parts.Enforced().Restrict() })
}

// RefuseAll reports whether the name of a server is enough to tell that no version may run.
func (all Judges) RefuseAll(name core.Name) bool {
	return slices.ContainsFunc(all, func(j *Judge) bool { return j.parts.RefusesAll(name.String(), j.approved) })
}

// Unapproving returns the authorities that require approval of a version, and have not approved it.
func (all Judges) Unapproving(ctx context.Context, t *Target) (authorities []notary.Authority, _ error) {
	for _, j := range all {
		d, err := j.Decide(ctx, t)
		if err != nil {
			return nil, err
		}

		if d.Unapproved() {
			authorities = append(authorities, j.Authority)
		}
	}

	return authorities, nil
}

// Shown returns a decision about a version for the API.
func Shown(t *Target, d proof.Decision) wire.RulesDecision {
	out := wire.RulesDecision{Server: t.Name.String(), Version: t.Number, Outcome: wire.Allowed}

	switch {
	case !d.Allowed():
		out.Outcome = wire.Refused
	case len(d.Warnings) > 0:
		out.Outcome = wire.Warned
	}

	for _, v := range slices.Concat(d.Refusals, d.Warnings) {
		out.Reasons = append(out.Reasons, v.String())
	}

	return out
}
