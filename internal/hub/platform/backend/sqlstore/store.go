package sqlstore

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"log/slog"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// Options are optional settings of a Store.
type Options struct {
	Now func() time.Time // Now is the clock for times that the store sets. The default is time.Now.
	Log *slog.Logger

	// Relaxed does not wait for the disk at each commit. A crash of the program loses nothing, but after a power
	// failure the latest commits may be missing. Use it for repeatable work such as imports.
	Relaxed bool

	// Connections is the maximum number of connections to PostgreSQL, or 0 for the default.
	Connections int

	// Replica says that the database is a read-only copy of the one in the primary region.
	Replica bool

	Schema SchemaUse
}

// SchemaUse says what Open does with a database that lacks migrations.
type SchemaUse int

const (
	UpdateSchema SchemaUse = iota // UpdateSchema applies them.
	CreateSchema                  // CreateSchema applies them to a new database, and refuses one of an earlier release.
	KeepSchema                    // KeepSchema refuses the database.
	AnySchema                     // AnySchema accepts it. Only dumps, bundles, settings, events, and shared records work then.
)

// Store stores all records of a hub. It is safe for concurrent use, also by several processes.
type Store struct {
	db      *engine.DB
	now     func() time.Time
	tallies tallies
}

var (
	_ core.Servers      = (*Store)(nil)
	_ core.Versions     = (*Store)(nil)
	_ core.Catalog      = (*Store)(nil)
	_ core.Removals     = (*Store)(nil)
	_ core.Bundles      = (*Store)(nil)
	_ core.Capabilities = (*Store)(nil)
	_ core.Accounts     = (*Store)(nil)
	_ core.Namespaces   = (*Store)(nil)
	_ core.Tokens       = (*Store)(nil)
	_ core.Members      = (*Store)(nil)
	_ core.Ownership    = (*Store)(nil)
	_ core.Oversight    = (*Store)(nil)
	_ core.Sessions     = (*Store)(nil)
	_ core.Records      = (*Store)(nil)
	_ core.Settings     = (*Store)(nil)
	_ core.Events       = (*Store)(nil)
	_ core.Jobs         = (*Store)(nil)
	_ core.JobOversight = (*Store)(nil)
	_ core.Replays      = (*Store)(nil)
	_ core.TimeSeries   = (*Store)(nil)
	_ core.Pinger       = (*Store)(nil)
)

//go:embed migrations/*.sql
var migrations embed.FS

// Open opens the database at url, "sqlite:PATH" or "postgres://...", and by default updates its schema. It returns an Invalid
// error for other URLs, an Unavailable error if the database cannot be reached, and a Conflict error if its schema is
// too new for this program.
func Open(ctx context.Context, url string, opts Options) (*Store, error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}

	if opts.Log == nil {
		opts.Log = slog.Default()
	}

	db, err := engine.Open(ctx, url, opts.Log, opts.Relaxed)
	if err != nil {
		return nil, err
	}

	db.LimitConnections(opts.Connections)

	s := &Store{db: db, now: opts.Now}
	if err := s.prepare(ctx, opts.Schema, opts.Replica); err != nil {
		return nil, errors.Join(err, db.Close())
	}

	return s, nil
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
