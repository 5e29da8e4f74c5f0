package search

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	pollInterval = 250 * time.Millisecond // how often a follower checks for events
	maxDebounce  = 5 * time.Second        // longest delay while more events arrive
	eventBatch   = 500
	fillBatch    = 100 // servers that are read at once
	retryAfter   = 5 * time.Second
	startDelay   = 250 * time.Millisecond
)

// follower keeps one engine up to date with the event log of the store.
type follower struct {
	s      *Service
	name   string
	cursor string // name of its cursor in the event log
	lease  *lease // of a shared engine, else nil
	count  func(context.Context) (int64, error)
	state  followerState

	// prepareUpdate reads and embeds the changed servers, which may take long, and returns a function that writes them.
	prepareUpdate func(ctx context.Context, found []*core.Server, gone []string) (write func(context.Context) error, err error)
	rebuildEngine func(ctx context.Context, each func(put func([]*core.Server) error) error) error

	burstStart   time.Time    // when the events started that debounce waits for; zero for none
	lastEvent    atomic.Int64 // newest event in the store
	indexedEvent atomic.Int64 // newest event that the engine has indexed
	filled       atomic.Bool  // the engine was filled at least once
}

// lag returns how many events the engine has not indexed: at least one until it is known to be filled.
func (f *follower) lag() int64 {
	lag := max(0, f.lastEvent.Load()-f.indexedEvent.Load())
	if !f.filled.Load() {
		return max(1, lag)
	}

	return lag
}

func (f *follower) run(ctx context.Context) {
	wait := time.NewTimer(startDelay) // answer the first requests first
	defer wait.Stop()
	defer f.releaseLease()

	for {
		select {
		case <-ctx.Done():
			return
		case <-wait.C:
		}

		next := pollInterval

		if err := f.catchUp(ctx); err != nil && ctx.Err() == nil {
			f.recordFailure(err)

			next = retryAfter

			f.releaseLease() // another hub may be able to reach the engine
		}

		wait.Reset(next)
	}
}

// catchUp applies all events since the last one that was indexed.
func (f *follower) catchUp(ctx context.Context) error {
	last, err := f.s.store.LastEvent(ctx)
	if err != nil {
		return err
	}

	before := f.lastEvent.Swap(last)
	if held, err := f.holdLease(ctx); err != nil || !held {
		if err = errors.Join(err, f.followOther(ctx, last)); err == nil {
			f.recordSuccess()
		}

		return err
	}

	if err := f.rebuildIfRequested(ctx); err != nil {
		return err
	}

	if f.filled.Load() && (f.indexedEvent.Load() == last || f.debounce(last > before)) {
		if f.indexedEvent.Load() == last {
			f.recordSuccess()
		}

		return nil
	}

	cursor, err := f.s.store.Cursor(ctx, f.cursor)
	if err != nil {
		return err
	}

	if !f.filled.Load() {
		count, err := f.count(ctx)
		if err != nil {
			return err
		}

		if last > 0 && (cursor == 0 || count == 0) { // never filled, deleted, or made in another format or with another model
			return f.rebuildIndex(ctx)
		}
	}

	for cursor < last {
		events, err := f.s.store.EventsAfter(ctx, cursor, eventBatch)
		if err != nil {
			return err
		}

		if len(events) == 0 {
			break
		}

		if err := f.applyEvents(ctx, events); err != nil {
			return err
		}

		cursor = events[len(events)-1].Seq
		if err := f.s.store.SetCursor(ctx, f.cursor, cursor); err != nil {
			return err
		}

		f.s.onChange()
	}

	f.indexedEvent.Store(cursor)
	f.filled.Store(true)
	f.recordSuccess()

	return nil
}

// debounce reports whether to wait because more events are arriving. Publishing has priority, and a server that changes
// ten times is indexed once.
func (f *follower) debounce(more bool) bool {
	now := time.Now()
	if more && f.burstStart.IsZero() {
		f.burstStart = now
	}

	if more && now.Sub(f.burstStart) < maxDebounce {
		return true
	}

	f.burstStart = time.Time{}

	return false
}

// holdLease reports whether this process may update the engine.
func (f *follower) holdLease(ctx context.Context) (bool, error) {
	if f.lease == nil {
		return true, nil
	}

	return f.lease.acquire(ctx)
}

// renewLease renews the lease, or returns a Conflict error if another hub has it.
func (f *follower) renewLease(ctx context.Context) error {
	held, err := f.holdLease(ctx)
	if err == nil && !held {
		err = core.Errorf(core.Conflict, "another hub is updating this engine")
	}

	return err
}

// releaseLease gives up the lease. If that fails, other hubs wait until it expires.
func (f *follower) releaseLease() {
	if f.lease == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()

	if err := f.lease.release(ctx); err != nil {
		f.s.log.Warn("cannot release the lease", "engine", f.name, "error", err)
	}
}

// followOther reads how far the hub is that updates the engine.
func (f *follower) followOther(ctx context.Context, last int64) error {
	cursor, err := f.s.store.Cursor(ctx, f.cursor)
	if err != nil {
		return err
	}

	if before := f.indexedEvent.Swap(cursor); before != cursor {
		f.s.invalidateAll()
	}

	if cursor > 0 || last == 0 {
		f.filled.Store(true)
	}

	return nil
}

// isVisible reports whether an event is about a version that users can see.
func isVisible(action string) bool {
	state, ok := strings.CutPrefix(action, "version.")
	return ok && core.State(state).Visible()
}

