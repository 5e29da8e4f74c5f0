package blobstore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"gocloud.dev/blob"
	"gocloud.dev/gcerrors"
)

const (
	digestPrefix = "sha256:"
	keyPrefix    = "sha256/"
	checkKey     = "check" // Check writes and removes this key.
)

// keyOf returns the key of a digest. Its first two characters are a directory, so that no directory becomes too large.
func keyOf(digest string) (string, error) {
	h, ok := strings.CutPrefix(digest, digestPrefix)
	if ok && len(h) == 2*sha256.Size && strings.Trim(h, "0123456789abcdef") == "" {
		return keyPrefix + h[:2] + "/" + h, nil
	}

	return "", core.Errorf(core.Invalid, "invalid digest %s: expected %q and 64 lowercase hexadecimal digits", human.Quote(digest), digestPrefix)
}

// Write implements core.Blobs.
func (s *Store) Write(ctx context.Context, r io.Reader, max int64) (digest string, size int64, err error) {
	f, err := os.CreateTemp(s.stage, "blob-*")
	if err != nil {
		return "", 0, storageFailure("written", err)
	}
	defer atomicfile.Discard(f)

	if s.dir == "" {
		_ = os.Remove(f.Name()) //nolint:gocritic // A file without a name ends with the process, even if that is killed. Windows refuses this.
	}

	hash := sha256.New()
	size, err = io.Copy(io.MultiWriter(storage{f}, hash), io.LimitReader(&reader{ctx, r}, max+1))

	var s2 *storageError
	switch {
	case errors.As(err, &s2):
		return "", 0, storageFailure("written", s2.error)
	case err != nil:
		return "", 0, fmt.Errorf("blobstore: read: %w", err)
	case size > max:
		return "", 0, core.Errorf(core.TooLarge, "more than %d bytes", max)
	}

	digest = digestPrefix + hex.EncodeToString(hash.Sum(nil))

	key, err := keyOf(digest)
	if err != nil {
		return "", 0, err
	}

	if attr, err := s.bucket.Attributes(ctx, key); err == nil && attr.Size == size {
		return digest, size, nil
	}

	if err := s.commitBlob(ctx, f, key); err != nil {
		return "", 0, storageFailure("written", err)
	}

	return digest, size, nil
}

// commitBlob stores a temporary file under its key.
func (s *Store) commitBlob(ctx context.Context, f *os.File, key string) error {
	if s.dir == "" {
		if _, err := f.Seek(0, io.SeekStart); err != nil {
			return err
		}

		return s.bucket.Upload(ctx, key, f, &blob.WriterOptions{ContentType: "application/octet-stream"})
	}

	to := filepath.Join(s.dir, filepath.FromSlash(key))
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}

	return atomicfile.Commit(f, to, s.dir)
}

// reader stops when its context is done.
type reader struct {
	ctx context.Context
	r   io.Reader
}

func (r *reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}

	return r.r.Read(p)
}

// storage marks errors of the temporary file, to distinguish them from those of the reader.
type storage struct{ f *os.File }

type storageError struct{ error }

func (s storage) Write(p []byte) (int, error) {
	n, err := s.f.Write(p)
	if err != nil {
		err = &storageError{err}
	}

	return n, err
}

// Open implements core.Blobs. The context must live as long as the reader.
func (s *Store) Open(ctx context.Context, digest string, offset, length int64) (io.ReadCloser, error) {
	key, err := keyOf(digest)
	if err != nil {
		return nil, err
	}

	if offset < 0 {
		return nil, core.Errorf(core.Invalid, "invalid offset %d", offset)
	}

	r, err := s.bucket.NewRangeReader(ctx, key, offset, length, nil)
	if err != nil {
		if size, e := s.Size(ctx, digest); e == nil && offset >= size { // S3 rejects a range that starts at the end.
			return io.NopCloser(strings.NewReader("")), nil
		}

		return nil, readError(digest, err)
	}

	return r, nil
}

