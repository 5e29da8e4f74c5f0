package search_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/search/embed"
)

// busyModel accepts a limited number of requests per minute, like public services.
type busyModel struct {
	core.Embedder
	mu    sync.Mutex
	left  int
	texts map[string]int
}

const perMinute = 3

func (m *busyModel) Embed(ctx context.Context, texts []string) ([][]float32, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.left == 0 {
		err := core.Errorf(core.Unavailable, "the embedding endpoint answered 429")
		err.RetryAfter = time.Minute

		return nil, err
	}

	m.left--
	for _, text := range texts {
		m.texts[text]++
	}

	return m.Embedder.Embed(ctx, texts)
}

func (m *busyModel) wait(ctx context.Context, _ time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.left = perMinute

	return ctx.Err()
}

// TestBusyModel: a model with a rate limit gets each text once, and all vectors are completed.
func TestBusyModel(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	for i := range 150 {
		f.add(fmt.Sprintf("@acme/tool-%d", i), fmt.Sprintf("Does the thing of number %d", i), nil)
	}

	builtIn, err := embed.New()
	must(t, err)

	model := &busyModel{Embedder: builtIn, texts: map[string]int{}}
	s := search.New(search.Config{Store: f.store, Index: f.index, Vectors: f.vectors, Embedder: model, Log: quiet, Worker: "busy", Sleep: model.wait})
	f.run(s)
	f.await("the vectors are whole", func() bool { return s.Lag()["vectors"] == 0 })

	n, err := f.vectors.Count(t.Context())
	must(t, err)

	if n != 150 {
		t.Errorf("%d servers have vectors", n)
	}

	model.mu.Lock()
	defer model.mu.Unlock()

	for text, times := range model.texts {
		if times > 1 {
			t.Fatalf("%q was embedded %d times", text, times)
		}
	}
}

// TestBusyIndex: if an index rejects changes for a while, it is not rebuilt from the beginning.
func TestBusyIndex(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("@acme/notes", "notes", nil)
	busy := &busyIndex{Index: f.index, rejects: 3}
	s := search.New(search.Config{
		Store: f.store, Index: busy, Log: quiet, Worker: "busy", Sleep: func(ctx context.Context, _ time.Duration) error { return ctx.Err() },
	})
	f.run(s)
	f.await("the index is filled", func() bool { return finds(t, s, "notes") != "" && s.Lag()["index"] == 0 })

	if n := f.index.fills.Load(); n != 1 {
		t.Errorf("filled %d times", n)
	}
}

// busyIndex rejects the first changes of a rebuild.
type busyIndex struct {
	core.Index
	rejects int
}

func (i *busyIndex) Rebuild(ctx context.Context, fill func(func(context.Context, []core.Document) error) error) error {
	return i.Index.Rebuild(ctx, func(put func(context.Context, []core.Document) error) error {
		return fill(func(ctx context.Context, docs []core.Document) error {
			if i.rejects > 0 {
				i.rejects--
				err := core.Errorf(core.Unavailable, "the queue is full")
				err.RetryAfter = time.Second

				return err
			}

			return put(ctx, docs)
		})
	})
}

// TestDegraded: an engine that is stuck reports the reason until it works again.
func TestDegraded(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.run(f.Service)
	f.add("@acme/notes", "notes", nil)
	f.await("the index is up to date", func() bool { return finds(t, f.Service, "notes") != "" && f.Lag()["index"] == 0 })

	if d := f.Degraded(); len(d) > 0 {
		t.Fatalf("degraded: %v", d)
	}

	f.index.stuck.Store(true)
	f.add("@acme/letters", "letters", nil)
	f.await("the index is degraded", func() bool { _, is := f.Degraded()["index"]; return is })

	if d := f.Degraded()["index"]; !errors.Is(d.Err, errDown) || d.Behind == 0 || d.Since.IsZero() {
		t.Errorf("%+v", d)
	}

	f.index.stuck.Store(false)
	f.await("it works again", func() bool { return len(f.Degraded()) == 0 && f.Lag()["index"] == 0 })
}

// lateIndex calls after at the end of a rebuild, before the follower reads the events since then.
type lateIndex struct {
	core.Index
	after func()
}

func (i *lateIndex) Rebuild(ctx context.Context, fill func(func(context.Context, []core.Document) error) error) error {
	defer i.after()

	return i.Index.Rebuild(ctx, fill)
}

// TestEventsDuringAnUpdateCount: an engine that fails on an event that arrived during its update is reported as behind.
func TestEventsDuringAnUpdateCount(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("@acme/notes", "notes", nil)

	index := &lateIndex{Index: f.index, after: sync.OnceFunc(func() {
		f.index.stuck.Store(true)
		f.add("@acme/letters", "letters", nil)
	})}
	s := search.New(search.Config{Store: f.store, Index: index, Log: quiet, Worker: "late"})
	f.run(s)
	f.await("the index is degraded", func() bool { _, is := s.Degraded()["index"]; return is })

	if d := s.Degraded()["index"]; d.Behind == 0 || s.Lag()["index"] == 0 {
		t.Errorf("%+v, with a lag of %d", d, s.Lag()["index"])
	}
}
