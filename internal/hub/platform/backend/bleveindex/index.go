package bleveindex

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/index/scorch"
	"github.com/blevesearch/bleve/v2/mapping"
	index "github.com/blevesearch/bleve_index_api"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
)

const (
	// schema changes whenever documents are made differently. An index with another schema is rebuilt.
	schema    = "15"
	schemaKey = "mcphub-schema"
	folder    = "bleve" // The index has its own folder, so that nothing else in the directory is ever removed.
	batchSize = 1000
)

// Index is a core.Index.
type Index struct {
	rebuilding sync.Mutex // Two rebuilds would fill the same directory.

	mu           sync.RWMutex // Rebuild and Close hold mu for writing.
	index        bleve.Index
	facetColumns *facetColumns
	sortOrders   *sortOrders
	docIDs       *docIDs
	phraseCache  *phraseCache
	scratch      scratchPool
	dir          string // dir is "" for an index in memory.
	rebuilt      bool
	// largeThreshold is the number of documents from which the index counts as large.
	largeThreshold uint64
	closed         bool
}

var _ core.Index = (*Index)(nil)

// Open opens the index in a directory, which it creates if necessary, or an index in memory if dir is "". It replaces a
// broken index, or one with another schema, by an empty one: then Rebuilt returns true, and the caller has to fill it.
// It returns an Unavailable error if another process uses the index or the disk fails.
func Open(dir string) (*Index, error) {
	x := &Index{largeThreshold: largeIndexDocs, scratch: newScratchPool()}
	if dir == "" {
		return x, x.create()
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, indexError("created", err)
	}

	x.dir = filepath.Join(dir, folder)
	if _, err := os.Stat(x.dir); errors.Is(err, os.ErrNotExist) {
		return x, x.create()
	}

	why := x.openExisting()
	if why == nil {
		return x, nil
	}

	if errors.Is(why, bolterrors.ErrTimeout) {
		return nil, core.Errorf(core.Unavailable, "the search index %q is open in another process", x.dir).
			WithHint("stop the other mcphub, or use another data directory").WithCause(why)
	}

	slog.Warn("rebuilding the search index: it cannot be opened", "dir", x.dir, "why", why)

	x.rebuilt = true
	if err := os.RemoveAll(x.dir); err != nil {
		return nil, indexError("replaced", err)
	}

	return x, x.create()
}

// openExisting opens the index on disk. After an error, the index has to be replaced.
func (x *Index) openExisting() (err error) {
	defer func() {
		if r := recover(); r != nil { // Bleve panics on some broken files.
			err = fmt.Errorf("bleveindex: open: %v", r)
		}
	}()

	idx, err := bleve.OpenUsing(x.dir, engineConfig())
	if err != nil {
		return err
	}

	have, err := idx.GetInternal([]byte(schemaKey))

	documents := uint64(0)
	if err == nil {
		documents, err = idx.DocCount()
	}

	if err == nil && string(have) != schema {
		err = fmt.Errorf("bleveindex: the index has schema %q, this program makes %q", have, schema)
	}

	if err != nil {
		idx.Close()
		return err
	}

	x.index = idx
	x.facetColumns = new(facetColumns)
	x.sortOrders = new(sortOrders)
	x.docIDs = newDocIDs()
	x.phraseCache = newPhraseCache(documents)
	go x.warmUp()

	return nil
}

// warmUp loads what every search needs, which takes seconds in a large index. If it fails, the first search reports the
// error.
func (x *Index) warmUp() {
	x.mu.RLock()
	defer x.mu.RUnlock()

	if x.closed {
		return
	}

	r, err := x.open(context.Background())
	if err != nil {
		return
	}
	defer x.close(r)

	_, _, _ = x.facetColumns.snapshot(r.snapshot)
	_, _ = x.docIDs.snapshot(r)
}

func (x *Index) create() error {
	m := mapping.NewIndexMapping()
	m.ScoringModel = index.BM25Scoring
	m.DefaultMapping = mapping.NewDocumentDisabledMapping()

	idx, err := bleve.NewUsing(x.dir, m, scorch.Name, scorch.Name, engineConfig())
	if err != nil {
		return indexError("created", err)
	}

	b := idx.NewBatch()
	b.SetInternal([]byte(schemaKey), []byte(schema))

	if err := persist(context.Background(), idx, x.dir, b); err != nil {
		idx.Close()
		return indexError("created", err)
	}

	x.index = idx
	x.facetColumns = new(facetColumns)
	x.sortOrders = new(sortOrders)
	x.docIDs = newDocIDs()
	x.phraseCache = newPhraseCache(0)

	return nil
}

