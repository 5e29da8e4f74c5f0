package search

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
	"unique"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/cache"
	"github.com/mcphub/mcphub/internal/lib/strtable"
)

const (
	recordTTL      = 5 * time.Minute // Records expire after one to two times recordTTL, since installs are counted without an event.
	recordBatch    = 100             // recordBatch is the number of records that are read at once.
	maxRecordBytes = 32 << 20        // maxRecordBytes is the approximate size of each cache.
	recordTimeout  = 10 * time.Second
)

// recordCache caches records of the store by ID, since popular servers are among the results of most searches. Callers
// must not change them.
type recordCache[T any] struct {
	load  func(ctx context.Context, ids []string) (map[string]T, error)
	cache cache.Cache[T]
}

// newRecordCache returns a cache for records that load reads. size returns the bytes that a record takes.
func newRecordCache[T any](load func(ctx context.Context, ids []string) (map[string]T, error), size func(T) int) recordCache[T] {
	return recordCache[T]{
		load: func(ctx context.Context, ids []string) (map[string]T, error) {
			// The result is shared with other searches, so ignore this request's viewer and cancellation.
			ctx, stop := context.WithTimeout(core.SeeingPublic(context.WithoutCancel(ctx)), recordTimeout)
			defer stop()

			out := make(map[string]T, len(ids))
			for part := range slices.Chunk(ids, recordBatch) {
				found, err := load(ctx, part)
				if err != nil {
					return nil, err
				}

				maps.Copy(out, found)
			}

			return out, nil
		},
		cache: cache.New(cache.Options[T]{
			Max:  maxRecordBytes,
			Size: func(_ string, it T) uint32 { return uint32(size(it)) },
			TTL: func(T) time.Duration {
				return recordTTL + rand.N(recordTTL) // Otherwise all preloaded records would expire at the same time.
			},
		}),
	}
}

// get returns the records with these IDs, in their order, and reads missing ones. The zero T stands for records that do
// not exist.
func (r *recordCache[T]) get(ctx context.Context, ids []string) ([]T, error) {
	out := make([]T, len(ids))

	var missing []string

	for i, id := range ids {
		it, ok := r.cache.Get(id)
		out[i] = it

		if !ok {
			missing = append(missing, id)
		}
	}

	if len(missing) == 0 {
		return out, nil
	}

	read, err := r.cache.Load(ctx, missing, r.load)
	if err != nil {
		return nil, err
	}

	for i, id := range ids {
		if it, ok := read[id]; ok {
			out[i] = it
		}
	}

	return out, nil
}

// invalidate removes a record from the cache.
func (r *recordCache[T]) invalidate(id string) { r.cache.Delete(id) }

// preloadRecords reads the records of all servers, if they fit into the cache, so that searches do not have to wait for
// them. It pauses half of the time to leave the store to other requests.
func (s *Service) preloadRecords(ctx context.Context) error {
	count, _, err := s.store.CountServers(ctx)
	if err != nil {
		return err
	}

	if count*serverSize > maxRecordBytes {
		return nil
	}

	for q := (core.ServerQuery{Sort: core.SortName, Limit: recordBatch}); ; {
		start := time.Now()

		page, err := s.store.List(ctx, q)
		if err != nil {
			return err
		}

		if len(page) == 0 {
			return nil
		}

		if err := s.preloadPage(ctx, page); err != nil {
			return err
		}

		q.After = &core.ServerAfter{Name: page[len(page)-1].Name}
		select {
		case <-time.After(time.Since(start)): //nolint:forbidigo // A task leaves time for requests.
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *Service) preloadPage(ctx context.Context, page []*core.Server) error {
	ids := make([]string, len(page))
	versions := make([]string, len(page))

	for i, srv := range page {
		ids[i] = srv.ID
		versions[i] = srv.Latest.VersionID
	}

	if _, err := s.listingsOf(ctx, ids); err != nil { // This also reads the servers.
		return err
	}

	_, err := s.texts.get(ctx, versions)

	return err
}

// Approximate sizes of records without their texts, in bytes.
const (
	entrySize      = 100
	serverSize     = 800
	capabilitySize = 150
	inputSize      = 32
)

// compact reduces the objects that a server consists of, which makes garbage collection faster with many servers in memory.
func compact(s *core.Server) *core.Server {
	verdict := &s.Security.Verdict
	for _, common := range []*string{
		&s.License, &s.Origin, (*string)(&s.Health), (*string)(&s.Latest.State), &s.Latest.Runtime,
		(*string)(&verdict.Level), &verdict.Title, &verdict.Detail, &verdict.Date,
	} {
		*common = unique.Make(*common).Value()
	}

	lists := slices.Concat(s.Latest.PackageTypes, s.Latest.Transports, s.Categories, s.Keywords)
	for i, word := range lists {
		lists[i] = unique.Make(word).Value()
	}

	for _, list := range []*[]string{&s.Latest.PackageTypes, &s.Latest.Transports, &s.Categories, &s.Keywords} {
		if n := len(*list); n > 0 {
			*list = lists[:n:n]
			lists = lists[n:]
		}
	}

	strtable.Pack(&s.ID, (*string)(&s.Name), &s.Title, &s.Description, &s.Homepage, &s.Repository, &s.Icon, &s.Latest.VersionID, &s.Latest.Version)

	return s
}

func sizeOfServer(s *core.Server) int {
	n := serverSize + len(s.Description) + len(s.Title)
	for _, k := range s.Keywords {
		n += len(k)
	}

	return n
}

func sizeOfServers(list []*core.Server) int {
	n := entrySize
	for _, s := range list {
		n += sizeOfServer(s)
	}

	return n
}

func sizeOfTexts(t versionTexts) int {
	n := entrySize + len(t.Readme) + len(t.lower)
	for i, c := range t.Capabilities {
		n += capabilitySize + len(c.Description) + inputSize*len(t.inputs[i])
	}

	return n
}
