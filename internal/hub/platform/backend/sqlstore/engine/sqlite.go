package engine

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/pressly/goose/v3"
	"github.com/uptrace/bun/dialect/sqlitedialect"
	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/mcphub/mcphub/internal/core"
)

// Number of connections for reading, and the cache size of each connection. With these values, a hub with 100,000
// versions uses about 150 MB, in addition to the file cache of the operating system.
const (
	sqliteReaders     = 4
	sqliteReaderCache = "-2000" // A negative size is in KiB.
	sqliteWriterCache = "-2000"
)

// busyTimeout is how long a connection waits for other writers.
const busyTimeout = 10 * time.Second

var sqliteWords = Dialect{
	Name:  "sqlite",
	goose: goose.DialectSQLite3,
	words: strings.NewReplacer("{text}", "TEXT", "{bytes}", "BLOB", "{serial}", "INTEGER PRIMARY KEY AUTOINCREMENT",
		"{name_search}", "SELECT 1;", "{name_search_soon}", "SELECT 1;"),
	Like:     "LIKE",
	Contains: "instr",
	prepare: func(ctx context.Context, db *sql.DB, text string) (any, error) {
		return db.PrepareContext(ctx, text)
	},
	fault: sqliteFault,
}

func (db *DB) openSQLite(path string, relaxed bool) error {
	path = strings.TrimPrefix(path, "//")
	if path == "" || strings.HasPrefix(path, ":memory:") {
		return core.Errorf(core.Invalid, "database %q has no file name", "sqlite:"+path).WithHint("use sqlite:PATH")
	}
	// The file contains password hashes, so only its owner can read it. The -wal and -shm files get the same mode.
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return core.Errorf(core.Unavailable, "cannot open the database file %q", path).
			WithHint("check that its directory exists and that this user can write to it").WithCause(err)
	}

	f.Close()

	db.Dialect = sqliteWords

	sync := "synchronous(FULL)"
	if relaxed {
		sync = "synchronous(NORMAL)"
	}

	w, err := sql.Open("sqlite", sqliteDSN(path, "immediate", sqliteWriterCache, sync))
	if err != nil {
		return err
	}

	w.SetMaxOpenConns(1)

	r, err := sql.Open("sqlite", sqliteDSN(path, "deferred", sqliteReaderCache, "query_only(1)"))
	if err != nil {
		w.Close()
		return err
	}

	r.SetMaxOpenConns(sqliteReaders)
	r.SetMaxIdleConns(sqliteReaders)

	db.Write = newBun(w, sqlitedialect.New())

	db.Read = newBun(r, sqlitedialect.New())
	if err := db.firstConnection(); err != nil {
		db.Close()
		return db.Fail(err)
	}

	return nil
}

// firstConnection enables the write-ahead log, which read-only connections cannot do. If another process does so at the
// same time, or closes the last connection, SQLite returns "busy" without waiting for busy_timeout
// (https://sqlite.org/wal.html, section 9), so this function retries.
func (db *DB) firstConnection() error {
	for end := time.Now().Add(busyTimeout); ; time.Sleep(10 * time.Millisecond) { //nolint:forbidigo // Opening a file waits for another process.
		err := db.Write.Ping()
		if f, _ := db.fault(err); f != faultBusy || time.Now().After(end) {
			return err
		}
	}
}

// sqliteDSN returns the data source name for a kind of connection. busy_timeout comes first, since enabling the
// write-ahead log may have to wait for another process.
func sqliteDSN(path, txlock, cache string, more ...string) string {
	q := url.Values{"_txlock": {txlock}}
	for _, p := range append([]string{fmt.Sprintf("busy_timeout(%d)", busyTimeout.Milliseconds()), "journal_mode(WAL)", "foreign_keys(1)",
		"mmap_size(0)", "temp_store(2)", "journal_size_limit(67108864)", "wal_autocheckpoint(4000)", "cache_size(" + cache + ")"}, more...) {
		q.Add("_pragma", p)
	}

	return (&url.URL{Scheme: "file", Opaque: (&url.URL{Path: path}).EscapedPath(), RawQuery: q.Encode()}).String()
}

func sqliteFault(err error) (fault, bool) {
	var e *sqlite.Error
	if !errors.As(err, &e) {
		return faultUnknown, false
	}

	switch e.Code() {
	case sqlite3.SQLITE_CONSTRAINT_UNIQUE, sqlite3.SQLITE_CONSTRAINT_PRIMARYKEY, sqlite3.SQLITE_CONSTRAINT_ROWID:
		return faultDuplicate, true
	case sqlite3.SQLITE_IOERR_SHMSIZE: // The first connection creates a 32 KB file next to the database.
		return faultFull, true
	}

	switch e.Code() & 0xff {
	case sqlite3.SQLITE_CONSTRAINT:
		return faultOrphan, true
	case sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED:
		return faultBusy, true
	case sqlite3.SQLITE_FULL:
		return faultFull, true
	case sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN:
		return faultDown, true
	case sqlite3.SQLITE_READONLY, sqlite3.SQLITE_PERM:
		return faultReadOnly, true
	}

	return faultUnknown, true
}

// idleAfter is how long a PostgreSQL connection may be unused before it is closed.
const idleAfter = 5 * time.Minute

// Bytes returns the destination for a large value in Rows.Scan. The driver of SQLite has already copied it, and Scan would do so again.
func (db *DB) Bytes(dest *[]byte) any {
	if db.Name == "sqlite" {
		return (*uncopied)(dest)
	}

	return dest
}

type uncopied []byte

// Scan implements sql.Scanner.
func (u *uncopied) Scan(value any) error {
	switch v := value.(type) {
	case []byte:
		*u = v
	case string:
		*u = []byte(v)
	case nil:
		*u = nil
	default:
		return fmt.Errorf("got %T instead of bytes", value)
	}

	return nil
}
