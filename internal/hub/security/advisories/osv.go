package advisories

import (
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
)

// mirror is the hub's copy of OSV. Its files are in the blob store, so that all hubs with one store have the same.
type mirror struct {
	Meta     osv.Meta          `json:"meta"`
	Database osv.File          `json:"database"`
	Extract  osv.File          `json:"extract"`
	Latest   []osv.Record      `json:"latest,omitempty"` // Latest has the newest malware, for the list of recalls.
	ETags    map[string]string `json:"etags,omitempty"`  // ETags has the ETag of the last download of each ecosystem.

	Exports map[string]time.Time `json:"exports,omitempty"` // Exports has the time of the last whole export of each ecosystem.

	Lifted map[string]time.Time `json:"lifted,omitempty"` // Lifted has the IDs of entries about malware that were withdrawn or narrowed.
}

const mirrorKey = "current"

func mirrorTable(s *Service) core.Table[mirror] {
	return core.Table[mirror]{Store: s.Store, Kind: "OSV database"}
}

// Database is the hub's copy of OSV on this machine.
type Database struct {
	osv.Meta
	Path string // Path is for osv.Open. The file stays for an hour after a newer one arrives.
}

func noDatabaseError() *core.Error {
	return core.Errorf(core.NotFound, "this hub has no advisory database").
		WithHint("run mcphub admin advisories update, or without a network mcphub admin advisories import FILE")
}

// Database returns the current database. It fails with NotFound if there is none.
func (s *Service) Database(ctx context.Context) (*Database, error) {
	row, err := mirrorTable(s).GetOrNew(ctx, mirrorKey)
	if err != nil {
		return nil, err
	}

	return s.localCopy(ctx, &row.Value)
}

func (s *Service) pathOf(f osv.File) string {
	return filepath.Join(s.Dir, strings.TrimPrefix(f.Digest, "sha256:")+".db")
}

// localCopy unpacks a database from the blob store, unless this machine has it.
func (s *Service) localCopy(ctx context.Context, m *mirror) (*Database, error) {
	if !digest.IsSHA256(m.Database.Digest) {
		return nil, noDatabaseError()
	}

	db := &Database{m.Meta, s.pathOf(m.Database)}
	if _, err := os.Stat(db.Path); err == nil {
		return db, nil
	}

	limiter.Leave(ctx) // The holder of the lock may wait for the storage.

	s.copying.Lock()
	defer s.copying.Unlock()

	if _, err := os.Stat(db.Path); err == nil {
		return db, nil
	}

	blob, err := s.Blobs.Open(ctx, m.Database.Digest, 0, -1) //nolint:forbidigo // It is the advisory database.
	if core.KindOf(err) == core.NotFound {                   // Backups leave out the database.
		return nil, noDatabaseError()
	}

	if err != nil {
		return nil, err
	}

	defer blob.Close()

	f, discard, err := s.tempFile()
	if err != nil {
		return nil, err
	}
	defer discard()

	unpacked, err := gzip.NewReader(blob)
	if err == nil {
		_, err = io.Copy(f, io.LimitReader(unpacked, osv.MaxFile))
	}

	if err == nil {
		err = atomicfile.Commit(f, db.Path, s.Dir)
	}

	if err != nil {
		return nil, diskError(err)
	}

	return db, nil
}

func diskError(err error) error {
	if err == nil || core.KindOf(err) != "" || errors.Is(err, context.Canceled) {
		return err
	}

	return core.Errorf(core.Unavailable, "cannot store the advisory database").WithHint("check the data directory and its free space").WithCause(err)
}

// tempFile returns a new file, and a function that removes it unless it was renamed.
func (s *Service) tempFile() (*os.File, func(), error) {
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return nil, nil, diskError(err)
	}

	f, err := os.CreateTemp(s.Dir, "new-*")

	return f, func() { _ = atomicfile.Discard(f) }, diskError(err)
}

// removeOldCopies removes databases that were replaced more than an hour ago, and files that a crash left.
func (s *Service) removeOldCopies(ctx context.Context) error {
	files, err := os.ReadDir(s.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	row, lost := mirrorTable(s).GetOrNew(ctx, mirrorKey)
	if err = errors.Join(err, lost); err != nil {
		return err
	}

	current := s.pathOf(row.Value.Database)
	older := func(path string, age time.Duration) bool {
		info, err := os.Stat(path)
		return err == nil && time.Since(info.ModTime()) > age
	}

	for _, f := range files {
		path := filepath.Join(s.Dir, f.Name())
		replaced := filepath.Ext(path) == ".db" && older(current, time.Hour)
		obsolete := replaced || older(path, 24*time.Hour)

		if path != current && obsolete {
			err = errors.Join(err, os.Remove(path))
		}
	}

	return err
}

// OpenFile returns the current database or its extract in gzip, and its size. It fails with NotFound for other digests.
func (s *Service) OpenFile(ctx context.Context, sum string) (io.ReadCloser, int64, error) {
	row, err := mirrorTable(s).GetOrNew(ctx, mirrorKey)
	if err != nil {
		return nil, 0, err
	}

	for _, f := range []osv.File{row.Value.Database, row.Value.Extract} {
		if f.Digest == sum && sum != "" {
			r, err := s.Blobs.Open(ctx, sum, 0, -1) //nolint:forbidigo // It is the advisory database.
			return r, f.Size, err
		}
	}

	return nil, 0, core.Errorf(core.NotFound, "%.80q is not the current advisory database", sum)
}
