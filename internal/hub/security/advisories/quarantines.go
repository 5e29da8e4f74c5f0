package advisories

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
)

// quarantine is a version that must not run.
type quarantine struct {
	ServerID string    `json:"serverId"`
	Version  string    `json:"version"`
	Reason   string    `json:"reason,omitempty"`
	At       time.Time `json:"at"`
}

// quarantineState is the last quarantine or release of a version on this hub.
type quarantineState struct {
	quarantine

	Released bool  `json:"released,omitempty"`
	Seq      int64 `json:"seq"` // Seq is the event that caused this state.
}

const (
	quarantinesCursor = "advisories.quarantines"
	eventPage         = 500
)

// quarantineTable has the ID of a version as key. It is derived from the event log, so it has every quarantine, whatever caused it.
func quarantineTable(s *Service) core.Table[quarantineState] {
	return core.Table[quarantineState]{Store: s.Store, Kind: "quarantine", Name: "quarantines"}
}

// allQuarantines returns the quarantines of this hub and of the hubs that it mirrors, the newest first. It returns those
// that ended if released is set, and otherwise those in force.
func (s *Service) allQuarantines(ctx context.Context, released bool) (all []quarantine, err error) {
	for row, err := range quarantineTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return nil, err
		}

		if row.Value.Released == released {
			all = append(all, row.Value.quarantine)
		}
	}

	sources, err := s.allUpstreams(ctx)
	if err != nil {
		return nil, err
	}

	for _, source := range sources {
		if released {
			all = append(all, source.Value.Released...)
		} else {
			all = append(all, source.Value.Quarantines...)
		}
	}

	slices.SortFunc(all, func(a, b quarantine) int {
		return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.ServerID, b.ServerID), cmp.Compare(a.Version, b.Version), cmp.Compare(a.Reason, b.Reason))
	})

	return all, nil
}

// versionChange is the Before or After of an event about a version.
type versionChange struct {
	VersionID string     `json:"versionId"`
	Version   string     `json:"version"`
	State     core.State `json:"state"`
	Message   string     `json:"message"`
}

// quarantineIn returns the new state of a version that an event quarantines or releases. A version that is unpublished
// from quarantine stays recalled.
func quarantineIn(ev core.Event) (after versionChange, ok bool) {
	if ev.Action != core.ActionOf(core.Quarantined) &&
		(!strings.HasPrefix(ev.Action, "version.") || !strings.Contains(string(ev.Before), string(core.Quarantined))) {
		return after, false
	}

	var before versionChange

	_ = json.Unmarshal(ev.Before, &before) // An imported version has no earlier state.

	if json.Unmarshal(ev.After, &after) != nil || after.VersionID == "" {
		return after, false
	}

	return after, after.State == core.Quarantined || (before.State == core.Quarantined && after.State.Fetchable()) //nolint:forbidigo // It looks for the end of a quarantine.
}

// outdatingActions lists the prefixes of actions that make the signed files outdated. Other changes, such as new versions, appear after
// rebuildAfter.
var outdatingActions = []string{
	"advisory.", "osv.", "trust.", actionSynced, exceptions.Actions, core.ActionServerUpdated, core.ActionServerRenamed, core.ActionRestored,
}

// catchUp drops the signed files that new events have made outdated. It applies their quarantines itself, so that a file
// never waits for the follower. The caller holds the mutex.
func (s *Service) catchUp(ctx context.Context) error {
	last, err := s.Store.LastEvent(ctx)
	if err != nil {
		return err
	}

	if last == s.tail.Seq {
		return nil
	}

	if last-s.tail.Seq > eventPage {
		cursor, err := s.Store.Cursor(ctx, quarantinesCursor)
		if err != nil {
			return err
		}

		s.tail.Seq = max(s.tail.Seq, cursor)
		clear(s.signed)
	}

	return s.tail.Read(ctx, s.Store, func(events []core.Event) error {
		if slices.ContainsFunc(events, outdatesFiles) {
			clear(s.signed)
		}

		return s.applyQuarantines(ctx, events)
	})
}

func outdatesFiles(ev core.Event) bool {
	_, isQuarantine := quarantineIn(ev)
	return isQuarantine || slices.ContainsFunc(outdatingActions, func(prefix string) bool { return strings.HasPrefix(ev.Action, prefix) })
}

func (s *Service) applyQuarantines(ctx context.Context, events []core.Event) error {
	for _, ev := range events {
		if after, ok := quarantineIn(ev); ok {
			if err := s.applyQuarantine(ctx, ev, after); err != nil {
				return err
			}
		}
	}

	return nil
}

// applyQuarantine stores the effect of an event, unless another hub has stored it or a later one.
func (s *Service) applyQuarantine(ctx context.Context, ev core.Event, after versionChange) error {
	v, err := s.Store.VersionByID(core.SeeingAll(ctx), after.VersionID)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}

	state := quarantineState{Seq: ev.Seq, Released: after.State != core.Quarantined}
	state.ServerID = v.ServerID
	state.Version = v.Version
	state.At = ev.At.UTC().Truncate(time.Second)

	if !state.Released {
		state.Reason = after.Message
	}

	for {
		row, err := quarantineTable(s).GetOrNew(ctx, v.ID)
		if err != nil {
			return err
		}

		if row.Value.Seq >= ev.Seq {
			return nil
		}

		row.Value = state

		if err := quarantineTable(s).Save(ctx, row, core.Event{}); !core.LostRace(err) {
			return err
		}
	}
}
