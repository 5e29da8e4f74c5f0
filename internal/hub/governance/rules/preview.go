package rules

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

const (
	maxShown    = 100  // maxShown limits each list of a preview.
	maxCompared = 1000 // maxCompared limits the servers of the catalog that a preview compares.
)

// Preview returns which servers, people, and machines a change would affect. It fails if saving the change would.
func (s *Service) Preview(ctx context.Context, actor core.Actor, namespace string, change wire.RulesChange) (*wire.RulesEffect, error) {
	d, err := s.Notary.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	next, err := s.Notary.Propose(ctx, d, change)
	if err != nil {
		return nil, err
	}

	p := &preview{Service: s, effects: map[effectKey]*wire.ServerEffect{}, people: map[string]bool{}}

	if err := p.compareMachines(ctx, d, next); err != nil {
		return nil, err
	}

	if err := p.compareCatalog(ctx, d, next); err != nil {
		return nil, err
	}

	if err := p.noteReach(ctx, d, next); err != nil {
		return nil, err
	}

	return p.result(difference(d.Current, next)), nil
}

// preview collects the effects of one change.
type preview struct {
	*Service

	effects  map[effectKey]*wire.ServerEffect
	people   map[string]bool
	machines []string
	notes    []string
}

type effectKey struct {
	name, version string
	byHand        bool
}

// comparison has the judges before and after a change.
type comparison struct{ before, after approved.Judges }

func (s *Service) newComparison(ctx context.Context, a notary.Authority, before, after *proof.Rules) (comparison, error) {
	others, err := s.Approved.JudgesOf(ctx, a.WithOperator()[1:], "", "")
	if err != nil {
		return comparison{}, err
	}

	old, err := s.Approved.NewJudge(ctx, a, before, nil, "")
	if err != nil {
		return comparison{}, err
	}

	next, err := s.Approved.NewJudge(ctx, a, after, nil, "")
	if err != nil {
		return comparison{}, err
	}

	return comparison{append(approved.Judges{old}, others...), append(approved.Judges{next}, others...)}, nil
}

// effectOn returns the effect on a version, or nil if there is none.
func (c comparison) effectOn(ctx context.Context, t *approved.Target) (*wire.ServerEffect, error) {
	before, err := c.before.Decide(ctx, t)
	if err != nil {
		return nil, err
	}

	after, err := c.after.Decide(ctx, t)
	if err != nil {
		return nil, err
	}

	effect := &wire.ServerEffect{RulesDecision: approved.Shown(t, after), Before: approved.Shown(t, before).Outcome}
	if effect.Outcome == effect.Before {
		return nil, nil
	}

	return effect, nil
}

// compareMachines compares the servers that machines report, under the rules that bind a machine without a login.
func (p *preview) compareMachines(ctx context.Context, d *notary.Draft, next *proof.Rules) error {
	c, err := p.newComparison(ctx, d.Authority, d.Current.WithoutPolicy(), next.WithoutPolicy())
	if err != nil {
		return err
	}

	fleet := inventory.FleetOf(d.Authority)

	ctx, err = p.Inventory.Viewing(ctx, fleet)
	if err != nil {
		return err
	}

	compared := map[machineUse]*wire.ServerEffect{}
	reporting := 0

	for m, err := range p.Inventory.Machines(ctx, fleet) {
		if err != nil {
			return err
		}

		reporting++

		if err := p.compareMachine(ctx, c, m, compared); err != nil {
			return err
		}
	}

	if reporting == 0 {
		p.notes = append(p.notes, "No machine reports its servers yet, so the hub can't tell who uses them.")
	}

	return nil
}

// machineUse has what a decision about a server on a machine depends on.
type machineUse struct {
	effectKey

	unconfined bool
}

