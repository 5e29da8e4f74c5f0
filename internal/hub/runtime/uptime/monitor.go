package uptime

import (
	"cmp"
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// never replaces a zero time in sorted columns, so that those rows come last.
var never = time.Date(9000, 1, 1, 0, 0, 0, 0, time.UTC)

// monitor is what the hub knows about the health of one server.
type monitor struct {
	VersionID string    `json:"versionId"`
	Scope     string    `json:"scope"`
	Endpoint  *endpoint `json:"endpoint,omitempty"` // Endpoint is nil unless the server is probed.
	Rarely    bool      `json:"rarely,omitempty"`   // Rarely is set for a mirrored server that was not installed from this hub.

	Start *wire.ServerStart `json:"start,omitempty"` // Start belongs to the version VersionID.

	State    core.Health `json:"state,omitempty"`
	Reason   string      `json:"reason,omitempty"`
	Since    time.Time   `json:"since,omitzero"`
	Protocol string      `json:"protocol,omitempty"`

	Last       core.Health `json:"last,omitempty"` // Last is the result of the last probe, which may not be confirmed yet.
	Streak     int         `json:"streak,omitempty"`
	StreakFrom time.Time   `json:"streakFrom,omitzero"` // StreakFrom is when probes began to work, to fail, or to have no result.
	CheckedAt  time.Time   `json:"checkedAt,omitzero"`
	Due        time.Time   `json:"due,omitzero"`
	AnsweredAt time.Time   `json:"answeredAt,omitzero"`
	Private    bool        `json:"private,omitempty"` // Private reports whether the last answer came from a private address.

	Outage      *wire.Incident `json:"outage,omitempty"`
	Planned     bool           `json:"planned,omitempty"` // The outage began during maintenance, so it was not announced.
	RecoveredAt time.Time      `json:"recoveredAt,omitzero"`

	Restored time.Time `json:"restored,omitzero"` // Restored is the last restore before the last probe.

	Open bool `json:"open,omitempty"` // When the server last worked, it listed its tools.

	Days Days `json:"days,omitempty"` // Days has the figures that are not in the time series yet.

	Hours hours `json:"hours,omitempty"`
}

func monitorTable(s *Service) core.Table[monitor] {
	return core.Table[monitor]{Store: s.Store, Kind: "monitor", Name: "monitors", Columns: func(m monitor) core.Columns {
		oldest := never
		if len(m.Days) > 0 {
			oldest = m.Days[0].Day
		}

		return core.Columns{"due_at": cmp.Or(m.Due, never), "answered_at": m.AnsweredAt, "oldest_day": oldest}
	}}
}

// change is one update of a monitor, with everything that is written in the same transaction.
type change struct {
	*monitor
	srv   *core.Server
	now   time.Time
	event core.Event
	with  []core.RecordChange
}

// maxRaces limits the attempts of an update that conflicts with concurrent updates.
const maxRaces = 5

// update calls fn with the current monitor of a server, and stores what it changed. Fn may be called again.
func (s *Service) update(ctx context.Context, serverID string, fn func(*change) error) (err error) {
	for range maxRaces {
		if err = s.tryUpdate(core.SeeingAll(ctx), serverID, fn); !core.LostRace(err) {
			break
		}
	}

	return err
}

func (s *Service) tryUpdate(ctx context.Context, serverID string, fn func(*change) error) error {
	row, err := monitorTable(s).GetOrNew(ctx, serverID)
	if err != nil {
		return err
	}

	srv, err := s.Store.Server(ctx, serverID)
	if err != nil {
		return err
	}

	before := string(core.JSON(row.Value))

	c := &change{monitor: &row.Value, srv: srv, now: s.Now()}
	if err := fn(c); err != nil {
		return err
	}

	nothingToWatch := row.Revision == 0 && c.Endpoint == nil && c.Start == nil
	if nothingToWatch || string(core.JSON(row.Value)) == before {
		return nil
	}

	row.Owner = serverID
	writes := append(c.with, monitorTable(s).Saving(row))

	if c.event.Action == "" && c.State.OrUnknown() != srv.Health.OrUnknown() {
		c.announce(core.ActionServerHealth, "The state of "+srv.Name.String()+" is now: "+c.State.Label()+".")
	}

	if c.event.Action == "" {
		return s.Store.WriteRecords(ctx, core.Event{}, writes...)
	}

	defer s.Registry.Changed()

	return s.Store.SetHealth(ctx, serverID, c.State, c.event, writes...)
}

func (c *change) announce(action, sentence string) {
	c.event = core.System("").Event(action, c.srv.ID, c.srv.Name.String())
	c.event.Reason = sentence
	c.event.Before = core.JSON(map[string]any{"health": c.srv.Health.OrUnknown()})
	c.event.After = core.JSON(map[string]any{"health": c.State.OrUnknown()})
}

func (c *change) setState(state core.Health, reason string, since time.Time) {
	if state != c.State {
		c.Since = since
	}

	c.State = state
	c.Reason = reason
}