// Size implements core.Blobs.
func (s *Store) Size(ctx context.Context, digest string) (int64, error) {
	key, err := keyOf(digest)
	if err != nil {
		return 0, err
	}

	attr, err := s.bucket.Attributes(ctx, key)
	if err != nil {
		return 0, readError(digest, err)
	}

	return attr.Size, nil
}

// Remove implements core.Blobs.
func (s *Store) Remove(ctx context.Context, digest string) error {
	key, err := keyOf(digest)
	if err != nil {
		return err
	}

	if err := s.bucket.Delete(ctx, key); err != nil && gcerrors.Code(err) != gcerrors.NotFound {
		return storageFailure("removed", err)
	}

	return nil
}

// List implements core.Blobs.
func (s *Store) List(ctx context.Context, fn func(digest string) error) error {
	it := s.bucket.List(&blob.ListOptions{Prefix: keyPrefix})
	for {
		obj, err := it.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}

		if err != nil {
			return storageFailure("listed", err)
		}

		digest := digestPrefix + path.Base(obj.Key)
		if key, err := keyOf(digest); err != nil || key != obj.Key {
			continue
		}

		if err := fn(digest); err != nil {
			return err
		}
	}
}

// Ping fails with Unavailable if blobs cannot be read. Unlike Check, it succeeds on a full disk.
func (s *Store) Ping(ctx context.Context) error {
	if s.dir != "" {
		if _, err := os.Stat(s.stage); err != nil { // Without this check, an unmounted volume would look empty.
			return storageFailure("read", err)
		}
	}

	if _, err := s.bucket.Exists(ctx, checkKey); err != nil {
		return storageFailure("read", err)
	}

	return nil
}

// Dir returns the directory that needs space for new blobs: that of the store, or where uploads to a bucket wait.
func (s *Store) Dir() string { return s.stage }

// Check implements core.Blobs.
func (s *Store) Check(ctx context.Context) error {
	if s.dir != "" {
		s.removeStaleTempFiles(time.Now().Add(-stagingStale))
	}

	if err := s.bucket.WriteAll(ctx, checkKey, []byte(checkKey), nil); err != nil {
		return storageFailure("written", err)
	}

	if _, err := s.bucket.ReadAll(ctx, checkKey); err != nil && gcerrors.Code(err) != gcerrors.NotFound {
		return storageFailure("read", err) // The key is missing if another hub checked at the same time.
	}

	if err := s.bucket.Delete(ctx, checkKey); err != nil && gcerrors.Code(err) != gcerrors.NotFound {
		return storageFailure("removed", err)
	}

	f, err := os.CreateTemp(s.stage, "check-*")
	if err != nil {
		return storageFailure("written", err)
	}

	_ = atomicfile.Discard(f) // The next start removes leftovers.

	return nil
}

func readError(digest string, err error) error {
	if gcerrors.Code(err) == gcerrors.NotFound {
		return core.Errorf(core.NotFound, "blob %s not found", digest).WithCause(err)
	}

	return storageFailure("read", err)
}

// storageFailure converts an error of the storage. Errors of the context stay unchanged.
func storageFailure(what string, err error) error {
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return core.Errorf(core.Unavailable, "the disk of the blob storage is full").WithHint("free some space and try again").WithCause(err)
	case errors.Is(err, syscall.EROFS):
		return core.Errorf(core.Unavailable, "blobs cannot be %s: the file system is read-only", what).WithCause(err)
	case errors.Is(err, fs.ErrPermission):
		return core.Errorf(core.Unavailable, "blobs cannot be %s: permission denied", what).
			WithHint("check that this user can write to the blob directory").WithCause(err)
	}

	if reason, hint := neterr.Explain(err); reason != "" {
		return core.Errorf(core.Unavailable, "blobs cannot be %s: %s", what, reason).WithHint("%s", hint).WithCause(err)
	}

	return core.Errorf(core.Unavailable, "blobs cannot be %s", what).WithCause(err)
}
