package notary

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Earlier releases had a policy for members and a managed configuration for machines. Both are now parts of the rules. This file reads
// what those releases stored, and serves their routes and commands.

// parseStored also reads what an earlier release has changed since this one last wrote.
func (d *Draft) parseStored() (*proof.Rules, error) {
	stored := &d.row.Value
	if stored.Document == nil {
		return mergeReleased(d.Authority, stored.Rules.Rules, d.policy.Value)
	}

	rules, err := proof.ParseRules(stored.Document, d.Authority.Source())
	if err != nil {
		return nil, err
	}

	if slices.Equal(stored.Policy, d.policy.Value) {
		return rules, nil
	}

	policies, err := proof.ParsePolicies(d.policy.Value, d.Authority.Source())
	if err != nil {
		return nil, err
	}

	return rules.WithPolicy(policies)
}

// mergeReleased returns rules with the same effect as a managed configuration and a policy. Both may be nil.
func mergeReleased(a Authority, configuration, policy json.RawMessage) (*proof.Rules, error) {
	rules := &proof.Rules{}
	rules.Source = a.Source()

	if configuration != nil {
		c, err := proof.ParseConfiguration(configuration, a.Source())
		if err != nil {
			return nil, err
		}

		rules, err = rules.WithConfiguration(c)
		if err != nil {
			return nil, err
		}
	}

	if policy == nil {
		return rules, nil
	}

	policies, err := proof.ParsePolicies(policy, a.Source())
	if err != nil {
		return nil, err
	}

	return rules.WithPolicy(policies)
}

// Policy returns the rules that bind only members.
func (s *Service) Policy(ctx context.Context, actor core.Actor, namespace string) (*wire.HubPolicy, error) {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	return d.shownAsPolicy(), nil
}

func (d *Draft) shownAsPolicy() *wire.HubPolicy {
	return &wire.HubPolicy{Source: d.Authority.Source(), Rules: core.JSON(d.Current.AsPolicy())}
}

// SetPolicy replaces the rules that bind only members. That is no revision, because programs count those of the configuration.
func (s *Service) SetPolicy(ctx context.Context, actor core.Actor, namespace string, text []byte) (*wire.HubPolicy, error) {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	policies, err := proof.ParsePolicies(text, d.Authority.Source())
	if err != nil {
		return nil, err
	}

	next, err := d.Current.WithPolicy(policies)
	if err != nil {
		return nil, err
	}

	if slices.Equal(core.JSON(next.AsPolicy()), core.JSON(d.Current.AsPolicy())) {
		return d.shownAsPolicy(), nil
	}

	if err := s.checkNew(ctx, d, next); err != nil {
		return nil, err
	}

	events := s.eventsOf(actor, d, next, "")
	d.replace(next)

	if err := s.writeRules(ctx, d, events); err != nil {
		return nil, err
	}

	return d.shownAsPolicy(), nil
}

// Configuration returns the rules as enrolled machines get them.
func (s *Service) Configuration(ctx context.Context, actor core.Actor, namespace string) (*wire.Rules, error) {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	return d.shownAsConfiguration(), nil
}

func (d *Draft) shownAsConfiguration() *wire.Rules { return d.shownAs(d.Current.ForMachines()) }

// ConfigurationHistory returns revisions as enrolled machines got them, the newest first.
func (s *Service) ConfigurationHistory(ctx context.Context, actor core.Actor, namespace string, offset, limit int) ([]wire.RulesRevision, error) {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	revisions, err := s.Revisions(ctx, d, offset, limit)
	if err != nil {
		return nil, err
	}

	list := []wire.RulesRevision{}

	for _, r := range revisions {
		r.Rules = core.JSON(r.Parsed.ForMachines())
		list = append(list, r.RulesRevision)
	}

	return list, nil
}

// Configure replaces the rules that enrolled machines get.
func (s *Service) Configure(ctx context.Context, actor core.Actor, namespace string, change wire.RulesChange) (*wire.Rules, error) {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	c, err := s.configurationAfter(ctx, d, change)
	if err != nil {
		return nil, err
	}

	if d.Revision() > 0 && slices.Equal(core.JSON(c), core.JSON(d.Current.ForMachines())) {
		return d.shownAsConfiguration(), nil
	}

	next, err := d.Current.WithConfiguration(c)
	if err != nil {
		return nil, err
	}

	if change.Restore == 0 {
		if err := s.checkNew(ctx, d, next); err != nil {
			return nil, err
		}
	}

	if err := s.save(ctx, actor, d, next, change); err != nil {
		return nil, err
	}

	return d.shownAsConfiguration(), nil
}

func (s *Service) configurationAfter(ctx context.Context, d *Draft, change wire.RulesChange) (*proof.Configuration, error) {
	if err := d.checkChange(change); err != nil {
		return nil, err
	}

	if change.Restore == 0 {
		return proof.ParseConfiguration(change.Rules, d.Authority.Source())
	}

	old, err := s.restored(ctx, d, change.Restore)
	if err != nil {
		return nil, err
	}

	return old.ForMachines(), nil
}

// ReplaceConfigurationCode is ReplaceCode with the answer of Configuration.
func (s *Service) ReplaceConfigurationCode(ctx context.Context, actor core.Actor, namespace string) (*wire.Rules, error) {
	if _, err := s.ReplaceCode(ctx, actor, namespace); err != nil {
		return nil, err
	}

	return s.Configuration(ctx, actor, namespace)
}