func (p *preview) compareMachine(ctx context.Context, c comparison, m *inventory.Machine, compared map[machineUse]*wire.ServerEffect) error {
	affected := map[effectKey]bool{}

	for _, server := range m.Servers {
		if server.State == inventory.Removed {
			continue
		}

		use := machineUse{effectKey{server.Name, server.Version, server.ByHand}, !server.Sandbox}

		effect, known := compared[use]
		if !known {
			t, err := p.Approved.Reported(ctx, server.Name, server.Version, use.unconfined)
			if err != nil {
				return err
			}

			effect, err = c.effectOn(ctx, t)
			if err != nil {
				return err
			}

			compared[use] = effect
		}

		if effect == nil || affected[use.effectKey] {
			continue
		}

		affected[use.effectKey] = true
		p.effects[use.effectKey] = cmp.Or(p.effects[use.effectKey], effect)
		p.effects[use.effectKey].ByHand = server.ByHand
		p.effects[use.effectKey].Machines++
	}

	if len(affected) > 0 {
		p.people[m.User] = true
		p.machines = append(p.machines, m.Hostname)
	}

	return nil
}

// compareCatalog compares the latest versions of the servers that the author of the change can see.
func (p *preview) compareCatalog(ctx context.Context, d *notary.Draft, next *proof.Rules) error {
	c, err := p.newComparison(ctx, d.Authority, d.Current, next)
	if err != nil {
		return err
	}

	rows, err := p.Registry.Page(ctx, core.CatalogQuery{Limit: maxCompared + 1, Version: "latest"})
	if err != nil {
		return err
	}

	rows, more := core.First(rows, maxCompared)
	if more > 0 {
		p.notes = append(p.notes, fmt.Sprintf("Of the servers that no machine reports, only the first %s of the catalog were compared.", core.Thousands(maxCompared)))
	}

	for _, row := range rows {
		t, err := p.Approved.Named(ctx, row.Name.String(), row.Version)
		if err != nil {
			return err
		}

		effect, err := c.effectOn(ctx, t)
		if err != nil {
			return err
		}

		key := effectKey{name: t.Name.String(), version: t.Number}
		if effect != nil && p.effects[key] == nil {
			p.effects[key] = effect
		}
	}

	return nil
}

// noteReach says whom the rules bind, and which of their effects a preview cannot know.
func (p *preview) noteReach(ctx context.Context, d *notary.Draft, next *proof.Rules) error {
	whom := "everyone who installs from this hub"

	if d.Authority.Namespace != "" {
		members, err := p.Store.MembersOf(ctx, d.Authority.Key)
		if err != nil {
			return err
		}

		members = slices.DeleteFunc(members, func(m core.Member) bool { return m.Team() != "" })
		whom = "the " + core.Plural(len(members), "member") + " of " + d.Authority.Source() + " while they are signed in"
	}

	if next.Binds == proof.BindsMachines {
		p.notes = append(p.notes, "These rules bind only enrolled machines.")
	} else {
		p.notes = append(p.notes, "These rules bind enrolled machines, and "+whom+".")
	}

	if next.RequiresApproval() && len(p.effects) > 0 {
		p.notes = append(p.notes, "Approvals for teams were not counted.")
	}

	unseen := []string{proof.RulePermissions, proof.RuleGuard, proof.RuleTools, proof.RuleValues}
	for _, policy := range next.All() {
		if slices.ContainsFunc(policy.RuleNames(), func(rule string) bool { return slices.Contains(unseen, rule) }) {
			p.notes = append(p.notes, "Rules about permissions, tools, and values were not compared. They depend on each person's settings.")
			break
		}
	}

	return nil
}

func (p *preview) result(difference wire.RulesDifference) *wire.RulesEffect {
	servers := []wire.ServerEffect{}
	for _, effect := range p.effects {
		servers = append(servers, *effect)
	}

	slices.SortFunc(servers, func(a, b wire.ServerEffect) int {
		return cmp.Or(b.Machines-a.Machines, cmp.Compare(a.Server, b.Server), cmp.Compare(a.Version, b.Version))
	})
	slices.Sort(p.machines)

	out := &wire.RulesEffect{
		RulesDifference: difference,
		ServerCount:     len(servers),
		PeopleCount:     len(p.people),
		MachineCount:    len(p.machines),
		Notes:           p.notes,
	}

	// The counts say how much is left out.
	out.Servers, _ = core.First(servers, maxShown)
	out.People, _ = core.First(append([]string{}, slices.Sorted(maps.Keys(p.people))...), maxShown)
	out.Machines, _ = core.First(append([]string{}, p.machines...), maxShown)

	return out
}
