// Package rules joins what an organization or the operator demands into one thing: the rules that the notary stores and signs, the
// approved servers, and the exceptions. It has their presets, their history, and the preview of a change.
package rules

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Accounts
	core.Members
	SearchEvents(ctx context.Context, q core.EventQuery) ([]core.Event, error)
}

// Service explains the rules of a hub. A namespace selects the rules of its owner, and "" those of the operator.
type Service struct {
	Store     Store
	Registry  *registry.Service
	Notary    *notary.Service
	Approved  *approved.Service
	Inventory *inventory.Service
}

// Decide says whether a person may run a version under the rules of a namespace and of the hub. Without a person, only the approvals
// for everyone count.
func (s *Service) Decide(ctx context.Context, actor core.Actor, namespace, person, server, version string) (*wire.RulesDecision, error) {
	a, err := s.Notary.Reader(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	member, err := s.member(ctx, a, person)
	if err != nil {
		return nil, err
	}

	t, err := s.Approved.Find(ctx, server, version)
	if err != nil {
		return nil, err
	}

	judges, err := s.Approved.JudgesOf(ctx, a.WithOperator(), member.ID, t.Name)
	if err != nil {
		return nil, err
	}

	decision, err := judges.Decide(ctx, t)
	if err != nil {
		return nil, err
	}

	shown := approved.Shown(t, decision)
	if refusal := t.Withdrawn(); refusal != nil {
		shown.Outcome = wire.Refused
		shown.Reasons = []string{refusal.Message}
	}

	if member.Disabled {
		shown.Outcome = wire.Refused
		shown.Reasons = append(shown.Reasons, "the account "+member.Name+" is disabled")
	}

	return &shown, nil
}

// member returns the account of a person whom an authority binds, or an empty one for "".
func (s *Service) member(ctx context.Context, a notary.Authority, person string) (*core.Account, error) {
	if person == "" {
		return &core.Account{}, nil
	}

	unknown := core.Errorf(core.NotFound, "%s has no member %.60q", a.Source(), person)

	account, err := s.Store.Account(ctx, strings.TrimPrefix(person, "@"))
	if core.KindOf(err) == core.NotFound {
		return nil, unknown
	}

	if err != nil {
		return nil, err
	}

	memberships, err := s.Store.MembershipsOf(ctx, account.ID)
	if err != nil {
		return nil, err
	}

	isMember := slices.ContainsFunc(memberships, func(m core.Member) bool { return m.GroupID == a.Key })
	if a.Namespace != "" && !isMember {
		return nil, unknown
	}

	return account, nil
}

func difference(before, after *proof.Rules) wire.RulesDifference {
	old := before.Lines()
	next := after.Lines()

	return wire.RulesDifference{Added: joinItems(without(next, old)), Removed: joinItems(without(old, next))}
}

// joinItems puts the items of one list, which follow each other, on one line.
func joinItems(lines []string) (joined []string) {
	previous := ""

	for _, line := range lines {
		key, item, isText := strings.Cut(line, `: "`)
		if isText && key == previous {
			joined[len(joined)-1] += `, "` + item
			continue
		}

		previous = key
		joined = append(joined, line)
	}

	return joined
}

func without(lines, others []string) []string {
	known := map[string]bool{}
	for _, line := range others {
		known[line] = true
	}

	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return known[line] })
}
