package core

import (
	"context"
	"time"
)

// Record is a JSON document with a key. Code uses it through a Table.
type Record struct {
	Table     string // Table is Table.Name.
	Kind      string
	Key       string
	Owner     string
	Data      []byte
	Columns   Columns // Columns are the additional columns of a table. They are written, but not read back.
	Revision  int64   // Revision is 0 until the record is stored, and grows with each change.
	CreatedAt time.Time
	ExpiresAt time.Time // ExpiresAt is zero if the record does not expire.
	Cursor    Cursor    // Cursor is the position in the query that returned the record.
}

// Columns are values by column name. A value is a string, an integer, or a time.
type Columns map[string]any

// RecordChange creates, replaces, or deletes a record, or queues a job.
type RecordChange struct {
	Record
	Delete bool

	// Job is queued instead of changing a record. If a job with its ID exists, that job runs no later than Job.RunAt, even
	// if it was parked.
	Job *Job
}

// Query selects rows of a table. The table needs an index on the columns of the conditions, followed by those of the order.
type Query struct {
	Owner string  // Owner selects the rows of one owner, unless it is empty.
	Where Columns // Where selects the rows that have all of these values.

	// Visible is for tables whose owners are servers. It leaves out the servers that the viewer of the context cannot see.
	Visible bool

	OrderBy    string // OrderBy is a column with numbers or times. The creation time and the key follow it.
	Descending bool

	After  *Cursor // After is the cursor of the last row on the previous page.
	Offset int     // Offset is for numbered pages. Unlike After, it gets slower as it grows.
	Limit  int
}

// Cursor is the position of a row in the order of a Query.
type Cursor struct {
	Value     int64
	CreatedAt time.Time
	Key       string
}

// Records stores the rows of all Tables. Expired records count as missing. The parameter table is Table.Name.
type Records interface {
	// Record returns a record. It fails with NotFound if there is none.
	Record(ctx context.Context, table, kind, key string) (*Record, error)

	// Records returns one page. A page with fewer than q.Limit records is the last one. With q.After, records that do not
	// change are neither repeated nor omitted. It fails with Invalid if q has no limit, or if both table and q.Owner are empty.
	Records(ctx context.Context, table, kind string, q Query) ([]*Record, error)

	// CountRecords returns the number of records on all pages of a query.
	CountRecords(ctx context.Context, table, kind string, q Query) (int, error)

	// WriteRecords makes all changes or none, and appends ev if it has an action. A new record fails with Exists if its key is
	// taken. Others fail with Conflict unless their revision is the stored one, so only one of two callers can use up a record.
	WriteRecords(ctx context.Context, ev Event, changes ...RecordChange) error

	// PurgeExpired deletes expired records and tokens, and jobs that failed or did not recur for JobRetention. It also
	// releases namespaces that are no longer reserved.
	PurgeExpired(ctx context.Context) error
}
