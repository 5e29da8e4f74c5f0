package install_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestNoDirectoryOfAServerIsRemoved lists the code on a user's machine that removes whole directories. Before you add a
// file, make sure that no server can have saved anything in what it removes, or use contentstore.Rescue.
func TestNoDirectoryOfAServerIsRemoved(t *testing.T) {
	known := map[string]string{
		"install/saved.go":              "bundles, after Rescue",
		"install/store.go":              "manifests and archives",
		"install/contentstore/store.go": "trees, after Rescue",
		"install/contentstore/gc.go":    "unpacked archives and unfinished trees",
		"install/contentstore/build.go": "unfinished trees",
		"install/contentstore/pack.go":  "unpacked archives",
		"launcher/compiled.go":          "compiled code",
		"sandbox/container_linux.go":    "the socket of a container",
		"sandbox/seatbelt/box_unix.go":  "the home directory of a server that is not installed",
		"cli/cache/cache.go":            "descriptions of packages",
		"trial/repository.go":           "a checkout",
	}

	for _, dir := range []string{"install", "installer", "launcher", "sandbox", "gateway", "cli", "trial", "values"} {
		err := filepath.WalkDir(filepath.Join("..", dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}

			code, err := os.ReadFile(path)
			if name := filepath.ToSlash(path)[len("../"):]; strings.Contains(string(code), ".RemoveAll(") && known[name] == "" {
				t.Errorf("%s removes directories", name)
			}

			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
