package launcher

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestProgramIn(t *testing.T) {
	for about, want := range map[string]string{
		`{"bin": "cli.js"}`:                                  "cli.js",
		`{"bin": {"other": "./cli.js"}}`:                     "cli.js",
		`{"bin": {"db": "a.js", "other": "b.js"}}`:           "a.js",
		`{"bin": {"db-mcp": "cli.js", "dbmcp": "./cli.js"}}`: "cli.js",
		`{"bin": {"one": "a.js", "two": "b.js"}}`:            "",
		`{"bin": {"one": "a.js", "one-mcp": "b.js"}}`:        "b.js",
		`{"bin": {"one": "../../a.js"}}`:                     "",
		`{"main": "index.js"}`:                               "",
	} {
		if got, err := programIn([]byte(about), "@acme/db", ""); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %q, %v", about, got, err)
		}
	}
}

// TestShippedProgram: some wheels have their program as a file, and no entry point.
func TestShippedProgram(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		text, command string
		args          []string
	}{
		"tool":   {"\x7fELF", filepath.Join(dir, "bin", "tool"), []string{"--now"}},
		"script": {"#!python\nimport sys\n", "python3", []string{"-S", "-s", filepath.Join(dir, "bin", "script"), "--now"}},
	} {
		if err := os.WriteFile(filepath.Join(dir, "bin", name), []byte(c.text), 0o755); err != nil {
			t.Fatal(err)
		}

		s := &transport.Server{Command: "python3"}
		if err := startPyPI(manifest.Runner{Name: name, Args: []string{"--now"}}, s, CompileCache{Tree: dir}); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		if s.Command != c.command || !slices.Equal(s.Args, c.args) {
			t.Errorf("%s: %s %q", name, s.Command, s.Args)
		}
	}
}
