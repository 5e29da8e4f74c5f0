package runner

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// pack writes the files, directories, and links in a directory as a tar archive. It never follows a link.
func pack(to io.Writer, dir string, limit int64) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	w := tar.NewWriter(to)
	size := int64(0)

	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}

		info, err := root.Lstat(name)
		if err != nil {
			return err
		}

		size += info.Size()
		if size > limit {
			return fmt.Errorf("they have more than %s", human.Bytes(limit))
		}

		return packEntry(w, root, name, info)
	})
	if err != nil {
		return err
	}

	return w.Close()
}

func packEntry(w *tar.Writer, root *os.Root, name string, info fs.FileInfo) error {
	header := &tar.Header{Name: filepath.ToSlash(name), Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}

	switch info.Mode().Type() {
	case fs.ModeSymlink:
		target, err := root.Readlink(name)
		if err != nil {
			return err
		}

		header.Typeflag = tar.TypeSymlink
		header.Linkname = target

		return w.WriteHeader(header)
	case fs.ModeDir:
		header.Typeflag = tar.TypeDir
		_ = root.Chmod(name, info.Mode().Perm()|0o700) // A server can lock itself out. Reading reports what is left of that.

		return w.WriteHeader(header)
	case 0:
		header.Size = info.Size()
		_ = root.Chmod(name, info.Mode().Perm()|0o400)

		return packFile(w, root, header)
	}

	return nil // Sockets and pipes have no content.
}

func packFile(w *tar.Writer, root *os.Root, header *tar.Header) error {
	file, err := root.Open(header.Name)
	if err != nil {
		return err
	}
	defer file.Close()

	if err := w.WriteHeader(header); err != nil {
		return err
	}

	_, err = io.CopyN(w, file, header.Size)

	return err
}

// unpack reverses pack, into a new directory.
func unpack(from io.Reader, dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}

	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	r := tar.NewReader(from) //nolint:forbidigo // The runner wrote it within a limit, and servers need the times of their files.

	for {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}

		if err != nil {
			return err
		}

		if err := unpackEntry(r, root, header); err != nil {
			return err
		}

		if err := sandbox.HandOverIn(root, header.Name); err != nil {
			return err
		}
	}
}

func unpackEntry(content io.Reader, root *os.Root, header *tar.Header) error {
	mode := fs.FileMode(header.Mode).Perm()

	switch header.Typeflag {
	case tar.TypeSymlink:
		return root.Symlink(header.Linkname, header.Name)
	case tar.TypeDir:
		return root.MkdirAll(header.Name, mode|0o700)
	}

	file, err := root.OpenFile(header.Name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}

	_, err = io.Copy(file, content)

	return errors.Join(err, file.Close(), root.Chtimes(header.Name, header.ModTime, header.ModTime))
}