// Rebuilt reports whether Open replaced an index that it could not use by an empty one.
func (x *Index) Rebuilt() bool { return x.rebuilt }

// Close writes remaining changes and closes the files.
func (x *Index) Close() error {
	x.mu.Lock()
	defer x.mu.Unlock()

	if x.closed { // Bleve would panic.
		return nil
	}

	x.closed = true

	return x.index.Close()
}

// Put implements core.Index.
func (x *Index) Put(ctx context.Context, docs []core.Document) error {
	for len(docs) > 0 {
		n := min(len(docs), batchSize)
		part := docs[:n]
		docs = docs[n:]

		err := x.batch(ctx, func(b *bleve.Batch) error {
			for _, d := range part {
				if err := b.IndexAdvanced(newDocument(d)); err != nil {
					return err
				}
			}

			return nil
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// Delete implements core.Index.
func (x *Index) Delete(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}

	return x.batch(ctx, func(b *bleve.Batch) error {
		for _, id := range ids {
			b.Delete(id)
		}

		return nil
	})
}

func (x *Index) batch(ctx context.Context, fill func(*bleve.Batch) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	x.mu.RLock()
	defer x.mu.RUnlock()

	b := x.index.NewBatch()
	if err := fill(b); err != nil {
		return indexError("changed", err)
	}

	if err := persist(ctx, x.index, x.dir, b); err != nil {
		return indexError("changed", err)
	}

	return nil
}

// Rebuild implements core.Index. It fills a new index, and then replaces the old one.
func (x *Index) Rebuild(ctx context.Context, fill func(put func(context.Context, []core.Document) error) error) error {
	x.rebuilding.Lock()
	defer x.rebuilding.Unlock()

	fresh := &Index{}
	if x.dir != "" {
		fresh.dir = x.dir + ".new"
		if err := os.RemoveAll(fresh.dir); err != nil {
			return indexError("created", err)
		}
	}

	if err := fresh.create(); err != nil {
		return err
	}

	if err := fill(fresh.Put); err != nil {
		fresh.discard()
		return err
	}

	return x.swap(fresh)
}

// discard closes and deletes an index.
func (x *Index) discard() {
	_ = x.Close() // The files are deleted next.
	if x.dir != "" {
		_ = os.RemoveAll(x.dir) // The next Rebuild tries again.
	}
}

// swap replaces the documents of x by those of another index. Searches wait only while the directory is renamed.
func (x *Index) swap(fresh *Index) error {
	x.mu.Lock()
	defer x.mu.Unlock()

	if x.closed {
		fresh.discard()
		return indexError("replaced", bleve.ErrorIndexClosed)
	}

	old := x.index
	if x.dir == "" {
		x.index = fresh.index
		x.facetColumns = fresh.facetColumns
		x.sortOrders = fresh.sortOrders
		x.docIDs = fresh.docIDs
		x.phraseCache = fresh.phraseCache
		return old.Close()
	}

	if err := errors.Join(fresh.Close(), old.Close(), os.RemoveAll(x.dir)); err != nil {
		return indexError("replaced", err)
	}

	if err := atomicfile.Move(fresh.dir, x.dir); err != nil {
		return indexError("replaced", err)
	}

	return x.openExisting()
}

// Count implements core.Index.
func (x *Index) Count(context.Context) (int64, error) {
	x.mu.RLock()
	defer x.mu.RUnlock()

	n, err := x.index.DocCount()
	if err != nil {
		return 0, indexError("counted", err)
	}

	return int64(n), nil
}

// indexError returns an Unavailable error for an error of the engine. Errors of the context stay as they are.
func indexError(what string, err error) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}

	if strings.Contains(err.Error(), syscall.ENOSPC.Error()) { // Bleve keeps only the text of the cause.
		return core.Errorf(core.Unavailable, "the search index cannot be %s: the disk is full", what).WithCause(err)
	}

	return core.Errorf(core.Unavailable, "the search index cannot be %s", what).WithCause(err)
}
