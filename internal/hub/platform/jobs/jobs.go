// Package jobs runs all background work of the hub. There are three forms:
//
//   - A Queue handles stored jobs, with retries.
//   - A Task runs at intervals, by default on one hub of several.
//   - A Follower handles new events in order, on one hub at a time.
//
// A service registers its work in a method AddJobs. The runner recovers panics, logs failures, and reports them to the health
// checks. Work can run twice if a hub dies, so it must be safe to repeat.
//
// All state is in the tables jobs and cursors. So a job is queued in the same transaction as the change that needs it, and
// backups contain it. Of the libraries, River keeps its own schema and calls its SQLite driver early testing, goqite has only
// queues, and neoq has no SQLite backend.
package jobs

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Store is the part of the store that the runner uses.
type Store interface {
	core.Jobs
	core.Events
	core.Records
}

// Config configures a Runner.
type Config struct {
	Store   Store
	Log     *slog.Logger
	Now     func() time.Time
	Worker  string // Worker names this process in leases. It is unique among the running hubs on one database.
	WebOnly bool   // WebOnly leaves all work that is not marked OnWeb to other hubs.

	// Around runs each job, and each task or follower that has a lease, for traces. It may be nil.
	Around func(ctx context.Context, kind string, work func(context.Context) error) error
}

// Runner runs queues, tasks, and followers. Register all of them before calling Run.
type Runner struct {
	Config

	queues []*queue
	tasks  []*task
}

// New returns a Runner without any work.
func New(c Config) *Runner { return &Runner{Config: c} }

// Run works until ctx ends. Then it waits for the running work, and releases its leases.
func (r *Runner) Run(ctx context.Context) {
	var wg sync.WaitGroup

	for _, q := range r.queues {
		if q.After == "" && (q.OnWeb || !r.WebOnly) {
			wg.Go(func() { r.runQueue(ctx, q) })
		}
	}

	for _, t := range r.tasks {
		if t.OnWeb || !r.WebOnly {
			wg.Go(func() { r.runTask(ctx, t) })
		}
	}

	wg.Wait()
}

// Start calls Run in the background. The returned function stops the runner and waits for it.
func (r *Runner) Start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)

	var wg sync.WaitGroup

	wg.Go(func() { r.Run(ctx) })

	return func() {
		cancel()
		wg.Wait()
	}
}

// Drain runs the due jobs and the followers with some names until nothing is left, and returns the first failure. Without
// names, it runs all queues and followers. It is for commands and tests, which have no running Runner.
func (r *Runner) Drain(ctx context.Context, names ...string) error {
	chosen := func(name string) bool { return len(names) == 0 || slices.Contains(names, name) }

	for busy := true; busy; {
		busy = false

		for _, t := range r.tasks {
			if t.follower != nil && chosen(t.Name) {
				progress, err := r.catchUp(ctx, t.follower, false)
				if err != nil {
					return err
				}

				busy = busy || progress
			}
		}

		for _, q := range r.queues {
			if chosen(q.Kind) {
				found, err := r.runNext(ctx, &worker{name: r.Worker + "/drain"}, q)
				if err != nil {
					return err
				}

				busy = busy || found
			}
		}
	}

	return nil
}

// callWithRecover calls fn, and turns a panic into an error.
func (r *Runner) callWithRecover(ctx context.Context, name string, fn func(context.Context) error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			r.Log.ErrorContext(ctx, "job panicked", "kind", name, "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("the worker crashed: %v", p)
		}
	}()

	return fn(ctx)
}

// maxFailure limits the stored text of an error, in characters.
const maxFailure = 1000

// failureText returns an error as text that every database can store, or "" for nil.
func failureText(err error) string {
	if err == nil {
		return ""
	}

	text := strings.ReplaceAll(strings.ToValidUTF8(redact.Text(err.Error()), "?"), "\x00", "?")

	return cmp.Or(fmt.Sprintf("%.*s", maxFailure, text), "failed")
}

// Tail reads the event log from a position that is only in memory. Caches use it to catch up when they are read.
type Tail struct {
	Seq   int64 // Seq is the last event that was handled.
	Batch int   // Batch is how many events are handled at once.
}

// Read calls handle with the new events, and advances after each batch that succeeds.
func (t *Tail) Read(ctx context.Context, store core.Events, handle func([]core.Event) error) error {
	for {
		events, err := store.EventsAfter(ctx, t.Seq, t.Batch)
		if err != nil {
			return err
		}

		if len(events) == 0 {
			return nil
		}

		if err := handle(events); err != nil {
			return err
		}

		t.Seq = events[len(events)-1].Seq

		if len(events) < t.Batch {
			return nil
		}
	}
}
