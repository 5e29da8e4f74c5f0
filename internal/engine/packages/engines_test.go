package packages

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// TestEngineVersion: a program is asked once, and has no version if it is missing, fails, or prints something else.
func TestEngineVersion(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the stand-ins are shell scripts")
	}

	dir := t.TempDir()
	t.Setenv("PATH", dir)

	script := func(name, text string) {
		t.Helper()

		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(e *Engines, engine, want string) {
		t.Helper()

		if got := e.Version(t.Context(), engine); got != want {
			t.Errorf("%s: %q, want %q", engine, got, want)
		}
	}

	script("node", "echo v22.11.0")
	script("python3", "echo Python 3.13.1")

	e := &Engines{}
	ask(e, "node", "22.11.0")
	ask(e, "python", "3.13.1")
	ask(e, "deno", "")
	script("node", "echo v24.0.0")
	ask(e, "node", "22.11.0")
	script("node", "echo v24.0.0; exit 1")
	script("python3", "echo hello")

	e = &Engines{}
	ask(e, "node", "")
	ask(e, "python", "")
	script("python", "echo Python 2.7.18")
	script("py", "echo Python 3.12.4")
	ask(&Engines{}, "python", "3.12.4")
}
