package store_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestReplaceFile(t *testing.T) {
	for _, tt := range []struct {
		name     string
		is       string // is is "-" is no file.
		was, new string
		want     string
	}{
		{"as it was read", "a", "a", "b", "b"},
		{"a new file", "-", "", "b", "b"},
		{"an empty file", "", "", "b", "b"},
		{"changed", "app", "a", "b", "app"},
		{"removed", "-", "a", "b", "-"},
		{"made meanwhile", "app", "", "b", "app"},
	} {
		path := filepath.Join(t.TempDir(), "mcp.json")
		if tt.is != "-" {
			write(t, path, tt.is)
		}

		err := store.ReplaceFile(path, []byte(tt.was), []byte(tt.new), 0o600)

		got, readErr := os.ReadFile(path)
		if readErr != nil {
			got = []byte("-")
		}

		if string(got) != tt.want || errors.Is(err, store.ErrChanged) != (tt.want != tt.new) {
			t.Errorf("%s: %q, %v", tt.name, got, err)
		}

		if left, _ := filepath.Glob(filepath.Join(filepath.Dir(path), ".*")); len(left) > 0 {
			t.Errorf("%s: it leaves %s", tt.name, left)
		}
	}
}

func TestRemoveFile(t *testing.T) {
	for is, left := range map[string]bool{"ours": false, "app": true} {
		path := filepath.Join(t.TempDir(), "mcp.json")
		write(t, path, is)
		err := store.RemoveFile(path, []byte("ours"))

		text, _ := os.ReadFile(path)
		if errors.Is(err, store.ErrChanged) != left || (left && string(text) != is) || (!left && (err != nil || text != nil)) {
			t.Errorf("%q: %q is left, %v", is, text, err)
		}
	}

	if err := store.RemoveFile(filepath.Join(t.TempDir(), "gone"), nil); err != nil {
		t.Error(err)
	}
}
