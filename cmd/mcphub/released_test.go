package main

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// dumpShape is what a release must know to restore a backup.
type dumpShape struct {
	schema  int64
	columns map[string][]string // The key is a table.
}

func shapeOf(t *testing.T, backup string) dumpShape {
	t.Helper()

	file, err := os.Open(backup)
	must(t, err)

	defer file.Close()

	unzipped, err := gzip.NewReader(file)
	must(t, err)

	entries := tar.NewReader(unzipped)
	_, err = entries.Next()
	must(t, err)

	var header struct{ Schema int64 }

	lines := bufio.NewScanner(entries)
	lines.Buffer(nil, 64<<20)
	lines.Scan()
	must(t, json.Unmarshal(lines.Bytes(), &header))

	shape := dumpShape{schema: header.Schema, columns: map[string][]string{}}

	for lines.Scan() {
		var (
			table string
			row   map[string]json.RawMessage
		)

		if json.Unmarshal(lines.Bytes(), &[]any{&table, &row}) == nil {
			shape.columns[table] = slices.Sorted(maps.Keys(row))
		}
	}

	must(t, lines.Err())

	return shape
}

// TestCommandsKeepAnEarlierSchema: the database of each release stays as it is, and its backup looks like one of that release.
func TestCommandsKeepAnEarlierSchema(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "tar")

	archives, err := filepath.Glob("../../e2e/testdata/released/*.tgz")
	must(t, err)

	if len(archives) == 0 {
		t.Fatal("there are no archives of releases")
	}

	for _, archive := range archives {
		dir := t.TempDir()
		must(t, exec.Command("tar", "xzf", archive, "-C", dir).Run())

		data := filepath.Join(dir, "hub")
		written := filepath.Join(dir, "new.tgz")

		expect(t, 0, "Backup saved", "admin", "backup", written, "--data", data)
		expect(t, 1, "restore into a new database", "admin", "restore", written, "--data", data)

		for _, args := range []string{"admin user list", "admin key dana", "admin reindex", "admin rules show", "admin trust root"} {
			expect(t, 1, "and then mcphub admin migrate", append(strings.Fields(args), "--data", data)...)
		}

		want := shapeOf(t, filepath.Join(dir, "backup.tgz"))
		got := shapeOf(t, written)

		plan, err := sqlstore.PlanOf(t.Context(), "sqlite:"+filepath.Join(data, config.DatabaseFile), slog.Default())
		must(t, err)

		if plan.Database != want.schema || got.schema != want.schema {
			t.Errorf("%s has schema %d; now its database has %d, and its backup %d", archive, want.schema, plan.Database, got.schema)
		}

		for table, columns := range want.columns {
			if got.columns[table] != nil && !slices.Equal(got.columns[table], columns) {
				t.Errorf("%s: %s has the columns %v, want %v", archive, table, got.columns[table], columns)
			}
		}

		expect(t, 0, "Restored all records", "admin", "restore", written, "--data", filepath.Join(dir, "restored"))
		expect(t, 0, "Updated the schema", "admin", "migrate", "--data", data)
		expect(t, 0, "dana", "admin", "user", "list", "--data", data)
	}
}
