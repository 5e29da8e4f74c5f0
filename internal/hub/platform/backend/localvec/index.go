package localvec

import (
	"context"
	"os"
	"path/filepath"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
)

// Index is a core.Vectors.
type Index struct {
	dir          string // dir is "" for an index in memory.
	startLoading func() // startLoading starts to read the file, once.
	loaded       chan struct{}

	mu     sync.RWMutex
	err    error // err is why the index cannot be used.
	data   *set
	file   *logFile // file is nil for an index in memory.
	closed bool

	regrouping     bool // regrouping reports whether new clusters are being computed.
	stopRegrouping context.CancelFunc
	background     sync.WaitGroup
}

var _ core.Vectors = (*Index)(nil)

const (
	fileName = "vectors.log"
	// minStale is how many outdated servers a file may contain before it is rewritten.
	minStale = 1000

	// Outdated vectors take memory, and searches compare them in vain. So they are limited to this fraction of the current ones.
	staleFraction = 4
)

// Open opens the index in a directory, which it creates if necessary, or an index in memory if dir is "". It reads the
// file at the first use, so that the start does not wait for it.
func Open(dir string) (*Index, error) {
	x := &Index{dir: dir, startLoading: func() {}, loaded: make(chan struct{}), data: newSet()}
	if dir == "" {
		close(x.loaded)
		return x, nil
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, indexError("created", err)
	}

	x.startLoading = sync.OnceFunc(func() {
		go func() {
			defer close(x.loaded)

			x.mu.Lock()
			defer x.mu.Unlock()

			x.file, x.err = openLog(filepath.Join(dir, fileName), x.data)
			x.regroup()
		}()
	})

	return x, nil
}

func indexError(what string, err error) error {
	return core.Errorf(core.Unavailable, "the vector index cannot be %s", what).WithCause(err)
}

// waitLoaded waits until the file is read.
func (x *Index) waitLoaded(ctx context.Context) error {
	x.startLoading()

	select {
	case <-x.loaded:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// checkOpen returns an error if the index is closed or damaged. The caller must hold mu.
func (x *Index) checkOpen() error {
	if x.closed {
		return indexError("used: it is closed", nil)
	}

	return x.err
}

// Close closes the file.
func (x *Index) Close() error {
	x.startLoading()
	<-x.loaded
	x.mu.Lock()
	defer x.background.Wait() // This runs after mu is unlocked.
	defer x.mu.Unlock()

	if x.closed {
		return nil
	}

	x.closed = true
	if x.stopRegrouping != nil {
		x.stopRegrouping()
	}

	if x.file == nil {
		return nil
	}

	return x.file.close()
}

// Put implements core.Vectors.
func (x *Index) Put(ctx context.Context, docs []core.VectorDoc) error {
	return x.apply(ctx, func(s *set) ([]entry, error) {
		entries := make([]entry, len(docs))
		dims := s.dims

		for i, d := range docs {
			var err error
			if entries[i], err = newEntry(d, &dims); err != nil {
				return nil, err
			}
		}

		return entries, nil
	})
}

// Delete implements core.Vectors.
func (x *Index) Delete(ctx context.Context, ids []string) error {
	return x.apply(ctx, func(s *set) ([]entry, error) {
		var entries []entry

		for _, id := range ids {
			if _, ok := s.numberOf(id); ok {
				entries = append(entries, entry{id: id, removed: true})
			}
		}

		return entries, nil
	})
}

// apply writes entries to the file, and then to memory.
func (x *Index) apply(ctx context.Context, make func(*set) ([]entry, error)) error {
	if err := x.waitLoaded(ctx); err != nil {
		return err
	}

	x.mu.Lock()
	defer x.mu.Unlock()

	if err := x.checkOpen(); err != nil {
		return err
	}

	entries, err := make(x.data)
	if err != nil {
		return err
	}

	if len(entries) == 0 {
		return nil
	}

	if x.file != nil {
		if err := x.file.append(entries); err != nil {
			return err
		}
	}

	for _, e := range entries {
		x.data.apply(e)
	}

	if stale := x.data.removedCount; stale > minStale && stale > x.data.count()/staleFraction {
		err = x.compact()
	}

	x.regroup()

	return err
}

// regroup computes new clusters in the background if there are many more vectors. The caller must hold mu.
func (x *Index) regroup() {
	if x.regrouping || x.closed || !x.data.needsRegrouping() {
		return
	}

	x.regrouping = true
	ctx, stop := context.WithCancel(context.Background())
	set := x.data
	groups := x.data.newClustering()
	x.stopRegrouping = stop
	x.background.Go(func() {
		defer stop()

		found := groups.run(ctx)

		x.mu.Lock()
		defer x.mu.Unlock()

		x.regrouping = false

		if !found {
			return
		}

		if set == x.data {
			set.regroup(groups)
		}

		x.regroup()
	})
}

// compact rewrites everything without outdated entries, in memory and on disk.
func (x *Index) compact() error {
	fresh := newSet()
	for e := range x.data.entries() {
		fresh.apply(e)
	}

	return x.replace(fresh)
}

// replace writes data to a new file and uses it from now on.
func (x *Index) replace(fresh *set) error {
	if x.dir != "" {
		if err := x.file.rewrite(fresh); err != nil {
			return err
		}
	}

	x.data = fresh

	return nil
}

// Rebuild implements core.Vectors.
func (x *Index) Rebuild(ctx context.Context, fill func(put func(context.Context, []core.VectorDoc) error) error) error {
	if err := x.waitLoaded(ctx); err != nil {
		return err
	}

	fresh, err := Open("")
	if err != nil {
		return err
	}

	fresh.regrouping = true // Clustering waits until everything is loaded.
	if err := fill(fresh.Put); err != nil {
		return err
	}

	if fresh.data.needsRegrouping() {
		groups := fresh.data.newClustering()
		if !groups.run(ctx) {
			return ctx.Err()
		}

		fresh.data.regroup(groups)
	}

	x.mu.Lock()
	defer x.mu.Unlock()

	if x.closed {
		return x.checkOpen()
	}

	if x.file == nil && x.dir != "" {
		return x.err
	}

	return x.replace(fresh.data)
}

// Count implements core.Vectors.
func (x *Index) Count(ctx context.Context) (int64, error) {
	if err := x.waitLoaded(ctx); err != nil {
		return 0, err
	}

	x.mu.RLock()
	defer x.mu.RUnlock()

	return int64(x.data.count()), x.checkOpen()
}

// Nearest implements core.Vectors.
func (x *Index) Nearest(ctx context.Context, q core.VectorQuery) ([]core.Hit, error) {
	if q.Limit < 1 || q.Limit > core.MaxSearch {
		return nil, core.Errorf(core.Invalid, "a search returns 1 to %d results, not %d", core.MaxSearch, q.Limit)
	}

	if err := x.waitLoaded(ctx); err != nil {
		return nil, err
	}

	x.mu.RLock()
	defer x.mu.RUnlock()

	if err := x.checkOpen(); err != nil {
		return nil, err
	}

	if x.data.count() == 0 {
		return nil, nil
	}

	if len(q.Vector) != x.data.dims {
		return nil, core.Errorf(core.Invalid, "the vector has %d dimensions, the index has %d", len(q.Vector), x.data.dims)
	}

	return x.data.nearest(q), nil
}
