package sqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// recordRow is a row of the shared table records, or the standard columns of a named table.
type recordRow struct {
	bun.BaseModel `bun:"table:records,alias:r"`

	Kind      string `bun:"kind,pk"`
	Key       string `bun:"key,pk"`
	Owner     string `bun:"owner"`
	Data      string `bun:"data"`
	Revision  int64  `bun:"revision"`
	CreatedAt int64  `bun:"created_at"`
	ExpiresAt int64  `bun:"expires_at"`
	Position  int64  `bun:"position,scanonly"`
}

func (r *recordRow) hub(table, kind string) *core.Record {
	created := instant(r.CreatedAt)

	return &core.Record{
		Table:     table,
		Kind:      kind,
		Key:       r.Key,
		Owner:     r.Owner,
		Data:      []byte(r.Data),
		Revision:  r.Revision,
		CreatedAt: created,
		ExpiresAt: instant(r.ExpiresAt),
		Cursor:    core.Cursor{Value: r.Position, CreatedAt: created, Key: r.Key},
	}
}

const recordColumns = "key, owner, data, revision, created_at, expires_at"

const unexpired = "(expires_at = 0 OR expires_at > ?)"

// sqlTable returns the name of the SQL table for a core.Table.Name.
func sqlTable(table string) (string, error) {
	if table != "" && !slices.Contains(namedTables(), table) {
		return "", fmt.Errorf("sqlstore: no migration creates the table %q with {record} as its first column", table)
	}

	return cmp.Or(table, "records"), nil
}

// Record implements core.Records.
func (s *Store) Record(ctx context.Context, table, kind, key string) (*core.Record, error) {
	from, err := sqlTable(table)
	if err != nil {
		return nil, err
	}

	text := "SELECT " + recordColumns + " FROM " + from + " WHERE key = ? AND " + unexpired
	args := []any{key, s.stamp(0)}
	if table == "" {
		text = text + " AND kind = ?"
		args = append(args, kind)
	}

	row := new(recordRow)

	err = s.db.One(ctx, row, text, args...)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, core.Errorf(core.NotFound, "%s not found", kind) // The error leaves out the key, which can be a secret.
	}

	if err != nil {
		return nil, err
	}

	return row.hub(table, kind), nil
}

// selectRecords returns a statement with the conditions of a query.
func (s *Store) selectRecords(ctx context.Context, table, kind string, q core.Query) (*bun.SelectQuery, error) {
	from, err := sqlTable(table)
	if err != nil {
		return nil, err
	}

	if table == "" && q.Owner == "" {
		return nil, core.Errorf(core.Invalid, "records of the kind %q can only be listed by owner", kind).WithHint("give the core.Table a Name")
	}

	where := core.Columns{}
	maps.Copy(where, q.Where)

	if table == "" {
		where["kind"] = kind
	}

	if q.Owner != "" {
		where["owner"] = q.Owner
	}

	sel := s.db.Read.NewSelect().TableExpr(from+" AS t").Where(unexpired, s.stamp(0))

	for column, value := range where {
		if engine.Storable(value) {
			sel.Where("t.? = ?", bun.Ident(column), columnValue(value))
		} else {
			sel.Where("FALSE")
		}
	}

	if q.Visible {
		whereVisible(ctx, sel, "t.owner", "id")
	}

	return sel, nil
}

// columnValue returns a value of core.Columns as it is stored.
func columnValue(value any) any {
	if t, ok := value.(time.Time); ok {
		return micros(t)
	}

	return value
}

// Records implements core.Records.
func (s *Store) Records(ctx context.Context, table, kind string, q core.Query) ([]*core.Record, error) {
	if q.Limit < 1 {
		return nil, core.Errorf(core.Invalid, "a page of records needs a limit")
	}

	sel, err := s.selectRecords(ctx, table, kind, q)
	if err != nil {
		return nil, err
	}

	direction := "ASC"
	following := ">"
	if q.Descending {
		direction = "DESC"
		following = "<"
	}

	after := cmp.Or(q.After, &core.Cursor{})
	order := []string{"t.created_at", "t.key"}
	position := []any{micros(after.CreatedAt), after.Key}

	if q.OrderBy != "" {
		order = slices.Insert(order, 0, "t."+q.OrderBy)
		position = slices.Insert(position, 0, any(after.Value))
		sel.ColumnExpr("t.? AS position", bun.Ident(q.OrderBy))
	}

	var columns []any

	for _, column := range order {
		columns = append(columns, bun.Ident(column))
		sel.OrderExpr("? "+direction, bun.Ident(column))
	}

	if q.After != nil {
		sel.Where("(?) "+following+" (?)", bun.List(columns), bun.List(position))
	}

	var rows []recordRow
	if err := sel.ColumnExpr(recordColumns).Limit(int64(q.Limit)).Offset(int64(q.Offset)).Scan(ctx, &rows); err != nil {
		return nil, s.db.Fail(err)
	}

	out := make([]*core.Record, len(rows))
	for i := range rows {
		out[i] = rows[i].hub(table, kind)
	}

	return out, nil
}

