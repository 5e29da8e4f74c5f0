package sqlstore

import (
	"context"
	"database/sql"
	"embed"
	"log/slog"
	"time"

	"github.com/mcphub/mcphub/internal/backend/sqlstore/engine"
	"github.com/mcphub/mcphub/internal/hub"
)

// Options are optional settings of a Store.
type Options struct {
	Now func() time.Time // clock for times that the store sets; default time.Now
	Log *slog.Logger     // default slog.Default()

	// Relaxed does not wait for the disk at each commit. A crash of the program loses nothing, but after a power
	// failure the latest commits may be missing. Use it for repeatable work such as imports.
	Relaxed bool
}

// Store stores all records of a hub. It is safe for concurrent use, also by several processes.
type Store struct {
	db  *engine.DB
	now func() time.Time
}

var (
	_ hub.Servers      = (*Store)(nil)
	_ hub.Versions     = (*Store)(nil)
	_ hub.Catalog      = (*Store)(nil)
	_ hub.Removals     = (*Store)(nil)
	_ hub.Bundles      = (*Store)(nil)
	_ hub.Capabilities = (*Store)(nil)
	_ hub.Accounts     = (*Store)(nil)
	_ hub.Namespaces   = (*Store)(nil)
	_ hub.Tokens       = (*Store)(nil)
	_ hub.Members      = (*Store)(nil)
	_ hub.Ownership    = (*Store)(nil)
	_ hub.Oversight    = (*Store)(nil)
	_ hub.Sessions     = (*Store)(nil)
	_ hub.Records      = (*Store)(nil)
	_ hub.Settings     = (*Store)(nil)
	_ hub.Events       = (*Store)(nil)
	_ hub.Jobs         = (*Store)(nil)
	_ hub.Replays      = (*Store)(nil)
	_ hub.Pinger       = (*Store)(nil)
)

//go:embed migrations/*.sql
var migrations embed.FS

// Open opens the database at url, "sqlite:PATH" or "postgres://...", and updates its schema. It returns an Invalid
// error for other URLs, an Unavailable error if the database cannot be reached, and a Conflict error if its schema is
// newer than this program.
func Open(ctx context.Context, url string, opts Options) (*Store, error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}

	if opts.Log == nil {
		opts.Log = slog.Default()
	}

	db, err := engine.Open(ctx, url, migrations, opts.Log, opts.Relaxed)
	if err != nil {
		return nil, err
	}

	return &Store{db: db, now: opts.Now}, nil
}

// Close closes all connections.
func (s *Store) Close() error { return s.db.Close() }

// Ping returns an Unavailable error if the database does not respond.
func (s *Store) Ping(ctx context.Context) error { return s.db.Ping(ctx) }

// Connections returns the statistics of the connections that serve reads.
func (s *Store) Connections() sql.DBStats { return s.db.Read.DB.Stats() }

// Schema returns the number of the last migration of the database.
func (s *Store) Schema(ctx context.Context) (int64, error) { return s.db.Schema(ctx) }

// stamp returns the time of a change in microseconds: now, but always later than prev.
func (s *Store) stamp(prev int64) int64 {
	return max(micros(s.now()), prev+1)
}

// micros returns t as it is stored; the zero time is 0.
func micros(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}

	return t.UnixMicro()
}

// instant is the inverse of micros.
func instant(us int64) time.Time {
	if us == 0 {
		return time.Time{}
	}

	return time.UnixMicro(us).UTC()
}
