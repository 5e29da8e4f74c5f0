package registry_test

import (
	"bytes"
	"context"
	"reflect"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

func (f *fixture) latestOf(ctx context.Context, ids ...string) []string {
	f.t.Helper()

	rows, err := f.CachedLatestOf(ctx, ids, new(bytes.Buffer))
	must(f.t, err)

	var out []string
	for _, row := range rows {
		out = append(out, row.Name.Base()+" "+row.Version)
	}

	return out
}

func TestLatestOfFollowsChanges(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	public := core.SeeingPublic(t.Context())
	member := core.WithViewer(t.Context(), core.Viewer{Namespaces: []string{"acme"}})
	notes := f.publish("@acme/notes", "1.0.0").ServerID
	tides := f.publish("@acme/tides", "1.0.0").ServerID
	weather := f.publish("@acme/weather", "1.0.0").ServerID

	check := func(ctx context.Context, want ...string) {
		t.Helper()

		for range 2 { // The second call can use the cache.
			if got := f.latestOf(ctx, weather, notes, tides); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
	}

	f.latestOf(public, notes) // Cached rows and new ones must keep their order.
	check(public, "weather 1.0.0", "notes 1.0.0", "tides 1.0.0")

	f.publish("@acme/notes", "1.1.0")
	check(public, "weather 1.0.0", "notes 1.1.0", "tides 1.0.0")

	must(t, f.Lifecycle.SetVisibility(t.Context(), admin, "@acme/notes", "private"))
	check(member, "weather 1.0.0", "notes 1.1.0", "tides 1.0.0")
	check(public, "weather 1.0.0", "tides 1.0.0")

	f.latestOf(public, tides)

	_, err := f.Lifecycle.ChangeState(t.Context(), admin, "@acme/tides", "1.0.0", registry.Change{To: core.Quarantined, Message: "Malware"})
	must(t, err)
	check(public, "weather 1.0.0")
}

func TestLatestOfIsTheSameFromTheCache(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	public := core.SeeingPublic(t.Context())
	ids := []string{f.publish("@acme/notes", "1.0.0").ServerID, f.publish("@acme/weather", "2.0.0").ServerID}
	f.latestOf(public, ids...)

	want, err := f.LatestOf(public, ids)
	must(t, err)

	scratch := bytes.NewBuffer(make([]byte, 0, 1<<16))
	got, err := f.CachedLatestOf(public, ids, scratch)
	must(t, err)

	if scratch.Len() == 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %s with %d cached bytes, want %s", got, scratch.Len(), want)
	}
}

func TestLatestOfFollowsOtherHubs(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	public := core.SeeingPublic(t.Context())
	notes := f.publish("@acme/notes", "1.0.0").ServerID
	f.latestOf(public, notes)

	must(t, f.another().Lifecycle.SetVisibility(t.Context(), admin, "@acme/notes", "private"))
	f.runWeb()
	f.await("the private server disappears", func() bool { return len(f.latestOf(public, notes)) == 0 })
}
