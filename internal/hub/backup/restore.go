package backup

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Open opens a file whose first entry is that of a backup.
func Open(path string) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, core.Errorf(core.NotFound, "cannot read %s: %v", path, err)
	}

	zip, err := gzip.NewReader(f)
	if err == nil {
		var head *tar.Header
		if head, err = tar.NewReader(zip).Next(); err == nil && head.Name != recordsName {
			err = errors.New("its first entry is " + head.Name)
		}
	}

	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}

	if err != nil {
		f.Close()
		return nil, errNotBackup.WithCause(err)
	}

	return f, nil
}

var errNotBackup = core.Errorf(core.Invalid, "this is not a backup made by mcphub admin backup")

// Restore passes the records to load, and stores the bundles and images. If the file ends early, the hub is partly filled, and
// its health check names the missing bundles.
func Restore(ctx context.Context, r io.Reader, load func(context.Context, io.Reader) error, blobs Blobs) (n Contents, err error) {
	zip, err := gzip.NewReader(r)
	if err != nil {
		return n, errNotBackup.WithCause(err)
	}

	in := tar.NewReader(zip)

	head, err := in.Next()
	if err != nil || head.Name != recordsName {
		return n, errNotBackup.WithCause(err)
	}

	if err := load(ctx, in); err != nil {
		return n, err
	}

	for {
		head, err := in.Next()
		if errors.Is(err, io.EOF) {
			return n, nil
		}

		if err != nil {
			return n, core.Errorf(core.Integrity, "the backup is incomplete or damaged after %s", n).WithHint("use another backup").WithCause(err)
		}

		if name, ok := strings.CutPrefix(head.Name, imagesPrefix); ok {
			if err := restoreImage(ctx, blobs.Images(), "/"+name, in); err != nil {
				return n, err
			}

			n.Images++

			continue
		}

		want := strings.ReplaceAll(strings.TrimPrefix(head.Name, "blobs/"), "/", ":")

		got, _, err := blobs.Write(ctx, in, head.Size)
		if err != nil {
			return n, err
		}

		if got != want {
			return n, core.Errorf(core.Integrity, "bundle %s has the wrong digest %s", want, got).WithHint("use another backup")
		}

		n.Bundles++
	}
}
