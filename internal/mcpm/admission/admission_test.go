package admission_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// machine has @acme/db from a hub that recalls version 1.0.0.
type machine struct {
	hub  *httptest.Server
	home string

	list   atomic.Pointer[osv.RecallList]
	cached atomic.Pointer[osv.RecallList] // cached is what a shared cache has, or nil.
}

// newMachine starts a hub whose trust root has the key 0, and which signs its recalls with another or the same key.
func newMachine(t *testing.T, signer byte) *machine {
	key := func(seed byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, 32)) }
	list := osv.RecallList{Edition: osv.Edition{Serial: 1, Expires: now.AddDate(0, 0, 7)}, Interval: 86400, Lifts: true, Records: []osv.Record{
		{Quarantined: true, Summary: "Steals keys.", Modified: now, Ecosystem: osv.MCP, Name: "@acme/db", Versions: []string{"1.0.0"}},
	}}

	m := &machine{home: t.TempDir()}
	m.list.Store(&list)

	mux := http.NewServeMux()
	mux.HandleFunc("/api/v1/trust", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(core.JSON(wire.TrustRoots{Roots: []json.RawMessage{proof.FirstRoot(key(0), key(0), now)}}))
	})
	mux.HandleFunc("/api/v1/recalls", func(w http.ResponseWriter, r *http.Request) {
		answer := m.cached.Load()
		if answer == nil || r.URL.Query().Has(wire.FreshParameter) {
			answer = m.list.Load()
		}

		_, _ = w.Write(core.JSON(proof.Seal(osv.RecallListType, core.JSON(answer), key(signer))))
	})

	m.hub = testenv.Server(t, mux)

	return m
}

// checker returns the Checker of a new run of mcpm.
func (m *machine) checker(offline bool) *admission.Checker {
	getenv := func(key string) string { return map[string]string{"MCPM_REGISTRY": m.hub.URL}[key] }
	clock := func() time.Time { return now }
	local := store.Machine{
		Settings: func() (*store.Settings, error) { return store.LoadSettings(m.home, m.home, getenv) },
		Home:     func() (store.Home, error) { return store.OpenHome(getenv, m.home) },
		Getenv:   getenv, Environ: func() []string { return nil }, UserHome: m.home, Dir: m.home, Offline: offline,
	}
	trust := &verify.TrustStore{Machine: local, Now: clock, Report: progress.Silent}
	manager := &managed.Manager{Home: local.Home, Now: clock, Report: progress.Silent}
	starter := &launcher.Launcher{Machine: local, Packages: &packages.Manager{Machine: local}, Managed: manager, Report: progress.Silent}

	return &admission.Checker{
		Machine: local, Now: clock, Report: progress.Silent, Updated: &sync.Map{},
		Managed:    func() *managed.Manager { return manager },
		Launcher:   func() *launcher.Launcher { return starter },
		WithoutHub: func() bool { return false },
		Remote: func(hub string) (*recalls.Remote, error) {
			home, err := local.Home()
			if err != nil {
				return nil, err
			}

			client, err := wire.NewClient(hub, wire.ClientOptions{Attempts: 1})
			if err != nil {
				return nil, err
			}

			root := func(ctx context.Context, online bool) (*proof.Root, error) {
				if online {
					return trust.Root(ctx, hub, client)
				}

				return trust.Root(ctx, hub, nil)
			}

			return &recalls.Remote{Cache: recalls.Of(home, hub), Client: client, Now: clock, Report: progress.Silent, Root: root}, nil
		},
	}
}

func (m *machine) locked(version string) *store.Locked {
	return &store.Locked{Version: version, Registry: m.hub.URL, Manifest: "sha256:00"}
}

func TestOnlyTheRecalledVersionIsRefused(t *testing.T) {
	m := newMachine(t, 0)

	for version, want := range map[string]core.Kind{"1.0.0": admission.RecalledKind, "1.0.1": ""} {
		for _, id := range []core.Name{"acme/db", "alias"} {
			locked := m.locked(version)
			locked.Name = "@acme/db"

			_, err := m.checker(false).Admit(t.Context(), store.Project{}, admission.Servers{id: locked}, "hint")
			if core.KindOf(err) != want {
				t.Errorf("%s %s: got %v", id, version, err)
			}
		}
	}
}

func TestLookClearsOnlyWhatItChecked(t *testing.T) {
	m := newMachine(t, 0)
	good := m.locked("1.0.1")

	known, err := m.checker(false).Look(t.Context(), store.Project{}, admission.Servers{"acme/db": good})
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
	if _, err := m.checker(false).Look(t.Context(), store.Project{}, admission.Servers{"acme/db": m.locked("1.0.1")}); err != nil {
		t.Fatal(err)
	}

	m.hub.Close()

	for _, offline := range []bool{true, false} {
		gate := m.checker(offline).NewGate(t.Context())
		in := &launcher.Installed{Name: "acme/db", Project: store.Project{Dir: m.home}, Locked: m.locked("1.0.0")}

		if err := gate.Admit(in); core.KindOf(err) != admission.RecalledKind {
			t.Errorf("offline is %v: got %v", offline, err)
		}

		gate.Close()
	}
}

func TestRecallsWithAForeignSignatureAreReported(t *testing.T) {
	m := newMachine(t, 9)

	known, err := m.checker(false).Look(t.Context(), store.Project{}, admission.Servers{"acme/db": m.locked("1.0.0")})
	if err != nil || len(known.Recalls()) > 0 || len(known.StaleReasons) == 0 {
		t.Errorf("got %+v and the error %v", known, err)
	}
}
