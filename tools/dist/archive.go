package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path"
	"time"
)

// file is a file of an archive or package.
type file struct {
	name string
	mode int64
	text []byte
}

// plainTar returns a tar archive with files and the directories above them. They belong to root.
func plainTar(files []file, at time.Time) ([]byte, error) {
	var b bytes.Buffer

	out := tar.NewWriter(&b)
	made := map[string]bool{".": true, "/": true}

	var mkdir func(dir string) error

	mkdir = func(dir string) error {
		if made[dir] {
			return nil
		}

		made[dir] = true

		return errors.Join(mkdir(path.Dir(dir)), out.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir + "/", Mode: 0o755, ModTime: at}))
	}

	for _, f := range files {
		h := &tar.Header{Typeflag: tar.TypeReg, Name: f.name, Mode: f.mode, Size: int64(len(f.text)), ModTime: at}

		if err := errors.Join(mkdir(path.Dir(f.name)), out.WriteHeader(h)); err != nil {
			return nil, err
		}

		if _, err := out.Write(f.text); err != nil {
			return nil, err
		}
	}

	err := out.Close()

	return b.Bytes(), err
}

// tarball returns a .tar.gz.
func tarball(files []file, at time.Time) ([]byte, error) {
	text, err := plainTar(files, at)
	if err != nil {
		return nil, err
	}

	var b bytes.Buffer

	out, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
	if err != nil {
		return nil, err
	}

	_, err = out.Write(text)
	err = errors.Join(err, out.Close())

	return b.Bytes(), err
}

// zipFile returns a .zip, which Windows can unpack.
func zipFile(files []file, at time.Time) ([]byte, error) {
	var b bytes.Buffer

	out := zip.NewWriter(&b)

	for _, f := range files {
		h := &zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: at}
		h.SetMode(os.FileMode(f.mode))

		w, err := out.CreateHeader(h)
		if err != nil {
			return nil, err
		}

		if _, err := io.Copy(w, bytes.NewReader(f.text)); err != nil {
			return nil, err
		}
	}

	err := out.Close()

	return b.Bytes(), err
}
