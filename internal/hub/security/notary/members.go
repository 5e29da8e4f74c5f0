package notary

import (
	"context"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// bound are the rules of one authority that apply to the uploads and installs of its members.
type bound struct {
	Authority

	parts proof.Parts
}

// boundBy returns the enforced rules of the operator, and of the owners of namespaces.
func (s *Service) boundBy(ctx context.Context, namespaces []string) (all []bound, _ error) {
	authorities, err := s.AuthoritiesOf(ctx, namespaces)
	if err != nil {
		return nil, err
	}

	for _, a := range authorities {
		rules, err := s.RulesOf(ctx, a)
		if err != nil {
			return nil, err
		}

		if parts := rules.ForMembers().Enforced(); len(parts) > 0 {
			all = append(all, bound{a, parts})
		}
	}

	return all, nil
}

// policies returns the policies of all parts. Changing them changes the parts.
func (b bound) policies() (all []*proof.Policy) {
	for _, c := range b.parts {
		for _, p := range c.Policies {
			all = append(all, &p.Policy)
		}
	}

	return all
}

// policiesAbout returns the policies for an upload to a name.
func (s *Service) policiesAbout(ctx context.Context, name core.Name) (all []*proof.Policy, _ error) {
	rules, err := s.boundBy(ctx, []string{name.Scope()})
	if err != nil {
		return nil, err
	}

	for _, b := range rules {
		if _, err := s.FollowRenames(ctx, b.parts, name); err != nil {
			return nil, err
		}

		all = append(all, b.policies()...)
	}

	return all, nil
}

// PoliciesFor returns the rules that apply when an actor installs a server, as policies: the operator's, and those of the namespaces
// in which the actor has a role. They say nothing about other servers. v is nil if the version is not chosen yet.
func (s *Service) PoliciesFor(ctx context.Context, actor core.Actor, name core.Name, v *core.Version) (out []wire.HubPolicy, _ error) {
	rules, err := s.boundOf(ctx, actor)
	if err != nil {
		return nil, err
	}

	for _, b := range rules {
		former, err := s.FollowRenames(ctx, b.parts, name)
		if err != nil {
			return nil, err
		}

		if refusal := s.refusalOf(b.parts, name, v, former); refusal != nil {
			out = append(out, refusing(refusal))
			continue
		}

		sent, err := s.forClient(ctx, actor, b.Authority, b.policies(), name)
		if err != nil {
			return nil, err
		}

		out = append(out, sent...)
	}

	return out, nil
}

func (s *Service) boundOf(ctx context.Context, actor core.Actor) ([]bound, error) {
	namespaces, err := s.namespacesOf(ctx, actor)
	if err != nil {
		return nil, err
	}

	return s.boundBy(ctx, namespaces)
}

// refusalOf applies the rules about names and versions, which a policy cannot express.
func (s *Service) refusalOf(parts proof.Parts, name core.Name, v *core.Version, formerNames []string) *proof.Violation {
	if v == nil {
		return parts.RefusalOfName(proof.Server{Name: name.String(), Also: formerNames})
	}

	server := ServerOf(v)
	server.Also = append(server.Also, formerNames...)

	return parts.Decide(proof.Question{Server: server, Now: s.Now()}).Obstacle()
}

// refusing returns a policy that nothing passes, in any release of mcpm.
func refusing(v *proof.Violation) wire.HubPolicy {
	return wire.HubPolicy{
		Source:  v.Source,
		Rules:   core.JSON([]*proof.Policy{{RequireApproval: true}}),
		Refusal: &wire.Refusal{Rule: v.Rule, Why: v.Why},
	}
}

// forClient returns policies as clients get them for one server.
func (s *Service) forClient(ctx context.Context, actor core.Actor, a Authority, policies []*proof.Policy, name core.Name) (out []wire.HubPolicy, _ error) {
	for _, p := range policies {
		if !p.Applies(name.String()) {
			continue
		}

		one := wire.HubPolicy{Source: a.Source(), Rules: core.JSON([]*proof.Policy{p.For(name.String())})}

		if p.RequireApproval && s.Approver != nil {
			approved, err := s.Approver(ctx, actor, a.Key, name)
			if err != nil {
				return nil, err
			}

			one.Approved = core.JSON(approved)
		}

		out = append(out, one)
	}

	return out, nil
}

// PackagePolicies is PoliciesFor for a package that the hub does not have. Only the rules about names and approvals apply to those.
func (s *Service) PackagePolicies(ctx context.Context, actor core.Actor, target string) ([]wire.HubPolicy, error) {
	name, err := core.PackageName(core.Name(target).Package())
	if err != nil {
		return nil, err
	}

	rules, err := s.boundOf(ctx, actor)
	if err != nil {
		return nil, err
	}

	out := []wire.HubPolicy{}

	for _, b := range rules {
		if refusal := s.refusalOf(b.parts, name, nil, nil); refusal != nil {
			out = append(out, refusing(refusal))
			continue
		}

		sent, err := s.forClient(ctx, actor, b.Authority, onlyApprovals(b.policies()), name)
		if err != nil {
			return nil, err
		}

		out = append(out, sent...)
	}

	return out, nil
}

func onlyApprovals(policies []*proof.Policy) (out []*proof.Policy) {
	for _, p := range policies {
		if p.RequireApproval {
			exceptions := slices.DeleteFunc(p.Exceptions, func(e proof.Exception) bool { return e.Rule != proof.RuleApproval })
			out = append(out, &proof.Policy{Servers: p.Servers, RequireApproval: true, Exceptions: exceptions})
		}
	}

	return out
}

// CheckUpload is a registry.Condition. It refuses an upload that the rules of the operator or of its namespace would not
// let anyone install.
func (s *Service) CheckUpload(ctx context.Context, actor core.Actor, _ core.Permission, target string) error {
	version := registry.Uploading(ctx)
	if version == "" {
		return nil
	}

	name := core.Name(target)

	all, err := s.policiesAbout(ctx, name)
	if err != nil {
		return err
	}

	for _, p := range all {
		for _, v := range p.CheckUpload(name.String(), version, uploaderOf(actor, registry.CredentialOf(actor)), s.Now()) {
			if v.Exception == nil {
				return core.Errorf(core.Forbidden, "%s %s is refused: %s", name, version, v).
					WithHint("publish it as the rule requires, or ask %s for an exception", v.Source)
			}
		}
	}

	return nil
}

// SemverCheck returns the check for the rule requireSemver. breaks returns the breaking changes of a version that claims to be
// compatible with another.
func (s *Service) SemverCheck(breaks func(context.Context, *core.Version) (changes.List, string, error)) registry.VersionCheck {
	return func(ctx context.Context, v *core.Version) error {
		all, err := s.policiesAbout(ctx, v.Name)
		if err != nil {
			return err
		}

		i := slices.IndexFunc(all, func(p *proof.Policy) bool { return p.RequiresSemver(v.Name.String(), v.Version, s.Now()) })
		if i < 0 {
			return nil
		}

		list, old, err := breaks(ctx, v)
		if err != nil {
			return err
		}

		if len(list) == 0 {
			return nil
		}

		why := fmt.Sprintf("projects with ^%s would get it, but %s", old, list.Summary(3))

		return core.Errorf(core.Forbidden, "%s %s is refused: %s", v.Name, v.Version, proof.Violation{
			Source: all[i].Source,
			Rule:   proof.RuleSemver,
			Why:    why,
		}).
			WithHint("give it a number outside of that range, or ask %s for an exception", all[i].Source)
	}
}
