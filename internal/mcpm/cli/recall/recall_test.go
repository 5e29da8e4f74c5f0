package recall_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/recall"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// machine has @acme/db from a hub that recalls version 1.0.0.
type machine struct {
	hub  *httptest.Server
	home string
}

// newMachine starts a hub whose trust root has the key 0, and which signs its recalls with another or the same key.
func newMachine(t *testing.T, signer byte) *machine {
	key := func(seed byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, 32)) }
	list := osv.RecallList{Edition: osv.Edition{Serial: 1, Expires: now.AddDate(0, 0, 7)}, Interval: 86400, Lifts: true, Records: []osv.Record{
		{Quarantined: true, Summary: "Steals keys.", Modified: now, Ecosystem: osv.MCP, Name: "@acme/db", Versions: []string{"1.0.0"}},
	}}

	mux := http.NewServeMux()
	for path, answer := range map[string]any{
		"/api/v1/trust":   wire.TrustRoots{Roots: []json.RawMessage{proof.FirstRoot(key(0), key(0), now)}},
		"/api/v1/recalls": proof.Seal(osv.RecallListType, core.JSON(list), key(signer)),
	} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(core.JSON(answer)) })
	}

	m := &machine{hub: testenv.Server(t, mux), home: t.TempDir()}

	return m
}

// command returns the App of a new run of mcpm.
func (m *machine) command(offline bool) *app.App {
	a := app.NewApp(&app.Env{
		IO: &term.IO{Out: io.Discard, Err: io.Discard}, Dir: m.home, UserHome: m.home,
		Getenv: func(string) string { return "" }, Environ: func() []string { return nil }, Now: func() time.Time { return now },
	})
	a.Registry, a.Offline = m.hub.URL, offline

	return a
}

func (m *machine) locked(version string) *store.Locked {
	return &store.Locked{Version: version, Registry: m.hub.URL, Manifest: "sha256:00"}
}

func TestOnlyTheRecalledVersionIsRefused(t *testing.T) {
	m := newMachine(t, 0)

	for version, want := range map[string]core.Kind{"1.0.0": app.RecalledKind, "1.0.1": ""} {
		for _, id := range []core.Name{"acme/db", "alias"} {
			locked := m.locked(version)
			locked.Name = "@acme/db"

			_, err := recall.Admit(t.Context(), m.command(false), store.Project{}, recall.Servers{id: locked}, "hint")
			if core.KindOf(err) != want {
				t.Errorf("%s %s: got %v", id, version, err)
			}
		}
	}
}

func TestLookClearsOnlyWhatItChecked(t *testing.T) {
	m := newMachine(t, 0)
	good := m.locked("1.0.1")

	known, err := recall.Look(t.Context(), m.command(false), store.Project{}, recall.Servers{"acme/db": good})
	if err != nil {
		t.Fatal(err)
	}

	if _, err := launcher.Clear(known, &launcher.Installed{Name: "acme/db", Locked: good}); err != nil {
		t.Errorf("the version that was checked: %v", err)
	}

	if _, err := launcher.Clear(known, &launcher.Installed{Name: "acme/db", Locked: m.locked("1.0.0")}); err == nil {
		t.Error("a version that was not checked was cleared")
	}
}

func TestKnownRecallStopsAStartWithoutTheHub(t *testing.T) {
	m := newMachine(t, 0)
	if _, err := recall.Look(t.Context(), m.command(false), store.Project{}, recall.Servers{"acme/db": m.locked("1.0.1")}); err != nil {
		t.Fatal(err)
	}

	m.hub.Close()

	for _, offline := range []bool{true, false} {
		gate := recall.NewGate(t.Context(), m.command(offline))
		in := &launcher.Installed{Name: "acme/db", Project: store.Project{Dir: m.home}, Locked: m.locked("1.0.0")}

		if err := gate.Admit(in); core.KindOf(err) != app.RecalledKind {
			t.Errorf("offline is %v: got %v", offline, err)
		}

		gate.Close()
	}
}

func TestRecallsWithAForeignSignatureAreReported(t *testing.T) {
	m := newMachine(t, 9)

	known, err := recall.Look(t.Context(), m.command(false), store.Project{}, recall.Servers{"acme/db": m.locked("1.0.0")})
	if err != nil || len(known.Recalls()) > 0 || len(known.StaleReasons) == 0 {
		t.Errorf("got %+v and the error %v", known, err)
	}
}
