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
	Like      string // case-insensitive LIKE for ASCII letters
	Contains  string // function (text, part) that returns a positive number if text contains part
	RowLock   string // end of a SELECT that locks rows for an update
	SkipLock  string // the same, skipping rows locked by others
	EventLock string // statement before inserting events, or ""
	Standing  string // index hint after servers, without which standings would not be read from the index alone
	SeqReset  string // statement that sets the event sequence after a load, or ""

	OneMessage bool // several statements in one message are one transaction

	goose    goose.Dialect
	words    *strings.Replacer // types in the migrations
	snapshot *sql.TxOptions    // of a read transaction with a consistent view

	prepare     func(context.Context, *sql.DB, string) (any, error)
	prepareArgs func() []any
	freshArgs   func() []any // nil if prepared statements are planned with their arguments
	fault       func(error) (fault, bool)
}

// fault is the kind of a driver's error.
type fault int

const (
	faultUnknown   fault = iota
	faultDuplicate       // violation of a unique index
	faultOrphan          // violation of a foreign key or NOT NULL
	faultText            // text with invalid UTF-8 or a NUL byte
	faultDown            // no connection, or the server is shutting down
	faultBusy            // timeout while waiting for another writer
	faultFull            // disk full
	faultReadOnly        // no write permission
	faultStandby         // a write on a standby
)

// rebind replaces each "?" outside of quotes with "$1", "$2" and so on. A question mark outside of quotes is always a
// parameter, so use functions such as jsonb_exists instead of the jsonb operators with a question mark.
func rebind(text string) string {
	var b strings.Builder

	quote, n := byte(0), 0

	for i := range len(text) {
		c := text[i]
		switch {
		case quote != 0 && c == quote: // a doubled quote closes and reopens the string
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
