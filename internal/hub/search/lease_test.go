package search_test

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/search/embed"
)

// sharing returns a hub that shares the engines with others.
func (f *fixture) sharing(worker string) *search.Service {
	f.t.Helper()

	model, err := embed.New()
	must(f.t, err)

	return search.New(search.Config{Store: f.store, Index: f.index, Vectors: f.vectors, Embedder: model, Log: quiet, Worker: worker,
		IndexName: "engine", VectorsName: "vectors"})
}

// TestSharedEngine: of several hubs with a shared engine, one updates it, and another takes over when that one stops.
// All of them know its progress.
func TestSharedEngine(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("@acme/notes", "notes", nil)
	one, two := f.sharing("one"), f.sharing("two")
	stopOne, _ := f.run(one), f.run(two)
	inStep := func(s *search.Service) bool {
		lag := s.Lag()
		return lag["index"] == 0 && lag["vectors"] == 0
	}

	f.await("both are in step", func() bool {
		return finds(t, one, "notes") != "" && finds(t, two, "notes") != "" && inStep(one) && inStep(two)
	})
	f.add("@acme/letters", "letters", nil)
	f.await("both find what comes", func() bool { return finds(t, one, "letters") != "" && finds(t, two, "letters") != "" })

	if n := f.index.fills.Load(); n != 1 {
		t.Errorf("filled %d times", n)
	}

	must(t, search.RequestReindex(t.Context(), f.store))
	f.await("it is filled anew, and that is noted", func() bool {
		asked, err := f.store.Setting(t.Context(), "index.asked")
		noted, missing := f.store.Setting(t.Context(), "index.asked.index.engine")

		return f.index.fills.Load() == 2 && err == nil && missing == nil && string(asked) == string(noted)
	})
	stopOne()
	f.add("@acme/mails", "mails", nil)
	f.await("the second goes on", func() bool { return finds(t, two, "mails") != "" && inStep(two) })

	if n := f.index.fills.Load(); n != 2 {
		t.Errorf("filled %d times, asked for once", n)
	}
}

// TestLease: while another hub has the lease, the engine is not changed, and the delay is reported. Then the work
// continues.
func TestLease(t *testing.T) {
	t.Parallel()

	f := newFixture(t)

	const lock = "index.engine"

	job := &core.Job{ID: lock, Kind: lock, Recurring: true, LeaseBy: "dead", LeaseTill: time.Now().Add(time.Hour)}
	must(t, f.store.WriteRecords(t.Context(), core.Event{}, core.RecordChange{Job: job}))
	f.add("@acme/notes", "notes", nil)
	s := f.sharing("one")
	f.run(s)
	f.await("the lag shows", func() bool { lag := s.Lag(); return lag["index"] > 0 && lag["vectors"] == 0 })

	if n := f.index.fills.Load(); n != 0 {
		t.Errorf("filled under another's lease")
	}

	must(t, f.store.RenewJob(t.Context(), lock, "dead", time.Now().Add(-time.Second)))
	f.await("it goes on", func() bool { return finds(t, s, "notes") != "" && s.Lag()["index"] == 0 })
}
