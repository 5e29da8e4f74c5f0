package sqlstore

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"time"

	"github.com/uptrace/bun"
	"github.com/uptrace/bun/schema"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// A dump consists of lines of JSON: a header, then [table, row] for each row, then a footer with the number of rows,
// which reveals truncated dumps. The format is the same for all databases.

const dumpFormat = 1

type dumpHeader struct {
	Format int       `json:"mcphubDump"`
	Schema int64     `json:"schema"`
	At     time.Time `json:"at"`
}

type dumpFooter struct {
	Rows int64 `json:"rows"`
}

// allTables returns all tables, each before those that reference it.
func allTables() []table {
	all := slices.Clone(modelTables)
	for _, name := range namedTables() {
		all = append(all, namedTable(name))
	}

	return all
}

// modelTables are the tables that have a Go type for their rows.
var modelTables = []table{
	rowsOf[serverRow]{"servers"}, rowsOf[versionRow]{"versions"}, rowsOf[textRow]{"version_texts"},
	rowsOf[capabilityRow]{"capabilities"}, rowsOf[accountRow]{"accounts"}, rowsOf[namespaceRow]{"namespaces"},
	rowsOf[tokenRow]{"tokens"}, rowsOf[settingRow]{"settings"}, rowsOf[eventRow]{"events"},
	rowsOf[cursorRow]{"cursors"}, rowsOf[jobRow]{"jobs"}, rowsOf[replayRow]{"replays"},
	rowsOf[dayRow]{"installs_by_day"}, rowsOf[downloadRow]{"downloads_by_day"}, rowsOf[reportRow]{"reports"},
	rowsOf[recordRow]{"records"}, rowsOf[memberRow]{"members"}, rowsOf[shareRow]{"shares"}, rowsOf[redirectRow]{"redirects"},
	rowsOf[seriesRow]{"series"},
}

type table interface {
	dumper
	load(ctx context.Context, db *engine.DB, tx bun.Tx, rows [][]byte) error
}

type rowsOf[T any] struct{ table string }

func (r rowsOf[T]) name() string { return r.table }

func (r rowsOf[T]) dump(ctx context.Context, db *bun.DB, tx bun.Tx, put func([]byte) error) error {
	var model T

	sel := tx.NewSelect().Model(&model).ColumnExpr("*")
	for _, pk := range db.Table(typeOf[T]()).PKs {
		sel.Order(pk.Name)
	}

	if r.table == "jobs" {
		sel.Where("kind <> ?", core.JobEmail)
	}

	rows, err := sel.Rows(ctx)
	if err != nil {
		return err
	}
	defer rows.Close()

	columns, err := rows.ColumnTypes()
	if err != nil {
		return err
	}

	// A database of an earlier release lacks some columns, and that release refuses a dump that has them.
	fields := slices.DeleteFunc(slices.Clone(db.Table(typeOf[T]()).Fields), func(f *schema.Field) bool {
		return !slices.ContainsFunc(columns, func(c *sql.ColumnType) bool { return c.Name() == f.Name })
	})

	for rows.Next() {
		var row T
		if err := db.ScanRow(ctx, rows, &row); err != nil {
			return err
		}

		b, err := encodeRow(fields, &row)
		if err == nil {
			b, err = addUnknown(b, fields, rows, columns)
		}

		if err != nil {
			return err
		}

		if err := put(b); err != nil {
			return err
		}
	}

	return rows.Err()
}

func (r rowsOf[T]) load(ctx context.Context, db *engine.DB, tx bun.Tx, raw [][]byte) error {
	rows := make([]T, len(raw))
	for i, b := range raw {
		if err := decodeRow(db.Write, b, &rows[i]); err != nil {
			return core.Errorf(core.Invalid, "the dump has an invalid row of %s", r.table).WithCause(err)
		}
	}

	return loadModel(ctx, db, tx, r.table, &rows)
}

// loadModel inserts the rows of a dump.
func loadModel(ctx context.Context, db *engine.DB, tx bun.Tx, table string, rows any) error {
	_, err := tx.NewInsert().Model(rows).ModelTableExpr(table).Exec(ctx)
	if db.Refused(err) {
		return core.Errorf(core.Invalid, "the dump has inconsistent rows of %s", table).
			WithHint("the file was changed or truncated; use another dump").WithCause(err)
	}

	return err
}

