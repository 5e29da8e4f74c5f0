package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/backend/sqlstore/engine"
)

type recordRow struct {
	bun.BaseModel `bun:"table:records,alias:r"`

	Kind      string `bun:"kind,pk"`
	Key       string `bun:"key,pk"`
	Owner     string `bun:"owner"`
	Data      string `bun:"data"`
	Revision  int64  `bun:"revision"`
	CreatedAt int64  `bun:"created_at"`
	ExpiresAt int64  `bun:"expires_at"`
}

func (r *recordRow) hub() *core.Record {
	return &core.Record{Kind: r.Kind, Key: r.Key, Owner: r.Owner, Data: []byte(r.Data), Revision: r.Revision,
		CreatedAt: instant(r.CreatedAt), ExpiresAt: instant(r.ExpiresAt)}
}

const unexpired = "(expires_at = 0 OR expires_at > ?)"

// Record implements core.Records.
func (s *Store) Record(ctx context.Context, kind, key string) (*core.Record, error) {
	row := new(recordRow)

	err := s.db.One(ctx, row, "SELECT * FROM records WHERE kind = ? AND key = ? AND "+unexpired, kind, key, s.stamp(0))
	if errors.Is(err, sql.ErrNoRows) {
		return nil, core.Errorf(core.NotFound, "%s not found", kind) // keys can be secrets
	}

	if err != nil {
		return nil, err
	}

	return row.hub(), nil
}

// Records implements core.Records.
func (s *Store) Records(ctx context.Context, q core.RecordQuery) ([]*core.Record, error) {
	if q.Limit < 1 {
		return nil, core.Errorf(core.Invalid, "a page of records needs a limit")
	}

	if !engine.Storable(q.Owner, q.After) {
		return nil, nil
	}

	var rows []recordRow

	sel := s.db.Read.NewSelect().Model(&rows).Where("kind = ?", q.Kind).Where(unexpired, s.stamp(0)).Limit(int64(q.Limit))
	if q.After != "" {
		sel.Where("key > ?", q.After)
	}

	if q.Owner == "" {
		sel.Order("key")
	} else { // with the plain column, SQLite would walk through the whole kind to avoid sorting
		sel.Where("owner = ?", q.Owner).OrderExpr("key || ''")
	}

	if err := sel.Scan(ctx); err != nil {
		return nil, s.db.Fail(err)
	}

	out := make([]*core.Record, len(rows))
	for i := range rows {
		out[i] = rows[i].hub()
	}

	return out, nil
}

// WriteRecords implements core.Records.
func (s *Store) WriteRecords(ctx context.Context, ev core.Event, changes ...core.RecordChange) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		if err := s.changeRecords(ctx, tx, changes); err != nil {
			return err
		}

		return s.finish(ctx, engine.NewBatch(tx), ev)
	})
}

// finish appends an event, if it has an action, and runs the statements.
func (s *Store) finish(ctx context.Context, b *engine.Batch, ev core.Event) error {
	if ev.Action != "" {
		s.appendEvents(ctx, b, newEvent(ev, "", "", "", s.stamp(0)))
	}

	return b.Exec(ctx)
}

func (s *Store) changeRecords(ctx context.Context, tx bun.Tx, changes []core.RecordChange) error {
	for _, c := range changes {
		if !engine.Storable(c.Key, c.Owner) {
			return core.Errorf(core.Invalid, "the key of the %s is not text", c.Kind)
		}

		res, err := recordQuery(tx, c, s.stamp(0)).Exec(ctx)
		if err != nil {
			return err
		}

		switch n, err := res.RowsAffected(); {
		case err != nil:
			return err
		case n == 0 && c.Revision == 0:
			return core.Errorf(core.Exists, "this %s already exists", c.Kind)
		case n == 0:
			return core.Errorf(core.Conflict, "the %s was changed in the meantime", c.Kind).WithHint("try again")
		}
	}

	return nil
}

func recordQuery(tx bun.Tx, c core.RecordChange, now int64) *bun.RawQuery {
	switch {
	case c.Delete:
		return tx.NewRaw("DELETE FROM records WHERE kind = ? AND key = ? AND revision = ?", c.Kind, c.Key, c.Revision)
	case c.Revision > 0:
		return tx.NewRaw("UPDATE records SET owner = ?, data = ?, expires_at = ?, revision = revision + 1 WHERE kind = ? AND key = ? AND revision = ?",
			c.Owner, string(c.Data), micros(c.ExpiresAt), c.Kind, c.Key, c.Revision)
	}

	return tx.NewRaw(`INSERT INTO records (kind, key, owner, data, revision, created_at, expires_at) VALUES (?, ?, ?, ?, 1, ?, ?)
		ON CONFLICT (kind, key) DO UPDATE SET owner = excluded.owner, data = excluded.data, revision = 1, created_at = excluded.created_at,
		expires_at = excluded.expires_at WHERE records.expires_at <> 0 AND records.expires_at <= excluded.created_at`,
		c.Kind, c.Key, c.Owner, string(c.Data), now, micros(c.ExpiresAt))
}

// PurgeExpired implements core.Records.
func (s *Store) PurgeExpired(ctx context.Context) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		b := engine.NewBatch(tx)
		b.Addf("DELETE FROM records WHERE expires_at <> 0 AND expires_at <= ?", s.stamp(0))
		b.Addf(`DELETE FROM namespaces WHERE released_at <> 0 AND released_at <= ?
			AND NOT EXISTS (SELECT 1 FROM accounts a WHERE a.id = substr(namespaces.account_id, 10))`, s.stamp(0))
		b.Addf("DELETE FROM tokens WHERE expires_at <> 0 AND expires_at <= ?", s.stamp(0))

		return b.Exec(ctx)
	})
}
