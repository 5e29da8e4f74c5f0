package verify_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
	"golang.org/x/mod/sumdb/tlog"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const manifestDigest = "sha256:00"

func key(seed byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, 32)) }

// hub has a log with one entry: version 1.0.0 of @acme/db. Its keys are key(seed) and key(seed+1).
type hub struct {
	*httptest.Server

	seed      byte
	publisher string // Another publisher gives another log.
	manifest  string // This is the digest that the hub reports outside of the log.
	noProof   bool
	restore   *proof.Envelope // restore is the statement about a restore, or nil.
}

func newHub(t *testing.T) *hub {
	h := &hub{seed: 1, publisher: "@ada", manifest: manifestDigest}
	h.Server = httptest.NewServer(h)
	t.Cleanup(h.Close)

	return h
}

func (h *hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	first := proof.FirstRoot(key(h.seed), key(h.seed+1), now)
	root, _ := proof.ParseRoot(first)

	if r.URL.Path == "/api/v1/trust" && h.restore != nil {
		_ = json.NewEncoder(w).Encode(wire.TrustRoots{Origin: root.Origin, Restores: []json.RawMessage{core.JSON(h.restore)}})
		return
	}

	publication := proof.Publication{Hub: root.Origin, Name: "@acme/db", Version: "1.0.0", PublishedAt: now}
	publication.Publisher = h.publisher
	statement := proof.NewStatement(publication, manifestDigest, nil)
	tree := tlog.Tree{N: 1, Hash: tlog.RecordHash(core.JSON(statement.Entry(core.JSON(statement))))}

	var d wire.VersionDetail

	d.Name, d.Version.Version, d.ManifestDigest = "@acme/db", "1.0.0", h.manifest
	if !h.noProof {
		d.Proof = &wire.Proof{
			Signature:  proof.NewBundle(proof.Seal(proof.InTotoType, core.JSON(statement), key(h.seed+1))),
			Checkpoint: proof.NewCheckpoint(root.Origin, tree, key(h.seed+1), now).String(),
		}

		if r.URL.Query().Get("root") != "1" {
			d.Proof.Roots = []json.RawMessage{first}
		}
	}

	if path.Base(r.URL.Path) == "proof" {
		_ = json.NewEncoder(w).Encode(d.Proof)
		return
	}

	_ = json.NewEncoder(w).Encode(d)
}

// machine makes a new TrustStore for each command, so that only files carry knowledge from one to the next.
type machine struct {
	home     store.Home
	settings store.Settings
}

func newMachine(t *testing.T) *machine { return &machine{home: store.Home{Dir: t.TempDir()}} }

func (m *machine) trust() *verify.TrustStore {
	return &verify.TrustStore{Now: func() time.Time { return now }, Report: progress.Silent, Machine: store.Machine{
		Home:     func() (store.Home, error) { return m.home, nil },
		Settings: func() (*store.Settings, error) { return &m.settings, nil },
	}}
}

func (m *machine) fetch(t *testing.T, h *hub, locked *store.Locked) (*verify.Result, error) {
	client, _ := wire.NewClient(h.URL, wire.ClientOptions{})
	_, result, err := m.trust().Version(t.Context(), client, verify.Request{Name: "acme/db", Version: "1.0.0", Locked: locked})

	return result, err
}

// lock returns the entry that an installation writes to the lockfile.
func (m *machine) lock(t *testing.T, h *hub) *store.Locked {
	t.Helper()

	result, err := m.fetch(t, h, nil)
	if err != nil || result.Logged == nil {
		t.Fatalf("the first contact gave %v and the error %v", result, err)
	}

	return &store.Locked{Version: "1.0.0", Registry: h.URL, Manifest: manifestDigest, Log: result.Proof}
}

func TestDishonestHub(t *testing.T) {
	for name, change := range map[string]func(*hub){
		"other keys":       func(h *hub) { h.seed = 7 },
		"a rewritten log":  func(h *hub) { h.publisher = "@eve" },
		"no proof":         func(h *hub) { h.noProof = true },
		"another manifest": func(h *hub) { h.manifest = "sha256:11" },
	} {
		t.Run(name, func(t *testing.T) {
			h, author := newHub(t), newMachine(t)
			locked := author.lock(t, h)

			if _, err := author.fetch(t, h, locked); err != nil {
				t.Fatalf("the honest hub: %v", err)
			}

			change(h)

			if _, err := author.fetch(t, h, nil); core.KindOf(err) != core.Integrity {
				t.Errorf("the machine that knows the hub: %v", err)
			}

			if _, err := newMachine(t).fetch(t, h, locked); core.KindOf(err) != core.Integrity {
				t.Errorf("a new machine with the lockfile: %v", err)
			}
		})
	}
}

func TestResetAcceptsAnotherHub(t *testing.T) {
	h, m := newHub(t), newMachine(t)
	locked := m.lock(t, h)
	h.seed = 7

	if err := m.trust().Reset(h.URL); err != nil {
		t.Fatal(err)
	}

	if result, err := m.fetch(t, h, locked); err != nil || !result.Renew {
		t.Errorf("got %+v and the error %v", result, err)
	}
}

func TestLockfileIsVerifiedOffline(t *testing.T) {
	h, m := newHub(t), newMachine(t)
	locked := m.lock(t, h)
	h.Close()

	if result, err := m.trust().Locked("acme/db", locked); err != nil || result.Logged == nil {
		t.Errorf("with the root: %+v, %v", result, err)
	}

	if result, err := newMachine(t).trust().Locked("acme/db", locked); err != nil || result.Logged != nil {
		t.Errorf("without the root: %+v, %v", result, err)
	}

	locked.Manifest = "sha256:11"
	if _, err := m.trust().Locked("acme/db", locked); core.KindOf(err) != core.Integrity {
		t.Errorf("an edited lockfile: %v", err)
	}
}

func TestDamagedRootIsNotReplaced(t *testing.T) {
	h, m := newHub(t), newMachine(t)
	m.lock(t, h)

	roots, _ := filepath.Glob(filepath.Join(m.home.Dir, "trust", "*", "root.json"))
	if len(roots) != 1 || os.WriteFile(roots[0], []byte("{}"), 0o600) != nil {
		t.Fatalf("the roots are %v", roots)
	}

	if _, err := m.fetch(t, h, nil); core.KindOf(err) != core.Integrity {
		t.Errorf("got %v", err)
	}
}

func TestUnknownRuleOfAHubIsRefused(t *testing.T) {
	_, err := verify.HubPolicies([]wire.HubPolicy{{Source: "the hub", Rules: json.RawMessage(`{"ruleOfTheFuture": true}`)}})
	if core.KindOf(err) != store.RefusedKind {
		t.Errorf("got %v", err)
	}
}
