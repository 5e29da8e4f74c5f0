package sqlstore

import (
	"context"
	"database/sql"
	"slices"
	"strings"

	"github.com/uptrace/bun"
	"github.com/uptrace/bun/schema"

	"github.com/mcphub/mcphub/internal/core"
)

// dumper writes the rows of one table.
type dumper interface {
	name() string
	dump(ctx context.Context, db *bun.DB, tx bun.Tx, put func(row []byte) error) error
}

// dumpers returns all tables of the database. After a downgrade, that includes tables of a newer release. They are dumped too, so
// that the newer release can restore everything.
func (s *Store) dumpers(ctx context.Context, tx bun.Tx, version int64) (all []dumper, err error) {
	names, err := s.db.Tables(ctx, tx)
	if err != nil {
		return nil, err
	}

	for _, t := range allTables() {
		if i := slices.Index(names, t.name()); i >= 0 { // A later release may have dropped a table that is no longer used.
			all = append(all, t)
			names = slices.Delete(names, i, i+1)
		}
	}

	known, err := s.db.Migrations(migrations)
	if err != nil {
		return all, err
	}

	if version <= known[len(known)-1].Schema { // The schema is not newer, so other tables belong to another application.
		return all, nil
	}

	for _, name := range names {
		all = append(all, anyTable(name))
	}

	return all, nil
}

// anyTable dumps a table without a Go type for its rows, in the same format as with one.
type anyTable string

func (t anyTable) name() string { return string(t) }

func (t anyTable) dump(ctx context.Context, _ *bun.DB, tx bun.Tx, put func([]byte) error) error {
	rows, err := tx.QueryContext(ctx, "SELECT * FROM ? ORDER BY 1", bun.Ident(t))
	if err != nil {
		return err
	}
	defer rows.Close()

	columns, err := rows.ColumnTypes()
	if err != nil {
		return err
	}

	for rows.Next() {
		row, err := scanColumns(rows, columns)
		if err != nil {
			return err
		}

		if err := put(core.JSON(row)); err != nil {
			return err
		}
	}

	return rows.Err()
}

// scanColumns returns the values of the current row by column.
func scanColumns(rows *sql.Rows, columns []*sql.ColumnType) (map[string]any, error) {
	row := map[string]any{}
	values := make([]any, len(columns))
	for i, column := range columns {
		values[i] = valueFor(column)
		row[column.Name()] = values[i]
	}

	return row, rows.Scan(values...)
}

// addUnknown adds the columns of the current row that its Go type lacks to the encoded row.
func addUnknown(encoded []byte, known []*schema.Field, rows *sql.Rows, columns []*sql.ColumnType) ([]byte, error) {
	if len(columns) <= len(known) {
		return encoded, nil
	}

	row, err := scanColumns(rows, columns)
	if err != nil {
		return nil, err
	}

	for _, f := range known {
		delete(row, f.Name)
	}

	return slices.Concat(encoded[:len(encoded)-1], []byte(","), core.JSON(row)[1:]), nil
}

// valueFor returns where a value of a column is read into. SQLite stores booleans as numbers.
func valueFor(column *sql.ColumnType) any {
	if strings.HasPrefix(column.DatabaseTypeName(), "BOOL") {
		return new(*bool)
	}

	return new(any)
}
