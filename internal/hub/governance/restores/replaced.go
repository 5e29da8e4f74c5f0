package restores

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

const (
	maxDecisions = 2000
	maxState     = 1 << 10 // A larger state is left out, since the whole list is one record.
)

// Replaced is the database that a restore has replaced. It is only read.
type Replaced interface {
	core.Records
	SearchEvents(ctx context.Context, q core.EventQuery) ([]core.Event, error)
}

// routine has the starts of the actions that no one needs to repeat. Any other action counts as a decision, so a new one is listed.
var routine = []string{
	"session.", "signin.", "signup.invited", "signup.revoked", "machine.changed", "machine.enrolled", "exposure.", "audit.", "osv.",
	"advisory_source.", "provenance.", "security.", "jobs.", "report.created", "account.exported", "application.registered",
	"server.created", "server.down", "server.failing", "server.health", "server.rated", "server.reception_changed", "server.recovered",
	"endpoint.held", "server.risky", "server.summarized", "version.in_review", "version.scanning", "version.submitted", "version.validating",
}

func isDecision(e core.Event) bool {
	switch {
	case e.Action == core.ActionTokenRevoked && e.Name == "login": // A restore ends all sessions.
		return false
	case e.Action == notary.ActionRotated: // The later keys are kept.
		return false
	case e.Action == core.ActionOf(core.Published): // Imports publish thousands. The end of a quarantine has the same action.
		return strings.Contains(string(e.Before), string(core.Quarantined))
	}

	return !slices.ContainsFunc(routine, func(start string) bool { return strings.HasPrefix(e.Action, start) })
}

// compare fills a review with the decisions that only the replaced database has, and takes over its signing keys and enrollment codes.
func (s *Service) compare(ctx context.Context, r *Review, replaced Replaced) error {
	shared, err := s.collectLost(ctx, r, replaced)
	if err != nil {
		return err
	}

	r.KeysAdopted, err = notary.AdoptKeys(ctx, s.Store, replaced)
	if err != nil {
		return err
	}

	r.Decisions, err = s.adoptCodes(ctx, r.Decisions, replaced)
	if err != nil {
		return err
	}

	slices.Reverse(r.Decisions)

	// Without a shared event, the retention of the audit log may have deleted decisions, too.
	if shared == nil {
		return nil
	}

	trimmed, err := auditlog.CompleteSince(ctx, replaced)
	if err != nil {
		return err
	}

	r.Since = shared.At
	r.Exact = r.Omitted == 0 && !trimmed.After(shared.At)

	return nil
}

// adoptCodes takes over the replaced enrollment codes, and returns the decisions that are still lost.
func (s *Service) adoptCodes(ctx context.Context, decisions []core.Event, replaced Replaced) (lost []core.Event, _ error) {
	for _, e := range decisions {
		kept, err := s.adoptCode(ctx, e, replaced)
		if err != nil {
			return nil, err
		}

		if !kept {
			lost = append(lost, e)
		}
	}

	return lost, nil
}

func (s *Service) adoptCode(ctx context.Context, e core.Event, replaced Replaced) (kept bool, _ error) {
	if e.Action != notary.ActionCodeReplaced {
		return false, nil
	}

	kept, err := notary.AdoptCode(ctx, s.Store, replaced, e.Subject)
	if err != nil {
		return false, err
	}

	var change struct{ KeepsMachines bool }

	_ = json.Unmarshal(e.After, &change) // Earlier releases have neither this value nor codes of machines.

	if !change.KeepsMachines {
		return kept, nil
	}

	return kept, notary.AdoptMachines(ctx, s.Store, replaced, e.Subject)
}

// collectLost reads the replaced log backwards, and returns the newest event that both logs have, or nil.
func (s *Service) collectLost(ctx context.Context, r *Review, replaced Replaced) (*core.Event, error) {
	last, err := s.Store.LastEvent(ctx)
	if err != nil {
		return nil, err
	}

	for q := (core.EventQuery{Limit: registry.MaxEvents}); ; {
		page, err := replaced.SearchEvents(ctx, q)
		if err != nil {
			return nil, err
		}

		if len(page) == 0 {
			return nil, nil
		}

		for _, e := range page {
			shared, err := s.hasEvent(ctx, e, last)
			if err != nil {
				return nil, err
			}

			if shared {
				return &e, nil
			}

			r.addLost(e)
		}

		q.Before = page[len(page)-1].Seq
	}
}

// hasEvent compares more than the position, because a hub that ran before its restore was recorded has used positions again.
func (s *Service) hasEvent(ctx context.Context, e core.Event, last int64) (bool, error) {
	if e.Seq > last {
		return false, nil
	}

	ours, err := s.Store.EventsAfter(ctx, e.Seq-1, 1) //nolint:forbidigo // It reads one event.
	if err != nil {
		return false, err
	}

	return len(ours) == 1 && ours[0].Seq == e.Seq && ours[0].At.Equal(e.At) && ours[0].Action == e.Action, nil
}

func (r *Review) addLost(e core.Event) {
	if !isDecision(e) {
		return
	}

	if len(r.Decisions) == maxDecisions {
		r.Omitted++
		return
	}

	if len(e.Before)+len(e.After) > maxState {
		e.Before = nil
		e.After = nil
	}

	r.Decisions = append(r.Decisions, e)
}
