package inventory

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

func mustSucceed(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

func TestMissingProjectsAreUnseen(t *testing.T) {
	home := store.Home{Dir: t.TempDir()}
	now := time.Now()
	mountPoint := store.Project{Dir: t.TempDir()}
	cleaned := store.Project{Dir: t.TempDir()}

	mustSucceed(t, home.Remember(mountPoint))
	mustSucceed(t, home.Remember(cleaned))
	mustSucceed(t, os.WriteFile(filepath.Join(cleaned.Dir, "README"), nil, 0o600))
	mustSucceed(t, store.WriteJSON(sightingsFile(home), sightings{
		mountPoint.Dir: {Servers: []string{"@acme/db 1.0.0"}},
		cleaned.Dir:    {Servers: []string{"@acme/old 1.0.0"}},
	}, 0o600))

	unseen := func() []string {
		before := readSightings(home)
		seen := sightings{}

		for _, p := range before.withoutLockfile(nil) {
			seen.note(p, nil)
		}

		c := &collector{Machine: Machine{Home: home, Now: func() time.Time { return now }}}

		return c.unseen(before, seen)
	}

	for range 2 {
		if got := unseen(); !slices.Equal(got, []string{"@acme/db 1.0.0"}) {
			t.Errorf("got %q", got)
		}
	}

	now = now.Add(unseenFor)

	if got := unseen(); len(got) > 0 {
		t.Errorf("still reported: %q", got)
	}
}

func TestACopyReportsAsANewMachine(t *testing.T) {
	var got []wire.InventoryRequest

	hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request wire.InventoryRequest

		_ = json.NewDecoder(r.Body).Decode(&request)
		got = append(got, request)

		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(wire.InventoryReceipt{Copy: len(got) == 2})
	}))
	t.Cleanup(hub.Close)

	r := Reporter{
		Home: store.Home{Dir: t.TempDir()}, Now: time.Now, Force: true,
		Client: func(url string) (*wire.Client, error) { return wire.NewClient(url, wire.ClientOptions{Attempts: 1}) },
	}

	for range 2 {
		mustSucceed(t, r.Report(t.Context(), proof.Enrollment{Hub: hub.URL, Code: "code"}, wire.Inventory{}))
	}

	if len(got) != 3 {
		t.Fatalf("%d requests", len(got))
	}

	if got[1].Secret != got[0].Secret || got[1].LastMark != got[0].Mark || got[1].Mark == got[0].Mark {
		t.Errorf("the second report does not follow the first: %+v", got)
	}

	if got[2].Secret == got[1].Secret || got[2].LastMark != "" {
		t.Errorf("the copy kept its identity: %+v", got)
	}
}
