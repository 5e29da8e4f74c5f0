package sqlstore_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/conform"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/storetest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// withMigration returns the migrations of this release, and a further one unless its text is empty.
func withMigration(t testing.TB, text string) fstest.MapFS {
	names, err := fs.Glob(sqlstore.Migrations, "migrations/*.sql")
	ok(t, err)

	files := fstest.MapFS{}

	for _, name := range names {
		data, err := sqlstore.Migrations.ReadFile(name)
		ok(t, err)

		files[name] = &fstest.MapFile{Data: data}
	}

	if text != "" {
		files[fmt.Sprintf("migrations/%04d_next.sql", len(names)+1)] = &fstest.MapFile{Data: []byte(text)}
	}

	return files
}

// migrateWith changes a database as a release with other migrations does.
func migrateWith(t testing.TB, url string, files fs.FS) {
	db, err := engine.Open(t.Context(), url, quiet.Log, true)
	ok(t, err)

	defer db.Close()

	ok(t, db.Migrate(t.Context(), files))
}

// nextRelease returns a migration that adds a table, and a column to every table.
func nextRelease(t testing.TB) string {
	db, err := engine.Open(t.Context(), sqliteURL(t), quiet.Log, true)
	ok(t, err)

	defer db.Close()

	ok(t, db.Migrate(t.Context(), sqlstore.Migrations))

	tables, err := db.Tables(t.Context(), db.Read.DB)
	ok(t, err)

	text := `CREATE TABLE gadgets (id {text} PRIMARY KEY, size BIGINT NOT NULL, lit BOOLEAN NOT NULL, picture {bytes});
		INSERT INTO gadgets VALUES ('lamp', 9007199254740993, true, NULL);`
	for _, table := range tables {
		text += "ALTER TABLE " + table + " ADD COLUMN added {text} NOT NULL DEFAULT 'later';\n"
	}

	return text
}

func sqliteURL(t testing.TB) string { return "sqlite:" + filepath.Join(t.TempDir(), "hub.db") }

func onBothDatabases(t *testing.T, test func(t *testing.T, url string)) {
	t.Run("sqlite", func(t *testing.T) { test(t, sqliteURL(t)) })
	t.Run("postgres", func(t *testing.T) { test(t, postgresURL(t)) })
}

func TestAllOperationsWorkOnTheNextSchema(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "repeats all tests of the store")

	template := filepath.Join(t.TempDir(), "hub.db")
	migrateWith(t, "sqlite:"+template, withMigration(t, nextRelease(t)))

	conform.Store(t, func(t *testing.T) conform.Backend {
		if strings.Contains(t.Name(), "/dump/") {
			t.Skip("only the newer release restores its schema; TestDumpOfANewerSchema covers dumps")
		}

		dir := t.TempDir()
		ok(t, os.CopyFS(dir, os.DirFS(filepath.Dir(template))))

		s, err := sqlstore.Open(t.Context(), "sqlite:"+filepath.Join(dir, "hub.db"), sqlstore.Options{Log: quiet.Log, Relaxed: true})
		ok(t, err)
		t.Cleanup(func() { s.Close() })

		return s
	})
}

// Statements that were prepared before the migration have another result afterwards.
func TestRunningStoreOutlivesAMigration(t *testing.T) {
	t.Parallel()

	onBothDatabases(t, func(t *testing.T, url string) {
		s := openAt(t, url)

		use := func(number string) {
			v := conform.Publish(t, s, "acme/db", number, "")

			_, err := s.Server(t.Context(), v.ServerID)
			ok(t, err)
			_, err = s.Version(t.Context(), v.ServerID, number, true)
			ok(t, err)
			_, err = s.EventsAfter(t.Context(), 0, 10)
			ok(t, err)
			ok(t, s.CheckSchema(t.Context()))
		}

		use("1.0.0")
		migrateWith(t, url, withMigration(t, nextRelease(t)))
		use("2.0.0")

		plan, err := sqlstore.PlanOf(t.Context(), url, quiet.Log)
		if err != nil || plan.Database != plan.Program+1 || plan.Oldest > releasedSchema || len(plan.Pending) > 0 {
			t.Errorf("%+v, %v", plan, err)
		}

		s = openAt(t, url)

		use("3.0.0")
	})
}

