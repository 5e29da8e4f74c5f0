package sqlstore

import (
	"context"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/backend/sqlstore/engine"
)

// SetHealth implements core.Healths.
func (s *Store) SetHealth(ctx context.Context, serverID string, h core.Health, ev core.Event, with ...core.RecordChange) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		if err := s.changeRecords(ctx, tx, with); err != nil {
			return err
		}

		b := engine.NewBatch(tx)
		b.Addf("UPDATE servers SET health = ? WHERE id = ?", string(h), serverID)

		return s.finish(ctx, b, ev)
	})
}
