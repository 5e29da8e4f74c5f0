package store_test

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
		"engine/store/saved.go":               "bundles, after Rescue",
		"engine/store/store.go":               "manifests and archives",
		"engine/store/contentstore/store.go":  "trees, after Rescue",
		"engine/store/contentstore/gc.go":     "unpacked archives and unfinished trees",
		"engine/store/contentstore/build.go":  "unfinished trees",
		"engine/store/contentstore/pack.go":   "unpacked archives",
		"engine/launcher/compiled.go":         "compiled code",
		"engine/sandbox/container_linux.go":   "the socket of a container",
		"engine/sandbox/seatbelt/box_unix.go": "the home directory of a server that is not installed",
		"mcpm/cli/setupcmd/cache.go":          "descriptions of packages",
		"mcpm/meter/usage/files.go":           "the figures about calls",
		"mcpm/sandboxcheck/selftest.go":       "the files of a self-test",
		"mcpm/trial/trial.go":                 "the working directory of a server that is not installed",
		"mcpm/trial/repository.go":            "a checkout",
	}

	for _, dir := range []string{"engine/store", "engine/launcher", "engine/sandbox", "engine/transport", "engine/values", "mcpm"} {
		err := filepath.WalkDir(filepath.Join("../..", dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}

			code, err := os.ReadFile(path)
			if name := filepath.ToSlash(path)[len("../../"):]; strings.Contains(string(code), ".RemoveAll(") && known[name] == "" {
				t.Errorf("%s removes directories", name)
			}

			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
