package core

import (
	"context"
	"time"
)

// Events reads the event log. Every port that changes state appends to it.
type Events interface {
	// EventsAfter returns at most limit events after the sequence number seq, in order. Events become visible in the
	// order of their numbers, so a reader that continues after the last number misses none.
	EventsAfter(ctx context.Context, seq int64, limit int) ([]Event, error)

	// EventsOf returns at most limit events about a subject, oldest first.
	EventsOf(ctx context.Context, subject string, limit int) ([]Event, error)

	// LastEvent returns the highest sequence number, or 0.
	LastEvent(ctx context.Context) (int64, error)

	// Cursor returns the last event that a named projector has processed, or 0.
	Cursor(ctx context.Context, projector string) (int64, error)

	// SetCursor stores the last event that a named projector has processed.
	SetCursor(ctx context.Context, projector string, seq int64) error
}

// Jobs distributes work. A worker leases a job. If the worker dies, the lease ends and another worker takes the job.
type Jobs interface {
	// ClaimJob leases the oldest due job of the given kinds to worker until till, unless it is parked or leased. It
	// increments Attempts. It fails with NotFound if there is none. Two workers never get the same job at the same
	// time.
	ClaimJob(ctx context.Context, worker string, kinds []string, now, till time.Time) (*Job, error)

	// CompleteJob deletes a job that worker has leased. It fails with Conflict if the lease has ended.
	CompleteJob(ctx context.Context, id, worker string) error

	// RetryJob returns a job to the queue, to run at runAt, with the reason of the failure. It fails with Conflict if
	// the lease has ended.
	RetryJob(ctx context.Context, id, worker string, runAt time.Time, reason string) error

	// ParkJob stops a job that failed too often, but keeps it visible. It fails with Conflict if the lease has ended.
	ParkJob(ctx context.Context, id, worker, reason string) error

	// ReleaseJobs ends all leases of a worker that stops, so that others can continue immediately.
	ReleaseJobs(ctx context.Context, worker string) error

	// JobCounts returns the number of waiting, leased and parked jobs at now.
	JobCounts(ctx context.Context, now time.Time) (waiting, leased, parked int64, err error)
}

// Replay is the stored response to a request with an Idempotency-Key.
type Replay struct {
	Key       string // the client's key, bound to the account: "accountID key"
	Digest    string // "sha256:..." of the request
	Done      bool
	Status    int
	Body      []byte
	CreatedAt time.Time
}

// Replays stores responses, so that a repeated request gets the same response and has no second effect.
type Replays interface {
	// BeginReplay stores r as started and returns nil, or returns the existing entry for the key. It replaces an
	// unfinished one from before staleBefore.
	BeginReplay(ctx context.Context, r Replay, staleBefore time.Time) (*Replay, error)

	// FinishReplay stores the response.
	FinishReplay(ctx context.Context, r Replay) error

	// DropReplay deletes a key, so that a failed request can be repeated, and all keys from before olderThan.
	DropReplay(ctx context.Context, key string, olderThan time.Time) error
}
