package rules

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/restores"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// History returns the revisions, the approvals, the accepted findings, and the hub's restores in one list, the newest first. The last three
// are from the audit log, and last as long as it does.
func (s *Service) History(ctx context.Context, actor core.Actor, namespace string, offset, limit int) ([]wire.RulesEntry, error) {
	d, err := s.Notary.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	all, err := s.revisions(ctx, d, offset+limit)
	if err != nil {
		return nil, err
	}

	revised := map[int64]bool{}
	for _, entry := range all {
		revised[entry.At.UnixMicro()] = true
	}

	restored := restores.ActionAffected
	if namespace == "" {
		restored = core.ActionRestored
	}

	for _, start := range []string{approved.ActionGranted, approved.ActionRevoked, exceptions.Actions, notary.ActionPolicyChanged, restored} {
		events, err := s.newestEvents(ctx, d.Authority, start, offset+limit)
		if err != nil {
			return nil, err
		}

		for _, e := range events {
			if e.Action != notary.ActionPolicyChanged {
				all = append(all, entryOf(e))
			} else if !revised[e.At.UnixMicro()] {
				all = append(all, policyEntryOf(e))
			}
		}
	}

	slices.SortStableFunc(all, func(a, b wire.RulesEntry) int { return b.At.Compare(a.At) })

	page, _ := core.First(all[min(offset, len(all)):], limit) // The caller asks for one more, to learn of a next page.

	return page, nil
}

func (s *Service) revisions(ctx context.Context, d *notary.Draft, limit int) ([]wire.RulesEntry, error) {
	list, err := s.Notary.Revisions(ctx, d, 0, limit+1)
	if err != nil {
		return nil, err
	}

	entries := []wire.RulesEntry{}

	for i, r := range list {
		before := &proof.Rules{}
		if i+1 < len(list) {
			before = list[i+1].Parsed
		} else if i == limit {
			break
		}

		summary := fmt.Sprintf("Revision %d", r.Revision)
		if r.Restores != 0 {
			summary += fmt.Sprintf(" restores revision %d", r.Restores)
		}

		entries = append(entries, wire.RulesEntry{
			At:              r.CreatedAt,
			Author:          r.Author,
			Summary:         summary,
			Comment:         r.Comment,
			Revision:        r.Revision,
			RulesDifference: difference(before, r.Parsed),
		})
	}

	return entries, nil
}

// newestEvents returns up to limit events of an authority whose action has a start.
func (s *Service) newestEvents(ctx context.Context, a notary.Authority, start string, limit int) (found []core.Event, _ error) {
	q := core.EventQuery{Text: start, OfAccount: a.Subject(), Limit: registry.MaxEvents}

	for len(found) < limit {
		page, err := s.Store.SearchEvents(ctx, q)
		if err != nil {
			return nil, err
		}

		for _, e := range page {
			if strings.HasPrefix(e.Action, start) && e.Subject == a.Subject() {
				found = append(found, e)
			}
		}

		if len(page) < q.Limit {
			break
		}

		q.Before = page[len(page)-1].Seq
	}

	return found, nil
}

// policyEntryOf describes a change through the routes of earlier releases, which makes no revision.
func policyEntryOf(e core.Event) wire.RulesEntry {
	var before, after proof.Rules

	// The hub wrote this JSON, so it is valid.
	_ = json.Unmarshal(e.Before, &before.Policies)
	_ = json.Unmarshal(e.After, &after.Policies)

	return wire.RulesEntry{At: e.At, Author: e.ActorName, Summary: "Changed the rules for members", RulesDifference: difference(&before, &after)}
}

func entryOf(e core.Event) wire.RulesEntry {
	entry := wire.RulesEntry{At: e.At, Author: e.ActorName, Comment: e.Reason}

	var c approved.Change

	_ = json.Unmarshal(e.After, &c) // The hub wrote this JSON, so it is valid.

	switch e.Action {
	case approved.ActionGranted:
		whom := cmp.Or(strings.Join(c.Teams, ", "), "everyone")

		entry.Summary = fmt.Sprintf("Approved %s for %s until %s", strings.TrimSpace(c.Server+" "+c.Range), whom, c.Until)
		if c.Own {
			entry.Summary += ", on the approver's own request"
		}
	case core.ActionRestored, restores.ActionAffected:
		entry.Summary = restoreSummary(e)
		entry.Comment = "Later changes to rules, approvals, and exceptions were lost."
	case approved.ActionRevoked:
		entry.Summary = "Revoked the approval of " + e.Name
	case exceptions.Actions + "added":
		entry.Summary = "Added an exception for " + e.Name
	default:
		entry.Summary = "Removed the exception for " + e.Name
	}

	return entry
}

func restoreSummary(e core.Event) string {
	var details struct{ RestoredState time.Time }

	_ = json.Unmarshal(e.After, &details) // The hub wrote this JSON, so it is valid.

	if details.RestoredState.IsZero() {
		return "The hub was restored to an earlier state"
	}

	return "The hub was restored to its state of " + proof.ShowTime(details.RestoredState)
}
