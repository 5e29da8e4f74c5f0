package sqlstore

import (
	"context"
	"time"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// WriteRestore implements restores.Store.
func (s *Store) WriteRestore(ctx context.Context, ev core.Event, leastSeq int64, changes ...core.RecordChange) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		if err := s.changeRecords(ctx, tx, changes); err != nil {
			return err
		}

		if _, err := tx.ExecContext(ctx, "DELETE FROM tokens WHERE kind <> ?", core.TokenAPIKey); err != nil {
			return err
		}

		return s.appendAt(ctx, tx, newEvent(ev, "", "", "", s.stamp(0)), leastSeq)
	})
}

// appendAt appends an event at a position, unless the log is already longer. Later events follow it.
func (s *Store) appendAt(ctx context.Context, tx bun.Tx, row eventRow, leastSeq int64) error {
	if s.db.EventLock != "" {
		if _, err := tx.ExecContext(ctx, s.db.EventLock); err != nil {
			return err
		}
	}

	var last int64
	if err := tx.NewRaw("SELECT coalesce(max(seq), 0) FROM events").Scan(ctx, &last); err != nil {
		return err
	}

	row.Seq = max(last+1, leastSeq)

	if _, err := tx.NewInsert().Model(&row).Exec(ctx); err != nil {
		return err
	}

	if s.db.SeqReset == "" {
		return nil
	}

	_, err := tx.NewRaw(s.db.SeqReset).Exec(ctx)

	return err
}

// DeleteTokens implements restores.Store.
func (s *Store) DeleteTokens(ctx context.Context, kind core.TokenKind, upTo time.Time, ev core.Event) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		b := engine.NewBatch(tx)
		b.Addf("DELETE FROM tokens WHERE kind = ? AND created_at <= ?", string(kind), micros(upTo))

		return s.finishAccess(ctx, b, ev)
	})
}
