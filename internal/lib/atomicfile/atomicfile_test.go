package atomicfile_test

import (
	"io"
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

	f.Close()

	if err := atomicfile.Commit(f, path, root); err == nil {
		t.Error("a file that was not written to disk replaced another one")
	}

	if got, err := os.ReadFile(path); err != nil || string(got) != "new" {
		t.Errorf("after an error: %q, %v", got, err)
	}
}

func TestWriteKeepsTheOldFileAfterAnError(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "file")
	if err := atomicfile.WriteCache(path, atomicfile.Bytes([]byte("o"), []byte("ld"))); err != nil {
		t.Fatal(err)
	}

	fail := func(io.Writer) error { return io.ErrShortWrite }
	if atomicfile.Write(path, 0o644, fail) == nil || atomicfile.WriteCache(path, fail) == nil {
		t.Error("the error is lost")
	}

	text, _ := os.ReadFile(path)
	if files, _ := os.ReadDir(filepath.Dir(path)); string(text) != "old" || len(files) != 1 {
		t.Errorf("the file has %q, and the directory has %v", text, files)
	}
}
