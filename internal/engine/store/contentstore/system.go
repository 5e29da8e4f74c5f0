//go:build !linux

package contentstore

import (
	"errors"
	"os"
	"path/filepath"
)

// directory is the directory of the files to check.
type directory struct{ path string }

func openDir(path string) (directory, error) {
	_, err := os.Stat(path)
	return directory{path}, err
}

func (d directory) close() {}

func (d directory) link(name string, to directory, as string) error {
	return os.Link(filepath.Join(d.path, name), filepath.Join(to.path, as))
}

func (d directory) lstat(name string) (status, error) {
	info, err := os.Lstat(filepath.Join(d.path, name))
	if err != nil {
		return status{}, err
	}

	return status{regular: info.Mode().IsRegular(), size: info.Size(), time: info.ModTime().UnixNano()}, nil
}

// create writes a new file and adds its modification time to f.
func create(path string, f *file, content []byte) error {
	t, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode())
	if err != nil {
		return err
	}

	_, err = t.Write(content)
	if err == nil {
		err = t.Chmod(f.mode())
	}

	if err = errors.Join(err, t.Close()); err != nil {
		return err
	}

	info, err := os.Lstat(path)
	if err == nil {
		f.time = info.ModTime().UnixNano()
	}

	return err
}
