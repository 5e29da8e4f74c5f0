package core

import (
	"context"
	"encoding/json"
	"iter"
	"slices"
	"time"
)

// Record is a small document that is only ever read by its key or by its owner, such as a passkey or an invitation.
type Record struct {
	Kind      string
	Key       string // unique within the kind
	Owner     string // ID of the account or server with which it is deleted; "" for none
	Data      []byte // JSON
	Revision  int64  // 1 when it is created; 0 for one that is not stored yet
	CreatedAt time.Time
	ExpiresAt time.Time // zero for never
}

// RecordChange creates, replaces, or deletes a record.
type RecordChange struct {
	Record
	Delete bool
}

// MaxRecords limits the kinds of records that requests read as a whole, such as advisories. Who creates one checks it.
const MaxRecords = 10_000

// RecordQuery asks for one page of records.
type RecordQuery struct {
	Kind  string
	Owner string // "" for all owners
	After string // key of the last record on the previous page; "" for the first page
	Limit int
}

// recordPage is how many records a table reads at once.
const recordPage = 1000

// Records stores records. Expired ones count as missing.
type Records interface {
	// Record returns a record. It fails with NotFound if there is none.
	Record(ctx context.Context, kind, key string) (*Record, error)

	// Records returns one page, in the order of the keys. A page with fewer than q.Limit records is the last one. Records
	// that exist during all calls are neither repeated nor omitted.
	Records(ctx context.Context, q RecordQuery) ([]*Record, error)

	// WriteRecords makes all changes or none, and appends ev if it has an action. A new record fails with Exists if its key is
	// taken. Others fail with Conflict unless their revision is the stored one, so only one of two callers can use up a record.
	// Without changes, it only appends ev.
	WriteRecords(ctx context.Context, ev Event, changes ...RecordChange) error

	// PurgeExpired deletes expired records and tokens, and releases namespaces that are no longer reserved.
	PurgeExpired(ctx context.Context) error
}

// Table is the records of a kind, whose data are a T.
type Table[T any] struct {
	Store Records
	Kind  string
}

// Row is a record of a table.
type Row[T any] struct {
	Key       string
	Owner     string
	Value     T
	Revision  int64
	CreatedAt time.Time
	ExpiresAt time.Time
}

// Get returns a row. It fails with NotFound if there is none.
func (t Table[T]) Get(ctx context.Context, key string) (*Row[T], error) {
	r, err := t.Store.Record(ctx, t.Kind, key)
	if err != nil {
		return nil, err
	}

	return rowOf[T](r)
}

// All yields every row of an owner, or of all owners if owner is "", and keeps only one page in memory. It ends after an
// error.
func (t Table[T]) All(ctx context.Context, owner string) iter.Seq2[*Row[T], error] {
	return func(yield func(*Row[T], error) bool) {
		for q := (RecordQuery{Kind: t.Kind, Owner: owner, Limit: recordPage}); ; {
			page, err := t.Store.Records(ctx, q)
			if err != nil {
				yield(nil, err)
				return
			}

			for _, r := range page {
				if row, err := rowOf[T](r); !yield(row, err) || err != nil {
					return
				}
			}

			if len(page) < q.Limit {
				return
			}

			q.After = page[len(page)-1].Key
		}
	}
}

// List returns every row of an owner, or of all owners if owner is "", the oldest first.
func (t Table[T]) List(ctx context.Context, owner string) ([]*Row[T], error) {
	rows, err := Collect(t.All(ctx, owner))
	slices.SortStableFunc(rows, func(a, b *Row[T]) int { return a.CreatedAt.Compare(b.CreatedAt) })

	return rows, err
}

// Save creates a row, or replaces one that was read before. See Records.WriteRecords.
func (t Table[T]) Save(ctx context.Context, r *Row[T], ev Event) error {
	if err := t.Store.WriteRecords(ctx, ev, t.Saving(r)); err != nil {
		return err
	}

	r.Revision++

	return nil
}

// Delete deletes a row that was read before. See Records.WriteRecords.
func (t Table[T]) Delete(ctx context.Context, r *Row[T], ev Event) error {
	return t.Store.WriteRecords(ctx, ev, t.Deleting(r))
}

// Take returns a row and deletes it. Of several callers, all but one fail with NotFound.
func (t Table[T]) Take(ctx context.Context, key string, ev Event) (*Row[T], error) {
	r, err := t.Get(ctx, key)
	if err != nil {
		return nil, err
	}

	err = t.Delete(ctx, r, ev)
	if KindOf(err) == Conflict {
		return nil, Errorf(NotFound, "the %s was already used", t.Kind).WithCause(err)
	}

	return r, err
}

// Saving returns the change that Save makes, to write it together with others.
func (t Table[T]) Saving(r *Row[T]) RecordChange {
	return RecordChange{Record: Record{t.Kind, r.Key, r.Owner, JSON(r.Value), r.Revision, r.CreatedAt, r.ExpiresAt}}
}

// Deleting returns the change that Delete makes, to write it together with others.
func (t Table[T]) Deleting(r *Row[T]) RecordChange {
	return RecordChange{Record: Record{Kind: t.Kind, Key: r.Key, Revision: r.Revision}, Delete: true}
}

func rowOf[T any](r *Record) (*Row[T], error) {
	row := &Row[T]{Key: r.Key, Owner: r.Owner, Revision: r.Revision, CreatedAt: r.CreatedAt, ExpiresAt: r.ExpiresAt}
	if err := json.Unmarshal(r.Data, &row.Value); err != nil {
		return nil, Errorf(Integrity, "a stored %s is damaged", r.Kind).WithHint("restore the database from a backup").WithCause(err)
	}

	return row, nil
}

// JSON encodes a value of a type that always can be, for records and events.
func JSON(value any) json.RawMessage {
	b, err := json.Marshal(value)
	if err != nil {
		panic("hub: JSON: " + err.Error())
	}

	return b
}
