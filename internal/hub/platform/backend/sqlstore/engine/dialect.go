package engine

import (
	"context"
	"database/sql"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pressly/goose/v3"
)

// Dialect contains the differences between SQLite and PostgreSQL.
type Dialect struct {
	Name      string
	Like      string // Like is the LIKE that ignores the case of ASCII letters.
	Contains  string // Contains is a function (text, part) that returns a positive number if text contains part.
	RowLock   string // RowLock ends a SELECT that locks rows for an update.
	SkipLock  string // SkipLock is like RowLock, but skips rows that others have locked.
	EventLock string // EventLock is the statement before events are inserted, or "".
	SeqReset  string // SeqReset is the statement that sets the event sequence after a load, or "".

	OneMessage bool // OneMessage reports whether several statements in one message are one transaction.

	goose    goose.Dialect
	words    *strings.Replacer // words replaces the types in migrations.
	snapshot *sql.TxOptions    // snapshot has the options of a read transaction with a consistent view.

	prepare     func(context.Context, *sql.DB, string) (any, error)
	prepareArgs func() []any
	freshArgs   func() []any // freshArgs is nil if prepared statements are planned with their arguments.
	fault       func(error) (fault, bool)
}

// fault is the kind of a driver's error.
type fault int

const (
	faultUnknown fault = iota
	faultDuplicate
	faultOrphan // A foreign key or NOT NULL was violated.
	faultText   // A text has invalid UTF-8 or a NUL byte.
	faultDown   // There is no connection, or the server is shutting down.
	faultBusy   // The wait for another writer timed out.
	faultFull
	faultReadOnly
	faultStandby // A standby refused a write.
)

// rebind replaces each "?" outside of quotes with "$1", "$2" and so on. A question mark outside of quotes is always a
// parameter, so use functions such as jsonb_exists instead of the jsonb operators with a question mark.
func rebind(text string) string {
	var b strings.Builder

	quote := byte(0)
	n := 0

	for i := range len(text) {
		c := text[i]
		switch {
		case quote != 0 && c == quote: // A doubled quote closes and reopens the string.
			quote = 0
		case quote == 0 && (c == '\'' || c == '"'):
			quote = c
		case quote == 0 && c == '?':
			n++

			b.WriteByte('$')
			b.WriteString(strconv.Itoa(n))

			continue
		}

		b.WriteByte(c)
	}

	return b.String()
}

// Storable reports whether a database can store all texts among args. If not, a query for them finds nothing and can be
// skipped.
func Storable(args ...any) bool {
	for _, a := range args {
		if s, ok := a.(string); ok && (strings.IndexByte(s, 0) >= 0 || !utf8.ValidString(s)) {
			return false
		}
	}

	return true
}
