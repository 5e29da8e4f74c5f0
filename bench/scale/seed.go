package main

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"strings"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/mcphub/mcphub/bench/synthetic"
)

// Rows that the store writes. SQL copies them, which is a hundred times as fast.
const (
	baseServers  = 2700
	baseVersions = 10_000
)

// additions give each server five tools, some of which are common. Each account gets a namespace and a key.
var additions = []string{
	`INSERT INTO capabilities (type, name, server_id) SELECT 'tool', 'tool_' || floor(exp(random() * 12)), id FROM servers, generate_series(1, 5)
		ON CONFLICT DO NOTHING`,
	`INSERT INTO accounts (id, name, email, password_hash, role, disabled, created_at)
		SELECT 'account-' || i, 'user' || i, 'user' || i || '@example.com', '', 'user', FALSE, i FROM generate_series(1, SIZE * 1000) i`,
	`INSERT INTO namespaces (scope, account_id, claimed_by, created_at) SELECT name, id, 'account', created_at FROM accounts`,
	`INSERT INTO tokens (id, account_id, kind, name, hash, prefix, scopes, family, created_at, expires_at, last_used, used)
		SELECT id, id, 'api_key', 'ci', id, 'mcph_', '', '', created_at, 0, 0, FALSE FROM accounts`,
	`INSERT INTO cursors (projector, seq) SELECT 'transparency-log', max(seq) FROM events`, // Signing them all would take most of the run.
	`VACUUM ANALYZE`,
	`CREATE SCHEMA seeded`,
}

// seed returns the URL of a filled database.
func seed(ctx context.Context, o options) (string, error) {
	u, err := url.Parse(o.postgres)
	if err != nil || o.postgres == "" {
		return "", fmt.Errorf(`-postgres is not a URL; try eval "$(scripts/services.sh env)"`)
	}

	name := fmt.Sprint("scale_", o.copies)
	u.Path = "/" + name

	if execute(ctx, u.String(), "COMMENT ON SCHEMA seeded IS 'The benchmark has filled this database.'") == nil {
		return u.String(), nil
	}

	if err := execute(ctx, o.postgres, "DROP DATABASE IF EXISTS "+name, "CREATE DATABASE "+name); err != nil {
		return "", err
	}

	if err := synthetic.Seed(ctx, u.String(), synthetic.Catalog(baseServers, baseVersions)); err != nil {
		return "", err
	}

	statements := []string{"SET session_replication_role = replica"} // The copies need no checks of foreign keys.

	for _, table := range []string{"servers", "versions", "version_texts", "events"} {
		statement, err := copying(ctx, u.String(), table)
		if err != nil {
			return "", err
		}

		statements = append(statements, statement)
	}

	statements = append(statements, additions...)
	for i := range statements {
		statements[i] = strings.ReplaceAll(statements[i], "SIZE", fmt.Sprint(o.copies))
	}

	return u.String(), execute(ctx, u.String(), statements...)
}

func execute(ctx context.Context, database string, statements ...string) error {
	db, err := sql.Open("pgx", database)
	if err != nil {
		return err
	}
	defer db.Close()

	db.SetMaxOpenConns(1)

	for _, s := range statements {
		if _, err := db.ExecContext(ctx, s); err != nil {
			return fmt.Errorf("%.60s: %w", s, err)
		}
	}

	return nil
}

// copying returns the statement that copies the rows of a table, with the number k of the copy in all names and IDs.
func copying(ctx context.Context, database, table string) (statement string, err error) {
	db, err := sql.Open("pgx", database)
	if err != nil {
		return "", err
	}
	defer db.Close()

	const numbered = `replace(replace(%s, 'owner', 'owner' || k || 'x'), '-0000-7000-', '-' || lpad(k::text, 4, '0') || '-7000-')`

	err = db.QueryRowContext(ctx, `SELECT format('INSERT INTO %I (%s) SELECT %s FROM generate_series(1, SIZE - 1) k, %I', $1::text,
		string_agg(quote_ident(column_name), ', '), string_agg(CASE
			WHEN column_name = 'claim' THEN 'claim || k'
			WHEN column_name = 'installs' THEN 'floor(exp(random() * 12))'
			WHEN column_name IN ('created_at', 'updated_at', 'published_at') THEN column_name || ' + k'
			WHEN data_type = 'text' THEN format($2, quote_ident(column_name))
			WHEN data_type = 'bytea' THEN format('decode(' || $2 || ', ''escape'')', format('encode(%I, ''escape'')', column_name))
			ELSE quote_ident(column_name) END, ', '), $1::text)
		FROM information_schema.columns WHERE table_name = $1 AND table_schema = 'public' AND column_name <> 'seq'`, table, numbered).Scan(&statement)

	return statement, err
}