func TestSchemaForNewerProgramsOnly(t *testing.T) {
	t.Parallel()

	onBothDatabases(t, func(t *testing.T, url string) {
		running := openAt(t, url)
		schema, err := running.Schema(t.Context())
		ok(t, err)

		migrateWith(t, url, withMigration(t, fmt.Sprintf("-- Oldest schema: %d\nDROP TABLE replays;", schema+1)))

		_, err = sqlstore.Open(t.Context(), url, quiet)
		if still := running.CheckSchema(t.Context()); core.KindOf(err) != core.Conflict || core.KindOf(still) != core.Conflict {
			t.Errorf("a start: %v; a running store: %v", err, still)
		}
	})
}

func TestKeepSchema(t *testing.T) {
	t.Parallel()

	onBothDatabases(t, func(t *testing.T, url string) {
		older := withMigration(t, "")
		delete(older, slices.Max(slices.Collect(maps.Keys(older))))
		migrateWith(t, url, older)

		keep := sqlstore.Options{Log: quiet.Log, Schema: sqlstore.KeepSchema}
		if _, err := sqlstore.Open(t.Context(), url, keep); core.KindOf(err) != core.Conflict {
			t.Fatal(err)
		}

		_, err := sqlstore.Open(t.Context(), url, sqlstore.Options{Log: quiet.Log, Schema: sqlstore.CreateSchema})
		if core.KindOf(err) != core.Conflict {
			t.Fatalf("a command opened the database of an earlier release: %v", err)
		}

		asItIs, err := sqlstore.Open(t.Context(), url, sqlstore.Options{Log: quiet.Log, Schema: sqlstore.AnySchema})
		ok(t, err)
		ok(t, asItIs.Dump(t.Context(), &bytes.Buffer{}))
		ok(t, asItIs.Close())

		if plan, err := sqlstore.PlanOf(t.Context(), url, quiet.Log); err != nil || len(plan.Pending) != 1 || plan.Database != plan.Program-1 {
			t.Fatalf("%+v, %v", plan, err)
		}

		openAt(t, url)

		s, err := sqlstore.Open(t.Context(), url, keep)
		ok(t, err)
		ok(t, s.Close())
	})
}

// dumpedRows returns the rows of a dump with sorted columns, without the column that nextRelease adds.
func dumpedRows(dump []byte) (rows []string) {
	for line := range bytes.Lines(dump) {
		var (
			table string
			row   map[string]json.RawMessage
		)

		if json.Unmarshal(line, &[]any{&table, &row}) == nil {
			delete(row, "added")
			rows = append(rows, table+string(core.JSON(row)))
		}
	}

	slices.Sort(rows)

	return rows
}

func TestDumpOfANewerSchema(t *testing.T) {
	t.Parallel()

	onBothDatabases(t, func(t *testing.T, url string) {
		ctx, s := t.Context(), openAt(t, url)
		conform.Fill(t, s)

		var before, after bytes.Buffer

		ok(t, s.Dump(ctx, &before))
		migrateWith(t, url, withMigration(t, nextRelease(t)))
		ok(t, s.Dump(ctx, &after))

		want := append(dumpedRows(before.Bytes()), `gadgets{"id":"lamp","lit":true,"picture":null,"size":9007199254740993}`)
		slices.Sort(want)

		if diff := cmp.Diff(want, dumpedRows(after.Bytes())); diff != "" || strings.Count(after.String(), `"added":"later"`) != len(want)-1 {
			t.Errorf("rows or columns are lost:\n%s", diff)
		}

		if err := storetest.Open(t, nil).Load(ctx, &after); core.KindOf(err) != core.Conflict {
			t.Errorf("a restore by the older program: %v", err)
		}
	})
}

// An older program dumps a list that it does not know as the text in the database.
func TestLoadOfAListAsText(t *testing.T) {
	t.Parallel()

	s := storetest.Open(t, nil)
	v := conform.Publish(t, s, "acme/db", "1.0.0", "")

	var dump bytes.Buffer

	ok(t, s.Dump(t.Context(), &dump))

	restored := storetest.Open(t, nil)
	ok(t, restored.Load(t.Context(), strings.NewReader(strings.Replace(dump.String(), `"keywords":null`, `"keywords":"[\"sql\"]"`, 1))))

	if srv, err := restored.Server(t.Context(), v.ServerID); err != nil || !slices.Equal(srv.Keywords, []string{"sql"}) {
		t.Errorf("%+v, %v", srv, err)
	}
}
