// Package cache keeps values in memory up to a total size, and evicts the least useful ones.
//
// It is the only package that imports otter. The compiler generates about 1,000 functions for each value type of an
// otter cache, and does so again in every package that can reach the type through a field. Here, otter has one value
// type and stays behind an interface.
package cache

import (
	"context"
	"time"

	"github.com/maypok86/otter/v2"
)

// Options configure a Cache.
type Options[V any] struct {
	Max  uint64                           // Max limits the sum of all sizes.
	Size func(key string, value V) uint32 // Size returns the size of an entry. Without it, Max counts entries.
	TTL  func(value V) time.Duration      // TTL returns how long a value stays after it is stored. Without it, values do not expire.
}

// Cache maps strings to values. It is safe for concurrent use. V must not be an interface type.
type Cache[V any] struct{ entries entries }

// New returns an empty cache.
func New[V any](o Options[V]) Cache[V] {
	untyped := Options[any]{Max: o.Max}
	if o.Size != nil {
		untyped.Size = func(key string, value any) uint32 { return o.Size(key, value.(V)) }
	}

	if o.TTL != nil {
		untyped.TTL = func(value any) time.Duration { return o.TTL(value.(V)) }
	}

	return Cache[V]{newEntries(untyped)}
}

// Get returns the value of a key, and whether the cache has it.
func (c Cache[V]) Get(key string) (V, bool) {
	found, _ := c.entries.GetIfPresent(key)
	value, ok := found.(V)

	return value, ok
}

// Set stores a value.
func (c Cache[V]) Set(key string, value V) { c.entries.Set(key, value) }

// SetIfAbsent stores a value unless the key has one, and returns the value that the key has afterwards.
func (c Cache[V]) SetIfAbsent(key string, value V) V {
	stored, _ := c.entries.SetIfAbsent(key, value)
	return stored.(V)
}

// Delete removes a key. The result of a Load of this key that is in progress is not stored.
func (c Cache[V]) Delete(key string) { c.entries.Invalidate(key) }

// Clear removes all keys.
func (c Cache[V]) Clear() { c.entries.InvalidateAll() }

// Load returns the values of some keys. It calls read for those that are neither in the cache nor being read by another
// call, and stores the result. Keys that read leaves out are missing from the result.
func (c Cache[V]) Load(ctx context.Context, keys []string, read func(context.Context, []string) (map[string]V, error)) (map[string]V, error) {
	found, err := c.entries.load(ctx, keys, func(ctx context.Context, keys []string) (map[string]any, error) {
		values, err := read(ctx, keys)
		return convert[any](values), err
	})

	return convert[V](found), err
}

func convert[To, From any](values map[string]From) map[string]To {
	out := make(map[string]To, len(values))
	for key, value := range values {
		out[key] = any(value).(To)
	}

	return out
}

type loader = func(context.Context, []string) (map[string]any, error)

// entries hides the types of otter from importers.
type entries interface {
	GetIfPresent(key string) (any, bool)
	Set(key string, value any) (any, bool)
	SetIfAbsent(key string, value any) (any, bool)
	Invalidate(key string) (any, bool)
	InvalidateAll()
	load(ctx context.Context, keys []string, read loader) (map[string]any, error)
}

type otterEntries struct{ *otter.Cache[string, any] }

func (e otterEntries) load(ctx context.Context, keys []string, read loader) (map[string]any, error) {
	return e.BulkGet(ctx, keys, otter.BulkLoaderFunc[string, any](read))
}

// newEntries is not inlined, because that would show the types of otter to importers.
//
//go:noinline
func newEntries(o Options[any]) entries {
	options := &otter.Options[string, any]{MaximumSize: int(o.Max)}
	if o.Size != nil {
		options = &otter.Options[string, any]{MaximumWeight: o.Max, Weigher: o.Size}
	}

	if o.TTL != nil {
		options.ExpiryCalculator = otter.ExpiryWritingFunc(func(e otter.Entry[string, any]) time.Duration { return o.TTL(e.Value) })
	}

	return otterEntries{otter.Must(options)}
}
