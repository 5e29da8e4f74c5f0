package advisories

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// quarantine is a version that must not run.
type quarantine struct {
	ServerID string    `json:"serverId"`
	Version  string    `json:"version"`
	Reason   string    `json:"reason,omitempty"`
	At       time.Time `json:"at"`
}

// quarantines are derived from the event log, so that each counts, whatever caused it. They are one record, because
// a list of records has a limit.
type quarantines struct {
	Seq      int64                 `json:"seq"`                // of the last event that changed them
	Versions map[string]quarantine `json:"versions"`           // by ID
	Released map[string]quarantine `json:"released,omitempty"` // by ID, with the time of the release
}

const (
	quarantinesKey = "all"
	cursorName     = "advisories.quarantines"
	eventPage      = 500
)

func (s *Service) quarantines() core.Table[quarantines] {
	return core.Table[quarantines]{Store: s.Store, Kind: "quarantined versions"}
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

	_ = json.Unmarshal(ev.Before, &before) // a version that is imported has none

	if json.Unmarshal(ev.After, &after) != nil || after.VersionID == "" {
		return after, false
	}

	return after, after.State == core.Quarantined || before.State == core.Quarantined && after.State.Fetchable()
}

// outdating are the starts of actions that can change the signed files. New versions and names wait for rebuildAfter.
var outdating = []string{"advisory.", "osv.", "trust.", actionSynced, core.ActionServerUpdated, core.ActionServerRenamed}

// follow reads new events.
func (s *Service) follow(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.catchUp(ctx)
}

// catchUp is follow for a caller that holds the lock.
func (s *Service) catchUp(ctx context.Context) (err error) {
	if s.seen == 0 {
		if s.seen, err = s.Store.Cursor(ctx, cursorName); err != nil {
			return err
		}
	}

	for {
		events, err := s.Store.EventsAfter(ctx, s.seen, eventPage)
		if err != nil || len(events) == 0 {
			return err
		}

		for _, ev := range events {
			after, isQuarantine := quarantineIn(ev)
			if isQuarantine {
				if err := s.apply(ctx, ev, after); err != nil {
					return err
				}
			}

			if isQuarantine || slices.ContainsFunc(outdating, func(start string) bool { return strings.HasPrefix(ev.Action, start) }) {
				clear(s.signed)
			}
		}

		// The cursor only shortens the next start, so it is written once for each page of events.
		last := events[len(events)-1].Seq
		if last/eventPage != s.seen/eventPage {
			if err := s.Store.SetCursor(ctx, cursorName, last); err != nil {
				return err
			}
		}

		if s.seen = last; len(events) < eventPage {
			return nil
		}
	}
}

// apply stores the effect of an event, unless another hub has done that.
func (s *Service) apply(ctx context.Context, ev core.Event, after versionChange) error {
	for {
		row, err := rowOrNew(ctx, s.quarantines(), quarantinesKey)
		if err != nil || row.Value.Seq >= ev.Seq {
			return err
		}

		if row.Value.Seq = ev.Seq; row.Value.Versions == nil {
			row.Value.Versions = map[string]quarantine{}
		}

		if q, ok := row.Value.Versions[after.VersionID]; ok && after.State != core.Quarantined {
			if row.Value.Released == nil {
				row.Value.Released = map[string]quarantine{}
			}

			row.Value.Released[after.VersionID] = quarantine{ServerID: q.ServerID, Version: q.Version, At: ev.At.UTC().Truncate(time.Second)}
		}

		delete(row.Value.Versions, after.VersionID)

		if after.State == core.Quarantined {
			v, err := s.Store.VersionByID(ctx, after.VersionID)
			if err != nil && core.KindOf(err) != core.NotFound {
				return err
			}

			if err == nil {
				delete(row.Value.Released, v.ID)
				row.Value.Versions[v.ID] = quarantine{v.ServerID, v.Version, after.Message, ev.At.UTC().Truncate(time.Second)}
			}
		}

		if err := s.quarantines().Save(ctx, row, core.Event{}); !lostRace(err) {
			return err
		}
	}
}
