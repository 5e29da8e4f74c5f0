package blobstore

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/blob/fileblob"
	"gocloud.dev/blob/memblob"

	"github.com/distribution/distribution/v3/registry/storage/driver"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/blobstore/images"
)

const (
	stagingDir   = "staging"
	stagingStale = 24 * time.Hour // A staged file of this age was left by a crash.
)

// Store is a core.Blobs.
type Store struct {
	bucket *blob.Bucket
	name   string // name is the name of an S3 bucket, or "".
	dir    string // dir is where finished files are moved, or "" if they are uploaded.
	stage  string
}

var _ core.Blobs = (*Store)(nil)

// Open opens the store at url: "file:///dir", a path to a directory, which it creates, "s3://bucket", or "mem://",
// which is lost when the process ends. It fails with Invalid for other schemes, and with Unavailable if it cannot
// create the directory or the bucket does not answer.
func Open(ctx context.Context, url string) (*Store, error) {
	s, err := OpenUnchecked(ctx, url)
	if err != nil {
		return nil, err
	}

	if err := s.checkAccess(ctx); err != nil {
		s.Close()
		return nil, err
	}

	return s, nil
}

// OpenUnchecked is Open without a request to the bucket, for work that must go on while the bucket fails.
func OpenUnchecked(ctx context.Context, url string) (*Store, error) {
	scheme, rest, ok := strings.Cut(url, "://")
	if !ok {
		return openDir(url)
	}

	switch scheme {
	case "file":
		rest = strings.TrimPrefix(rest, "localhost")
		return openDir(filepath.FromSlash(rest))
	case "s3":
		return openS3(ctx, url)
	case "mem":
		return &Store{bucket: memblob.OpenBucket(nil), stage: os.TempDir()}, nil
	}

	return nil, core.Errorf(core.Invalid, "blobs %q: unknown scheme %q", scheme+"://...", scheme).
		WithHint("use a directory, file:///directory, s3://bucket or mem://")
}

func openDir(dir string) (*Store, error) {
	if dir == "" {
		return nil, core.Errorf(core.Invalid, "blobs: the directory is empty").WithHint("use a directory or file:///directory")
	}

	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}

	stage := filepath.Join(dir, stagingDir)
	if err := os.MkdirAll(stage, 0o700); err != nil {
		return nil, dirFailed(dir, err)
	}

	b, err := fileblob.OpenBucket(dir, &fileblob.Options{
		NoTempDir:   true,
		Metadata:    fileblob.MetadataDontWrite,
		DirFileMode: 0o700,
	})
	if err != nil {
		return nil, dirFailed(dir, err)
	}

	s := &Store{bucket: b, dir: dir, stage: stage}
	s.removeStaleTempFiles(time.Now().Add(-stagingStale))

	return s, nil
}

func dirFailed(dir string, err error) error {
	return core.Errorf(core.Unavailable, "cannot use the blob directory %q", dir).
		WithHint("check that this user can write there").WithCause(err)
}

// removeStaleTempFiles removes temporary files left by a crash.
func (s *Store) removeStaleTempFiles(before time.Time) {
	entries, err := os.ReadDir(s.stage)
	if err != nil {
		return // Check reports the error.
	}

	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() && info.ModTime().Before(before) {
			os.Remove(filepath.Join(s.stage, e.Name()))
		}
	}
}

// Images returns the storage of container images, under a prefix of the same directory or bucket.
func (s *Store) Images() driver.StorageDriver {
	if s.dir == "" {
		return images.NewBucket(s.bucket, images.Prefix)
	}

	return images.NewDir(filepath.Join(s.dir, images.Prefix))
}

// Close releases the resources of the store.
func (s *Store) Close() error { return s.bucket.Close() }
