package notary_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/storetest"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/security/notary/witness"
)

func TestWitnessFollowsARestoreOnlyIfItsOperatorAccepts(t *testing.T) {
	f := newFixture(t)
	hub := f.Service

	roots := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, all, _ := hub.Roots(f.ctx)
		_ = json.NewEncoder(w).Encode(wire.TrustRoots{Roots: all, Restores: must(hub.SignedRestores(f.ctx))})
	}))
	t.Cleanup(roots.Close)

	w := must(witness.New(witness.Config{Name: "w.example", Dir: t.TempDir(), Hubs: []string{roots.URL}, Log: f.Log, Now: f.Now}))
	server := httptest.NewServer(w)
	t.Cleanup(server.Close)

	first := f.publish("db", "1.0.0")
	f.ok(f.CatchUp(f.ctx))

	config := f.Config
	config.Witnesses = []notary.Witness{must(notary.ParseWitness(server.URL + "#" + w.Key().String()))}

	cosigned := func() bool {
		_, ok := f.verify(must(notary.New(f.ctx, config)), first, wire.ProofQuery{Witnessed: true}).Checkpoint.CosignedBy(w.Key())
		return ok
	}

	var backup bytes.Buffer

	f.ok(f.store.Dump(f.ctx, &backup))
	f.publish("db", "2.0.0")
	f.ok(f.CatchUp(f.ctx))

	if !cosigned() {
		t.Fatal("the log has no cosignature")
	}

	restored := storetest.Open(t, f.Now)
	f.ok(restored.Load(f.ctx, &backup))

	config.Store = restored
	hub = must(notary.New(f.ctx, config))
	f.ok(restored.WriteRecords(f.ctx, core.Event{}, must(hub.StatingRestore(f.ctx, f.Now(), time.Time{}))))

	if cosigned() {
		t.Error("the witness followed the restore by itself")
	}

	if err := w.AcceptRestore(f.ctx, f.Now().Add(time.Hour)); core.KindOf(err) != core.NotFound {
		t.Errorf("a restore that the hub does not state: %v", err)
	}

	f.ok(w.AcceptRestore(f.ctx, f.Now()))

	if !cosigned() {
		t.Error("the witness refuses the accepted restore")
	}
}
