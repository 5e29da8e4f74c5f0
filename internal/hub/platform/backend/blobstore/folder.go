package blobstore

import (
	"context"
	"errors"
	"io"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"gocloud.dev/blob"
	"gocloud.dev/blob/fileblob"
	"gocloud.dev/gcerrors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/neterr"
)

// partSize is how much of an upload is sent at once. S3 takes 10,000 parts, so a file can have 156 GiB.
const partSize = 16 << 20

// Folder has large files by name, in a directory or below a prefix of a bucket. It is for backups, and for streams of the audit log.
type Folder struct {
	bucket *blob.Bucket
	dir    string // dir is "" for a bucket.
}

// OpenFolder opens "file:///DIR" or "s3://BUCKET/PREFIX", with the parameters of Open. With create, it makes a missing directory.
func OpenFolder(ctx context.Context, address string, create bool) (*Folder, error) {
	if dir, ok := strings.CutPrefix(address, "file://"); ok {
		return openLocalFolder(filepath.FromSlash(strings.TrimPrefix(dir, "localhost")), create)
	}

	u, err := url.Parse(address)
	if err != nil || u.Scheme != "s3" {
		return nil, core.Errorf(core.Invalid, "the address is neither a bucket nor a directory").WithHint("use s3://BUCKET/PREFIX?region=REGION or file:///DIR")
	}

	q := u.Query()
	if prefix := strings.Trim(path.Join(u.Path, q.Get("prefix")), "/"); prefix != "" {
		q.Set("prefix", prefix+"/")
	}

	u.Path = ""
	u.RawQuery = q.Encode()

	s, err := Open(ctx, u.String())
	if err != nil {
		return nil, err
	}

	return &Folder{bucket: s.bucket}, nil
}

func openLocalFolder(dir string, create bool) (*Folder, error) {
	if create {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, core.Errorf(core.Unavailable, "cannot create the directory: %v", err)
		}
	}

	b, err := fileblob.OpenBucket(dir, &fileblob.Options{Metadata: fileblob.MetadataDontWrite})
	if err != nil {
		return nil, core.Errorf(core.NotFound, "cannot open the directory: %v", err)
	}

	return &Folder{bucket: b, dir: dir}, nil
}

// Put stores what write writes, or nothing if it fails. It needs no disk for a bucket.
func (f *Folder) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if f.dir != "" {
		return folderFailed("write", name, atomicfile.Write(filepath.Join(f.dir, name), 0o600, write))
	}

	ctx, abort := context.WithCancel(ctx)
	defer abort()

	w, err := f.bucket.NewWriter(ctx, name, &blob.WriterOptions{
		ContentType:    "application/octet-stream",
		BufferSize:     partSize,
		MaxConcurrency: 1,
	})
	if err != nil {
		return folderFailed("write", name, err)
	}

	if err := write(w); err != nil {
		abort() // Otherwise Close would store what was written so far.

		if closing := w.Close(); errors.Is(err, io.ErrClosedPipe) && closing != nil { // The upload failed first, so its error is the cause.
			err = closing
		}

		return folderFailed("write", name, err)
	}

	return folderFailed("write", name, w.Close())
}

// Get opens a file. It fails with NotFound if there is none.
func (f *Folder) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	r, err := f.bucket.NewReader(ctx, name, nil)
	if err != nil {
		return nil, folderFailed("read", name, err)
	}

	return r, nil
}

// Sizes returns the sizes of the files by name, without those in further folders.
func (f *Folder) Sizes(ctx context.Context) (map[string]int64, error) {
	sizes := map[string]int64{}

	for it := f.bucket.List(&blob.ListOptions{Delimiter: "/"}); ; {
		file, err := it.Next(ctx)
		if errors.Is(err, io.EOF) {
			return sizes, nil
		}

		if err != nil {
			return nil, folderFailed("list", "the backups", err)
		}

		sizes[file.Key] = file.Size
	}
}

// Delete deletes a file, which need not exist.
func (f *Folder) Delete(ctx context.Context, name string) error {
	if err := f.bucket.Delete(ctx, name); gcerrors.Code(err) != gcerrors.NotFound {
		return folderFailed("delete", name, err)
	}

	return nil
}

// Close releases the connections.
func (f *Folder) Close() error { return f.bucket.Close() }

func folderFailed(verb, name string, err error) error {
	reason, hint := neterr.Explain(err)
	switch {
	case err == nil, core.KindOf(err) != "", errors.Is(err, context.Canceled):
		return err
	case gcerrors.Code(err) == gcerrors.NotFound:
		return core.Errorf(core.NotFound, "cannot %s %s: it does not exist", verb, name).WithCause(err)
	case reason != "":
		return core.Errorf(core.Unavailable, "cannot %s %s: %s", verb, name, reason).WithHint("%s", hint).WithCause(err)
	}

	return core.Errorf(core.Unavailable, "cannot %s %s: %v", verb, name, err).WithHint("check the permissions, and the free space")
}