// applyEvents updates the servers that changed in events.
func (f *follower) applyEvents(ctx context.Context, events []core.Event) error {
	known := map[string]bool{}

	var ids []string

	add := func(id string) {
		if !known[id] {
			known[id] = true
			ids = append(ids, id)
		}
	}

	var versions []string

	for _, e := range events {
		switch {
		case strings.HasPrefix(e.Action, "server."):
			add(e.Subject)
		case isVisible(e.Action):
			versions = append(versions, e.Subject)
		}
	}

	for part := range slices.Chunk(versions, fillBatch) {
		owners, err := f.s.store.Owners(ctx, part)
		if err != nil {
			return err
		}

		for _, id := range part {
			add(cmp.Or(owners[id], id)) // imports name the server instead of the version
		}
	}

	for len(ids) > 0 {
		n := min(len(ids), fillBatch)

		found, gone, err := f.s.splitByState(ctx, ids[:n])
		if err != nil {
			return err
		}

		f.s.invalidate(found, slices.Clip(gone)) // before the update, which may fail: a quarantined server must disappear at once

		if err := f.applyChange(ctx, found, gone); err != nil {
			return err
		}

		ids = ids[n:]
	}

	return nil
}

// applyChange updates the engine while the lease lasts, so that it does not overwrite newer documents of another hub.
func (f *follower) applyChange(ctx context.Context, found []*core.Server, gone []string) error {
	if err := f.renewLease(ctx); err != nil {
		return err
	}

	term := f.leaseTerm()

	write, err := f.prepareUpdate(ctx, found, gone)
	if err != nil {
		return err
	}

	return f.retryWhenBusy(ctx, func() error {
		if err := f.renewLease(ctx); err != nil {
			return err
		}

		if f.leaseTerm() != term {
			return core.Errorf(core.Conflict, "another hub updated this engine in the meantime")
		}

		ctx, cancel := f.untilLeaseEnds(ctx)
		defer cancel()

		return write(ctx)
	})
}

// leaseTerm returns a number that changes when another hub may have updated the engine.
func (f *follower) leaseTerm() int {
	if f.lease == nil {
		return 0
	}

	return f.lease.generation
}

// untilLeaseEnds returns a context that ends when the lease expires.
func (f *follower) untilLeaseEnds(ctx context.Context) (context.Context, context.CancelFunc) {
	if f.lease == nil {
		return ctx, func() {}
	}

	return context.WithDeadline(ctx, f.lease.expires)
}

// splitByState returns the servers that can be found, and the IDs of those that must be removed from the index.
func (s *Service) splitByState(ctx context.Context, ids []string) (found []*core.Server, gone []string, err error) {
	rows, err := s.store.ServersByID(ctx, ids)
	if err != nil {
		return nil, nil, err
	}

	byID := make(map[string]*core.Server, len(rows))
	for _, srv := range rows {
		byID[srv.ID] = srv
	}

	for _, id := range ids {
		if srv := byID[id]; srv != nil && srv.Latest.State.Resolvable() {
			found = append(found, srv)
		} else {
			gone = append(gone, id)
		}
	}

	return found, gone, nil
}

// rebuildIndex fills the engine from the store.
func (f *follower) rebuildIndex(ctx context.Context) error {
	last, err := f.s.store.LastEvent(ctx) // read first, so that events during the rebuild are applied afterwards
	if err != nil {
		return err
	}

	start := time.Now()
	servers := 0

	err = f.rebuildEngine(ctx, func(put func([]*core.Server) error) error {
		q := core.ServerQuery{Sort: core.SortName, Limit: fillBatch}
		for {
			page, err := f.s.store.List(ctx, q)
			if err != nil {
				return err
			}

			found := make([]*core.Server, 0, len(page))
			for _, srv := range page {
				if srv.Latest.State.Resolvable() {
					found = append(found, srv)
				}
			}

			if err := f.renewLease(ctx); err != nil {
				return err
			}

			if err := put(found); err != nil {
				return err
			}

			servers += len(found)
			if len(page) < q.Limit {
				return f.renewLease(ctx) // the engine switches to the new index next
			}

			q.After = &core.ServerAfter{Name: page[len(page)-1].Name}
		}
	})
	if err != nil {
		return err
	}

	if err := f.s.store.SetCursor(ctx, f.cursor, last); err != nil {
		return err
	}

	f.s.log.Info("rebuilt", "engine", f.name, "servers", servers, "took", time.Since(start))
	f.lastEvent.Store(max(f.lastEvent.Load(), last))
	f.indexedEvent.Store(last)
	f.filled.Store(true)
	f.recordSuccess()
	f.s.invalidateAll()

	return nil
}

// rebuildIfRequested rebuilds the engine if RequestReindex was called since the last time.
func (f *follower) rebuildIfRequested(ctx context.Context) error {
	asked, err := f.s.store.Setting(ctx, reindexKey)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}

	mine := reindexKey + "." + f.cursor

	done, err := f.s.store.Setting(ctx, mine)
	if err != nil && core.KindOf(err) != core.NotFound {
		return err
	}

	if string(done) == string(asked) {
		return nil
	}

	f.s.log.Info("rebuilding, as requested", "engine", f.name)

	if err := f.rebuildIndex(ctx); err != nil {
		return err
	}

	return f.s.store.SetSetting(ctx, mine, asked)
}
