//go:build unix

package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestPackagesStayOnlyInAChosenHome(t *testing.T) {
	const table = "ecosystem\tpackage\tvulnerable\tfixed\tadvisory\tkind\tplace\tgroup\ttool\n" +
		"npm\tacme\t1.0.0\t1.0.1\tCVE-0000-0000\tSSRF\tindex.js:1\tssrf\tfetch\n"

	const mcpm = "#!/bin/sh\n" +
		`: >"${MCPM_HOME:?}/package" && echo '{"results":[{"check":"flow","status":"completed"}]}'` + "\n"

	dir := t.TempDir()
	chosen := t.TempDir()
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)

	for name, text := range map[string]string{"table.tsv": table, "mcpm": mcpm} {
		err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)
		if err != nil {
			t.Fatal(err)
		}
	}

	for _, home := range []string{"", chosen} {
		o := options{advisories: filepath.Join(dir, "table.tsv"), mcpm: filepath.Join(dir, "mcpm"), reports: t.TempDir(), home: home}

		err := o.measureAdvisories(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		wantFiles(t, o.reports, 2)
	}

	wantFiles(t, temporary, 0)
	wantFiles(t, chosen, 1)
}

func wantFiles(t *testing.T, dir string, want int) {
	t.Helper()

	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	if len(files) != want {
		t.Errorf("%s has %d files, want %d", dir, len(files), want)
	}
}
