package store

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/paths"
)

func TestSpelling(t *testing.T) {
	h, project := Home{Dir: t.TempDir()}, filepath.Join(t.TempDir(), "Shop")
	if err := errors.Join(os.MkdirAll(filepath.Join(project, "src"), 0o700), h.Remember(Project{Dir: project})); err != nil {
		t.Fatal(err)
	}

	typed := filepath.Join(strings.ToLower(project), "src")

	want := typed
	if _, err := os.Stat(typed); err == nil && paths.IgnoresCase {
		want = filepath.Join(project, "src")
	}

	if got := h.Spelling(typed); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
