package install

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path"

	"github.com/mcphub/mcphub/internal/install/contentstore"
)

// SavedDir returns the directory with the files that servers had saved next to their code when that was removed.
func (h Home) SavedDir() string { return h.path("saved") }

// removeBundleDir removes an unpacked bundle, except the files that were added to it. Call it before its archive is removed.
func (h Home) removeBundleDir(dir string) error {
	if known, err := namesIn(dir + ".tgz"); err == nil { // without its archive, they cannot be told from its own
		if err := contentstore.Rescue(dir, known, h.SavedDir()); err != nil {
			return err
		}
	}

	return os.RemoveAll(dir)
}

func namesIn(archive string) (map[string]bool, error) {
	f, err := os.Open(archive)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	gz, err := gzip.NewReader(f)
	if err != nil {
		return nil, err
	}

	names := map[string]bool{}

	for files := tar.NewReader(gz); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return names, nil
		}

		if err != nil {
			return nil, err
		}

		names[path.Clean(header.Name)] = true
	}
}
