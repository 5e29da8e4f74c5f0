package registry

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/klauspost/compress/s2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/strtable"
)

const (
	maxLatestBytes = 20 << 20
	rowOverhead    = 150 // rowOverhead is the approximate size of a cached row without its JSON.
)

// CachedLatestOf is like LatestOf, but caches what the public sees until the generation changes. The JSON of the rows may be
// in scratch, so they are valid until it is reset.
func (s *Service) CachedLatestOf(ctx context.Context, serverIDs []string, scratch *bytes.Buffer) ([]core.CatalogRow, error) {
	if !core.ViewerOf(ctx).Public() {
		return s.LatestOf(ctx, serverIDs)
	}

	cached := s.currentRows() // This comes before the query, so that a concurrent change discards the result.

	rows, missing := cached.get(serverIDs, scratch)
	if len(missing) == 0 {
		return rows, nil
	}

	read, err := s.LatestOf(ctx, missing)
	if err != nil {
		return nil, err
	}

	if len(read) != len(missing) { // Rows have no IDs, so it is unknown which server was withdrawn.
		return s.LatestOf(ctx, serverIDs)
	}

	for i, id := range serverIDs {
		if rows[i].Name == "" {
			rows[i] = read[0]
			read = read[1:]

			cached.add(id, rows[i])
		}
	}

	return rows, nil
}

// currentRows returns the cache of the current generation. A full cache is replaced by an empty one.
func (s *Service) currentRows() *latestRows {
	stamp, seen := s.Generation()

	cached := s.latest.Load()
	if cached == nil || cached.stamp != stamp || cached.seen != seen || cached.full.Load() {
		cached = &latestRows{stamp: stamp, seen: seen}
		s.latest.Store(cached)
	}

	return cached
}

// latestRows caches the latest versions of public servers for one generation. Reading a page of them from the store takes almost as
// long as the search that found them.
type latestRows struct {
	stamp uint64
	seen  int64
	full  atomic.Bool

	mu         sync.RWMutex
	dictionary *s2.Dict       // dictionary is the first row, because all rows share their keys and many values.
	ids        strtable.Table // ids has the server ID of each row.
	names      strtable.List
	versions   strtable.List
	rows       []packedRow
	packed     []byte
}

// packedRow is a row whose server.json and metadata are compressed together.
type packedRow struct {
	start, end     int // The row is this part of packed.
	metaAt, length int
}

// get returns a row for each ID. Those of the missing IDs are zero.
func (c *latestRows) get(ids []string, scratch *bytes.Buffer) (rows []core.CatalogRow, missing []string) {
	rows = make([]core.CatalogRow, len(ids))

	c.mu.RLock()
	defer c.mu.RUnlock()

	for i, id := range ids {
		row, ok := c.unpack(id, scratch)
		if !ok {
			missing = append(missing, id)
		}

		rows[i] = row
	}

	return rows, missing
}

func (c *latestRows) unpack(id string, scratch *bytes.Buffer) (core.CatalogRow, bool) {
	n, ok := c.ids.Find(id)
	if !ok {
		return core.CatalogRow{}, false
	}

	p := c.rows[n]
	scratch.Grow(p.length)

	text, err := c.dictionary.Decode(scratch.AvailableBuffer()[:p.length], c.packed[p.start:p.end])
	if err != nil {
		return core.CatalogRow{}, false
	}

	scratch.Write(text) // This keeps the next row from using the same space.

	return core.CatalogRow{Name: core.Name(c.names.At(n)), Version: c.versions.At(n), ServerJSON: text[:p.metaAt], Meta: text[p.metaAt:]}, true
}

func (c *latestRows) add(id string, row core.CatalogRow) {
	text := slices.Concat(row.ServerJSON, row.Meta)
	if len(text) < s2.MinDictSize {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if _, ok := c.ids.Find(id); ok || c.full.Load() {
		return
	}

	if c.dictionary == nil {
		c.dictionary = s2.MakeDict(text, nil)
	}

	start := len(c.packed)
	c.packed = append(c.packed, c.dictionary.Encode(nil, text)...)
	c.rows = append(c.rows, packedRow{start: start, end: len(c.packed), metaAt: len(row.ServerJSON), length: len(text)})
	c.ids.Append(id)
	c.names.Append(string(row.Name))
	c.versions.Append(row.Version)
	c.full.Store(len(c.packed)+rowOverhead*len(c.rows) > maxLatestBytes)
}
