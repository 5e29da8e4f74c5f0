package engine

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"strings"
	"sync"

	"github.com/uptrace/bun"
	"github.com/uptrace/bun/schema"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// DB is an open database. It is safe for concurrent use.
type DB struct {
	Dialect
	Write *bun.DB
	Read  *bun.DB // Read is the same as Write on PostgreSQL; on SQLite it cannot write.

	log    *slog.Logger
	hot    sync.Map // hot maps queries to a *sql.Stmt on SQLite, and to their rebound text on PostgreSQL.
	pooled bool     // pooled reports whether each transaction may get another connection of PostgreSQL.

	observer  Observer   // observer is nil without traces.
	connector *connector // connector is nil for SQLite.
}

// Open opens the database at url, "sqlite:PATH" or "postgres://...". It fails with Invalid for any other url, and with
// Unavailable if it cannot connect. A relaxed database does not wait for the disk at each commit.
func Open(ctx context.Context, url string, log *slog.Logger, relaxed bool) (*DB, error) {
	db := &DB{log: log}

	var err error

	scheme, rest, _ := strings.Cut(url, ":")
	switch scheme {
	case "sqlite":
		err = db.openSQLite(rest, relaxed)
	case "postgres", "postgresql":
		err = db.openPostgres(url, relaxed)
	default:
		return nil, core.Errorf(core.Invalid, "database %q: unknown scheme", redact.Address(url)).
			WithHint("use sqlite:PATH or postgres://user@host/database")
	}

	if err != nil {
		return nil, err
	}

	if err := db.Ping(ctx); err != nil {
		db.Close()
		return nil, err
	}

	return db, nil
}

// newBun ignores columns that a newer release has added.
func newBun(pool *sql.DB, dialect schema.Dialect) *bun.DB {
	return bun.NewDB(pool, dialect, bun.WithDiscardUnknownColumns())
}

// Close closes all connections.
func (db *DB) Close() error {
	db.hot.Range(func(_, v any) bool {
		if st, ok := v.(*sql.Stmt); ok {
			st.Close()
		}

		return true
	})

	err := db.Write.Close()
	if db.Read != db.Write {
		if rerr := db.Read.Close(); err == nil {
			err = rerr
		}
	}

	return err
}

// Ping fails with Unavailable if the database does not answer or its disk is full.
func (db *DB) Ping(ctx context.Context) error {
	var one int

	err := db.Read.DB.QueryRowContext(context.WithValue(ctx, noWait{}, true), "SELECT 1").Scan(&one)
	switch {
	case err == nil:
		return nil
	case db.connector != nil && db.connector.outage() != nil: // Check this first, since waiting requests may hold all connections.
		err = cmp.Or(db.connector.outage(), err)
	case ctx.Err() != nil:
		err = ctx.Err()
	default:
		if f, _ := db.fault(err); f == faultFull {
			return db.Fail(err)
		}
	}

	return db.unavailableError(err)
}

// Tx runs fn in one write transaction and converts its errors. fn must not access the database in other ways: SQLite
// has only one connection for writing.
func (db *DB) Tx(ctx context.Context, fn func(tx bun.Tx) error) (err error) {
	defer db.observe(ctx, "TRANSACTION", db.clock(), &err)

	tx, err := db.Write.BeginTx(ctx, nil)
	if err != nil {
		return db.Fail(err)
	}
	defer tx.Rollback()

	if err := fn(tx); err != nil {
		return db.Fail(err)
	}

	return db.Fail(tx.Commit())
}

// Query runs a frequent query, with "?" for each argument. It caches prepared statements, so there must be a limited
// number of different query texts.
func (db *DB) Query(ctx context.Context, text string, args ...any) (rows *sql.Rows, err error) {
	defer db.observe(ctx, text, db.clock(), &err)

	known, ok := db.hot.Load(text)
	if !ok {
		prepared, err := db.prepare(ctx, db.Read.DB, text)
		if err != nil {
			return nil, db.Fail(err)
		}

		var lost bool
		known, lost = db.hot.LoadOrStore(text, prepared)
		if lost {
			if st, ok := prepared.(*sql.Stmt); ok {
				st.Close()
			}
		}
	}

	switch q := known.(type) {
	case *sql.Stmt:
		rows, err = q.QueryContext(ctx, args...)
	case string:
		rows, err = db.Read.DB.QueryContext(ctx, q, append(db.prepareArgs(), args...)...)
	}

	return rows, db.Fail(err)
}

// QueryFresh runs a query whose best plan depends on its arguments, such as a search for a part of a name. After five
// runs, PostgreSQL uses one generic plan for a prepared statement, which would scan all names.
func (db *DB) QueryFresh(ctx context.Context, text string, args ...any) (rows *sql.Rows, err error) {
	if db.freshArgs == nil {
		return db.Query(ctx, text, args...)
	}

	defer db.observe(ctx, text, db.clock(), &err)

	rows, err = db.Read.DB.QueryContext(ctx, rebind(text), append(db.freshArgs(), args...)...)

	return rows, db.Fail(err)
}

// One reads the single row of a frequent query. It returns sql.ErrNoRows if there is none.
func (db *DB) One(ctx context.Context, dest any, text string, args ...any) error {
	if !Storable(args...) {
		return sql.ErrNoRows
	}

	rows, err := db.Query(ctx, text, args...)
	if err != nil {
		return err
	}
	defer rows.Close()

	if !rows.Next() {
		if err := rows.Err(); err != nil {
			return db.Fail(err)
		}

		return sql.ErrNoRows
	}

	return db.Fail(db.Read.ScanRow(ctx, rows, dest))
}

// Number reads a number, or 0 if there is no row.
func (db *DB) Number(ctx context.Context, text string, args ...any) (n int64, err error) {
	err = db.One(ctx, &n, text, args...)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, nil
	}

	return n, err
}

// Snapshot begins a read transaction with a consistent view while others write.
func (db *DB) Snapshot(ctx context.Context) (bun.Tx, error) {
	tx, err := db.Read.BeginTx(ctx, db.snapshot)
	return tx, db.Fail(err)
}
