package hosting_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/hubtest"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
)

const runnerKey = "fedcba9876543210fedcba9876543210"

func TestMain(m *testing.M) { hubtest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// fixture is a hub with the endpoint @ada/office. Its runner only prepares a revision, and remembers the last seat that it was sent.
type fixture struct {
	*hubtest.Hub
	ada  core.Actor
	beat hosted.Heartbeat
	seat hosted.Seat
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()

	f := &fixture{Hub: hubtest.New(t, "--hosting-key=0123456789abcdef0123456789abcdef", "--runner-key="+runnerKey)}

	machine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.Unmarshal([]byte(r.Header.Get(hosted.SeatHeader)), &f.seat)
		_ = hosted.Answer(w, r, func(_ context.Context, p hosted.Preparation) (hosted.Revision, error) {
			server := hosted.Server{Name: "npm:desk", Of: "npm:desk", Version: "1.0.0", Identity: p.Project.Manifest, Inputs: []values.Input{{Name: "URL"}}}
			return hosted.Revision{Project: *p.Project, Servers: []hosted.Server{server}}, nil
		})
	}))
	t.Cleanup(machine.Close)

	account := &core.Account{ID: core.NewID(), Name: "ada", Email: "ada@example.com", Role: core.RoleUser}
	must(t, f.Store.CreateAccount(t.Context(), account, core.Event{}))

	var err error

	f.ada, err = f.Auth.ActorOf(t.Context(), account.ID)
	must(t, err)

	f.beat = hosted.Heartbeat{Runner: "one", Address: machine.URL, Secret: "first start"}
	f.heartbeat(t)
	f.deploy(t, "first")

	resp, err := f.Hosting.Forward(t.Context(), f.ada, "ada/office", hosting.Request{Method: http.MethodPost})
	must(t, err)
	must(t, resp.Body.Close())

	return f
}

func (f *fixture) heartbeat(t *testing.T) *hosted.Orders {
	orders, err := f.Hosting.Heartbeat(t.Context(), runnerKey, f.beat)
	must(t, err)

	return orders
}

func (f *fixture) deploy(t *testing.T, identity string) {
	lock, err := store.NewLockfile().Bytes()
	must(t, err)

	_, err = f.Hosting.Deploy(t.Context(), f.ada, "ada/office", wire.Deployment{Project: &wire.EndpointProject{Manifest: identity, Lockfile: string(lock)}})
	must(t, err)
}

func TestValuesDoNotFollowAServerElsewhere(t *testing.T) {
	const address = "postgres://ada:sesame@db.example.com/shop"

	f := newFixture(t)
	must(t, f.Hosting.SetValues(t.Context(), f.ada, "ada/office", "npm:desk", func(string) string { return address }))

	shown, err := f.Hosting.Connections(t.Context(), f.ada, "ada/office")
	must(t, err)

	if strings.Contains(fmt.Sprint(shown), "sesame") {
		t.Error("a password in an address is shown")
	}

	for identity, want := range map[string]string{"first": address, "with another address": ""} {
		f.deploy(t, identity)

		plan, err := f.Hosting.Plan(t.Context(), f.seat.Ticket)
		must(t, err)

		if got := plan.Setups["npm:desk"].Values["URL"]; got != want {
			t.Errorf("the server %s gets %q", identity, got)
		}
	}
}

func TestTicketOnlyReadsAndEndsWithItsRunner(t *testing.T) {
	f := newFixture(t)

	actor, err := f.Hosting.TicketActor(t.Context(), f.seat.Ticket)
	must(t, err)

	if actor.InPerson() || actor.May(core.MayPublish, "ada") || actor.May(core.MayAudit, "ada") {
		t.Errorf("a gateway may do too much: %+v", actor)
	}

	f.beat.Secret = "second start"
	f.heartbeat(t)

	if _, err := f.Hosting.Plan(t.Context(), f.seat.Ticket); core.KindOf(err) != core.Unauthenticated {
		t.Errorf("after a restart: %v", err)
	}
}

func TestRepeatedBatchIsLoggedOnce(t *testing.T) {
	f := newFixture(t)
	f.beat.Batch = "batch"
	f.beat.Notes = slices.Repeat([]hosted.Note{{Endpoint: f.seat.Endpoint, Member: f.seat.Member, Call: &hosted.Call{Decision: "allowed"}}}, 450)
	f.heartbeat(t)
	f.heartbeat(t)

	calls, err := f.Hosting.Calls(t.Context(), f.ada, "ada/office", 0, 1000)
	must(t, err)

	if len(calls) != 450 || calls[0].User != "ada" {
		t.Errorf("%d calls", len(calls))
	}
}

func TestDeletedEndpointEndsAndErasesItsSeats(t *testing.T) {
	f := newFixture(t)
	f.beat.Running = []string{f.seat.ID}
	f.beat.Stored = []string{f.seat.ID, "of-another-hub"}

	if orders := f.heartbeat(t); len(orders.Stamps) != 1 || len(orders.Erase) != 0 {
		t.Errorf("before: %+v", orders)
	}

	must(t, f.Hosting.Delete(t.Context(), f.ada, "ada/office"))

	if orders := f.heartbeat(t); len(orders.Stamps) != 0 || !slices.Equal(orders.Erase, f.beat.Running) {
		t.Errorf("after: %+v", orders)
	}
}
