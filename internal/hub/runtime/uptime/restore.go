package uptime

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func restoreTable(store core.Records) core.Table[time.Time] {
	return core.Table[time.Time]{Store: store, Kind: "restore of the uptime"}
}

// NotingRestore returns the change after which the time since the last heartbeat and the last probes counts as unobserved. The hub may
// have run for all of that time, and the restore has lost what it saw.
func NotingRestore(ctx context.Context, store core.Records, at time.Time) (core.RecordChange, error) {
	row, err := restoreTable(store).GetOrNew(ctx, Hub)
	if err != nil {
		return core.RecordChange{}, err
	}

	row.Value = at

	return restoreTable(store).Saving(row), nil
}

// LastRestore returns the time of the last restore, or zero.
func LastRestore(ctx context.Context, store core.Records) (time.Time, error) {
	row, err := restoreTable(store).GetOrNew(ctx, Hub)
	if err != nil {
		return time.Time{}, err
	}

	return row.Value, nil
}

// followRestore keeps the last result in a backup, and its incident, from lasting through the time that a restore has lost.
func (s *Service) followRestore(ctx context.Context, c *change) error {
	restored, err := LastRestore(ctx, s.Store)
	if err != nil {
		return err
	}

	if restored.Equal(c.Restored) {
		return nil
	}

	c.Restored = restored
	c.Last = ""
	c.Streak = 0

	if c.Outage == nil {
		return nil
	}

	c.Since = c.now

	return s.endOutage(ctx, c, c.CheckedAt)
}
