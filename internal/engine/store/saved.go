package store

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// SavedDir returns the directory with the files that servers had saved next to their code when that was removed.
func (h Home) SavedDir() string { return h.Path("saved") }

// removeBundleDir removes an unpacked bundle, except the files that were added or changed. Call it before its archive is removed.
func (h Home) removeBundleDir(dir string) error {
	if isDir(dir) && filepath.Dir(dir) == h.Path("store", "sha512") {
		shipped, _ := sumsIn(dir + ".tgz") // Without its archive, any file may have been changed.
		if err := contentstore.Rescue(dir, shipped, h.SavedDir()); err != nil {
			return err
		}
	}

	return os.RemoveAll(dir)
}

func sumsIn(archive string) (map[string]string, error) {
	f, err := os.Open(archive)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	gz, err := gzip.NewReader(f)
	if err != nil {
		return nil, err
	}

	sums := map[string]string{}

	for files := tar.NewReader(gz); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return sums, nil
		}

		if err != nil {
			return nil, err
		}

		sum := sha256.New()
		if _, err := io.Copy(sum, io.LimitReader(files, header.Size)); err != nil {
			return nil, err
		}

		sums[path.Clean(header.Name)] = hex.EncodeToString(sum.Sum(nil))
	}
}