// Dump writes a consistent snapshot of all records. Other requests may write meanwhile.
func (s *Store) Dump(ctx context.Context, w io.Writer) error {
	tx, err := s.db.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer tx.Rollback()

	schema, err := s.db.SchemaIn(ctx, tx)
	if err != nil {
		return err
	}

	tables, err := s.dumpers(ctx, tx, schema)
	if err != nil {
		return err
	}

	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)

	if err := enc.Encode(dumpHeader{Format: dumpFormat, Schema: schema, At: s.now().UTC()}); err != nil {
		return err
	}

	var n int64

	for _, t := range tables {
		err := t.dump(ctx, s.db.Read, tx, func(row []byte) error {
			n++
			return enc.Encode([]any{t.name(), json.RawMessage(row)})
		})
		if err != nil {
			return fmt.Errorf("sqlstore: dump %s: %w", t.name(), s.db.Fail(err))
		}
	}

	return enc.Encode(dumpFooter{Rows: n})
}

// Load restores a dump into an empty store, completely or not at all. It returns a Conflict error if the store has
// records or the dump has a newer schema, and an Invalid error if it is incomplete or not a dump.
func (s *Store) Load(ctx context.Context, r io.Reader) error {
	plan, err := s.db.Plan(ctx, migrations)
	if err != nil {
		return err
	}

	newest := plan.Program
	if plan.Database > newest { // This program could not fill the new columns.
		return core.Errorf(core.Conflict, "the database has schema version %d; this mcphub restores up to %d", plan.Database, newest).
			WithHint("use a newer mcphub, or a new database")
	}

	dec := json.NewDecoder(r)

	h, err := readHeader(dec)
	if err != nil {
		return err
	}

	if h.Schema > newest {
		return core.Errorf(core.Conflict, "the dump has schema version %d; this mcphub supports up to %d", h.Schema, newest).
			WithHint("use a newer mcphub")
	}

	return s.db.Tx(ctx, func(tx bun.Tx) error {
		for _, t := range allTables() {
			var some int
			if err := tx.NewRaw("SELECT count(*) FROM (SELECT 1 FROM ? LIMIT 1) AS x", bun.Ident(t.name())).Scan(ctx, &some); err != nil {
				return err
			}

			if some > 0 {
				return core.Errorf(core.Conflict, "the database is not empty: it has %s", t.name()).
					WithHint("load a dump into a new database")
			}
		}

		if err := s.loadRows(ctx, tx, dec); err != nil {
			return err
		}

		if err := fillNewColumns(ctx, tx, h.Schema); err != nil {
			return err
		}

		if h.Schema < tablesSchema {
			if err := s.upgrade(ctx, tx); err != nil {
				return err
			}
		}

		if s.db.SeqReset == "" {
			return nil
		}

		_, err := tx.NewRaw(s.db.SeqReset).Exec(ctx)

		return err
	})
}

var updateRE = regexp.MustCompile(`(?ms)^UPDATE .*?;$`)

// fillNewColumns reruns the UPDATE statements of the migrations that are newer than the dump's schema. They first ran on the empty
// database, before the dump's rows were loaded.
func fillNewColumns(ctx context.Context, tx bun.Tx, schema int64) error {
	files, err := fs.Glob(migrations, "migrations/*.sql")
	if err != nil {
		return err
	}

	for _, name := range files {
		if name < fmt.Sprintf("migrations/%04d", schema+1) {
			continue
		}

		text, err := migrations.ReadFile(name)
		if err != nil {
			return err
		}

		for _, statement := range updateRE.FindAllString(string(text), -1) {
			if _, err := tx.ExecContext(ctx, statement); err != nil {
				return err
			}
		}
	}

	return nil
}

// These constants limit the groups in which rows are inserted.
const (
	loadRows  = 200
	loadBytes = 1 << 20
)

func (s *Store) loadRows(ctx context.Context, tx bun.Tx, dec *json.Decoder) error {
	byName := map[string]table{}
	for _, t := range allTables() {
		byName[t.name()] = t
	}

	var (
		size    int
		current string
		group   [][]byte
	)

	flush := func() error {
		if len(group) == 0 {
			return nil
		}

		err := byName[current].load(ctx, s.db, tx, group)
		group = nil
		size = 0

		return err
	}

	err := eachRow(dec, func(name string, row []byte) error {
		if byName[name] == nil {
			return core.Errorf(core.Invalid, "the dump has the unknown table %.80q", name)
		}

		if name != current || len(group) >= loadRows || size >= loadBytes {
			if err := flush(); err != nil {
				return err
			}

			current = name
		}

		group = append(group, row)
		size += len(row)

		return nil
	})
	if err != nil {
		return err
	}

	return flush()
}
