package contentstore

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/hub/atomicfile"
)

// Rescue moves the files in dir that known does not have to a new directory in saved. Without a sandbox, some servers save
// their data next to their code, and removing the code must not delete it. Names in known have slashes.
func Rescue(dir string, known map[string]bool, saved string) error {
	base := filepath.Base(dir)
	to := filepath.Join(saved, base[:min(len(base), 12)]+"-"+rand.Text()[:6])

	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() && d.Name() != "__pycache__" {
			return err
		}

		if d.IsDir() {
			return fs.SkipDir
		}

		rel, err := filepath.Rel(dir, path)
		if err != nil || known[filepath.ToSlash(rel)] || !d.Type().IsRegular() {
			return err
		}

		if err := os.MkdirAll(filepath.Dir(filepath.Join(to, rel)), 0o700); err != nil {
			return err
		}

		return atomicfile.Move(path, filepath.Join(to, rel))
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	return err
}

// rescue moves the files that were added to a tree. Without its index, they cannot be told from its own.
func (s Store) rescue(id string) error {
	x, err := s.read(id)
	if err != nil || s.Saved == "" {
		return nil //nolint:nilerr // see above
	}

	known := make(map[string]bool, len(x.files))
	for _, f := range x.files {
		known[f.path] = true
	}

	return Rescue(s.treePath(id), known, s.Saved)
}