// CountRecords implements core.Records.
func (s *Store) CountRecords(ctx context.Context, table, kind string, q core.Query) (n int, err error) {
	sel, err := s.selectRecords(ctx, table, kind, q)
	if err != nil {
		return 0, err
	}

	err = sel.ColumnExpr("count(*)").Scan(ctx, &n)

	return n, s.db.Fail(err)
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
	var jobs []*jobRow

	for _, c := range changes {
		if c.Job != nil {
			jobs = append(jobs, newJobRow(*c.Job, s.stamp(0)))
		} else if err := changeRecord(ctx, tx, c, s.stamp(0)); err != nil {
			return err
		}
	}

	return enqueue(ctx, tx, jobs...)
}

func changeRecord(ctx context.Context, tx bun.Tx, c core.RecordChange, now int64) error {
	if !engine.Storable(c.Key, c.Owner) {
		return core.Errorf(core.Invalid, "the key of the %s is not text", c.Kind)
	}

	table, err := sqlTable(c.Table)
	if err != nil {
		return err
	}

	res, err := recordQuery(tx, table, c, now).Exec(ctx)
	if err != nil {
		return err
	}

	n, err := res.RowsAffected()
	switch {
	case err != nil:
		return err
	case n == 0 && c.Revision == 0:
		return core.Errorf(core.Exists, "this %s already exists", c.Kind)
	case n == 0:
		return core.Errorf(core.Conflict, "the %s was changed in the meantime", c.Kind).WithHint("try again")
	}

	return nil
}

// recordQuery returns the statement for a change. It affects no row if the change lost a race.
func recordQuery(tx bun.Tx, table string, c core.RecordChange, now int64) *bun.RawQuery {
	primary := bun.Safe("key")
	key := []any{c.Key}
	if c.Table == "" {
		primary = "kind, key"
		key = []any{c.Kind, c.Key}
	}

	if c.Delete {
		return tx.NewRaw("DELETE FROM "+table+" WHERE (?) = (?) AND revision = ?", primary, bun.List(key), c.Revision)
	}

	columns := core.Columns{"owner": c.Owner, "data": string(c.Data), "expires_at": c.ExpiresAt, "revision": c.Revision + 1}
	if c.Revision == 0 {
		columns["created_at"] = now
	}

	maps.Copy(columns, c.Columns)

	var names, values, excluded []any

	for name, value := range columns {
		names = append(names, bun.Ident(name))
		values = append(values, columnValue(value))
		excluded = append(excluded, bun.Ident("excluded."+name))
	}

	if c.Revision > 0 {
		return tx.NewRaw("UPDATE "+table+" SET (?) = (?) WHERE (?) = (?) AND revision = ?", bun.List(names), bun.List(values), primary,
			bun.List(key), c.Revision)
	}

	// A new record replaces an expired one.
	return tx.NewRaw("INSERT INTO "+table+` AS t (?0, ?1) VALUES (?2, ?3) ON CONFLICT (?0) DO UPDATE SET (?1) = (?4)
		WHERE t.expires_at <> 0 AND t.expires_at <= ?5`, primary, bun.List(names), bun.List(key), bun.List(values), bun.List(excluded), now)
}

// PurgeExpired implements core.Records.
func (s *Store) PurgeExpired(ctx context.Context) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		b := engine.NewBatch(tx)

		for _, table := range append([]string{"records", "tokens"}, namedTables()...) {
			b.Addf("DELETE FROM "+table+" WHERE expires_at <> 0 AND expires_at <= ?", s.stamp(0))
		}

		b.Addf("DELETE FROM jobs WHERE (parked OR recurring) AND kind <> ?0 AND run_at <= ?1 AND lease_till <= ?1",
			core.JobPublish, micros(s.now().Add(-core.JobRetention)))
		b.Addf(`DELETE FROM namespaces WHERE released_at <> 0 AND released_at <= ?
			AND NOT EXISTS (SELECT 1 FROM accounts a WHERE a.id = substr(namespaces.account_id, 10))`, s.stamp(0))

		return b.Exec(ctx)
	})
}

// KeysOfKind implements core.RecordKeys.
func (s *Store) KeysOfKind(ctx context.Context, kind string) ([]string, error) {
	var keys []string

	err := s.db.Read.NewRaw("SELECT key FROM records WHERE kind = ? ORDER BY key", kind).Scan(ctx, &keys)

	return keys, s.db.Fail(err)
}
