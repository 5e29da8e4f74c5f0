package input_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input"
)

func TestFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a.txt")

	for _, encoding := range encodings {
		if err := os.WriteFile(path, []byte(in(encoding, "Zürich\r\n")), 0o600); err != nil {
			t.Fatal(err)
		}

		if got, err := input.File(path, 100); err != nil || string(got) != "Zürich\r\n" {
			t.Errorf("%s: got %q, %v", encoding, got, err)
		}
	}

	if _, err := input.File(path, 10); err == nil || err.Error() != "has more than 10 bytes" {
		t.Error(err)
	}

	if _, err := input.File(filepath.Join(dir, "none"), 10); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}

	if _, err := input.File(dir, 10); err == nil {
		t.Error("a directory was read")
	}
}
