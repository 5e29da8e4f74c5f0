package templates

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
)

// Existing returns the files that a directory already has.
func Existing(dir string, files []File) (paths []string) {
	for _, f := range files {
		if _, err := os.Lstat(filepath.Join(dir, filepath.FromSlash(f.Path))); err == nil {
			paths = append(paths, f.Path)
		}
	}

	return paths
}

// Write puts files into a directory, which it creates. It replaces existing files, and writes through no link.
func Write(dir string, files []File) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return writeError(err)
	}

	root, err := os.OpenRoot(dir)
	if err != nil {
		return writeError(err)
	}
	defer root.Close()

	for _, f := range files { // These checks come first, so that a refusal changes nothing.
		for parent := path.Dir(f.Path); parent != "."; parent = path.Dir(parent) {
			if info, err := root.Lstat(parent); err == nil && !info.IsDir() {
				return core.Errorf(core.Exists, "%s is a file or a link, but the template has a directory there", parent).WithHint("use an empty directory")
			}
		}
	}

	for _, f := range files {
		if err := write(root, f); err != nil {
			return writeError(err)
		}
	}

	return nil
}

func write(root *os.Root, f File) error {
	if err := root.MkdirAll(path.Dir(f.Path), 0o755); err != nil {
		return err
	}

	if err := root.Remove(f.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	mode := fs.FileMode(0o644)
	if f.Exec {
		mode = 0o755
	}

	return root.WriteFile(f.Path, f.Data, mode)
}

func writeError(err error) error {
	return core.Errorf(core.Forbidden, "cannot write the template: %v", err).WithHint("check the permissions, or use another directory")
}
