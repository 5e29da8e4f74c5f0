package atomicfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/atomicfile"
)

func TestCommit(t *testing.T) {
	root := t.TempDir()
	path := filepath.Join(root, "a", "b", "file")

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{"old", "new"} {
		f, err := os.CreateTemp(root, "")
		if err != nil {
			t.Fatal(err)
		}

		if _, err := f.WriteString(want); err != nil {
			t.Fatal(err)
		}

		if err := atomicfile.Commit(f, path, root); err != nil {
			t.Fatal(err)
		}

		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%q, %v; want %q", got, err, want)
		}
	}

	f, err := os.CreateTemp(root, "")
	if err != nil {
		t.Fatal(err)
	}

	f.Close() // so that syncing fails

	if err := atomicfile.Commit(f, path, root); err == nil {
		t.Error("a file that was not written to disk replaced another one")
	}

	if got, err := os.ReadFile(path); err != nil || string(got) != "new" {
		t.Errorf("after an error: %q, %v", got, err)
	}
}
