package managed_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
)

// machine is enrolled by a file with a hub that sends whatever a test signs.
type machine struct {
	t        *testing.T
	now      time.Time
	root     *proof.Root
	code     proof.Code
	envelope *proof.Envelope // If envelope is nil, the hub is unavailable.
	dir      string
	log      bytes.Buffer
}

func key(n byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, ed25519.SeedSize))
}

func newMachine(t *testing.T) *machine {
	m := &machine{t: t, now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), dir: t.TempDir()}
	m.root, _ = proof.ParseRoot(proof.FirstRoot(key(1), key(2), m.now))
	m.code = proof.NewCode(m.root.Origin)

	hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if m.envelope == nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}

		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(core.JSON(wire.SignedConfiguration{Envelope: core.JSON(m.envelope)}))
	}))
	t.Cleanup(hub.Close)

	m.enroll(core.JSON(proof.Enrollment{Hub: hub.URL, Code: m.code}))

	return m
}

func (m *machine) enroll(text []byte) {
	if err := os.WriteFile(filepath.Join(m.dir, "system.json"), text, 0o600); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) sign(by byte, code proof.Code, revision int64, rules string) *proof.Envelope {
	issued := proof.Issued{Enrollment: code.Digest(), Source: "@acme", Revision: revision, IssuedAt: m.now, Rules: []byte(rules)}
	return proof.Seal(proof.ConfigurationType, core.JSON(issued), key(by))
}

// manager is a new run of mcpm.
func (m *machine) manager() *managed.Manager {
	return &managed.Manager{
		Home:  func() (store.Home, error) { return store.Home{Dir: m.dir}, nil },
		Files: []string{filepath.Join(m.dir, "system.json")}, Now: func() time.Time { return m.now }, Report: progress.To(&m.log),
		Client: func(hub string) (*wire.Client, error) { return wire.NewClient(hub, wire.ClientOptions{Attempts: 1}) },
		Root:   func(context.Context, string, *wire.Client) (*proof.Root, error) { return m.root, nil },
	}
}

func (m *machine) update(e *proof.Envelope) error {
	m.envelope = e
	return m.manager().Update(m.t.Context(), time.Minute)
}

// wants checks the refusal of a server, or for "" that there is none.
func (m *machine) wants(name core.Name, refusal string) {
	m.t.Helper()

	err := m.manager().Admit(name, &store.Locked{Version: "1.0.0"})
	if (err == nil) != (refusal == "") || (err != nil && (core.KindOf(err) != store.RefusedKind || !strings.Contains(err.Error(), refusal))) {
		m.t.Errorf("%s: %v, want %q", name, err, refusal)
	}
}

func TestOnlyNewerDocumentsForThisMachine(t *testing.T) {
	m := newMachine(t)
	m.wants("acme/db", "no valid rules")

	if err := m.update(m.sign(2, m.code, 5, `{"deniedServers":["@acme/bad"]}`)); err != nil {
		t.Fatal(err)
	}

	altered := m.sign(2, m.code, 6, `{}`)
	altered.Payload = bytes.Replace(altered.Payload, []byte(`"revision":6`), []byte(`"revision":7`), 1)

	for want, e := range map[string]*proof.Envelope{
		"older than revision 5": m.sign(2, m.code, 4, `{}`),
		"another enrollment":    m.sign(2, proof.NewCode(m.root.Origin), 6, `{}`),
		"does not list":         m.sign(3, m.code, 6, `{}`),
		"does not match":        altered,
		"newer mcpm":            m.sign(2, m.code, 6, `{"laterRule":true}`),
	} {
		if err := m.update(e); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}

		m.wants("acme/bad", "rule deniedServers of @acme, revision 5")
		m.wants("acme/db", "")
	}

	m.enroll([]byte("{"))
	m.wants("acme/db", "cannot be read")
}

func TestGracePeriod(t *testing.T) {
	m := newMachine(t)
	recorded := m.sign(2, m.code, 1, `{"gracePeriod":"2d"}`)

	if err := m.update(recorded); err != nil || m.manager().Due() {
		t.Fatalf("%v, or it asks again", err)
	}

	m.now = m.now.Add(47 * time.Hour)
	if !m.manager().Due() || m.update(nil) == nil || m.manager().Due() {
		t.Error("it must ask once")
	}

	m.wants("acme/db", "")

	m.now = m.now.Add(2 * time.Hour)
	m.wants("acme/db", "rule gracePeriod of @acme")

	_ = m.update(recorded)

	m.wants("acme/db", "rule gracePeriod")

	_ = m.update(m.sign(2, m.code, 1, `{"gracePeriod":"2d"}`))

	m.wants("acme/db", "")

	m.now = m.now.AddDate(-1, 0, 0)
	m.wants("acme/db", "rule gracePeriod")

	_ = m.update(m.sign(2, m.code, 2, `{"mode":"warn","deniedServers":["*"]}`))

	m.now = m.now.AddDate(1, 0, 0)
	m.wants("acme/db", "")

	if log := m.log.String(); !strings.Contains(log, "gracePeriod") || !strings.Contains(log, "would be refused") {
		t.Errorf("the warnings: %s", log)
	}
}

// BenchmarkNotEnrolled is all that a run of mcpm does on a machine that is not enrolled.
func BenchmarkNotEnrolled(b *testing.B) {
	home := store.Home{Dir: b.TempDir()}

	for b.Loop() {
		m := &managed.Manager{Home: func() (store.Home, error) { return home, nil }, Files: []string{home.Path("system.json")}}
		if m.Due() || m.Admit("acme/db", nil) != nil {
			b.Fatal("it is enrolled")
		}
	}
}

func TestFormerPlaceCountsOnlyForAdministrators(t *testing.T) {
	for name, c := range map[string]struct {
		trusted bool
		err     error
		states  int
		warns   bool
	}{
		"of an administrator": {trusted: true, states: 1},
		"of a user":           {warns: true},
		"unreadable":          {err: os.ErrPermission, warns: true},
		"missing":             {err: os.ErrNotExist},
	} {
		m := newMachine(t)
		manager := m.manager()
		manager.Former = managed.Former{File: manager.Files[0], OfAdministrator: func(string) (bool, error) { return c.trusted, c.err }}
		manager.Files = nil

		if got := manager.States(); len(got) != c.states || strings.Contains(m.log.String(), "ignoring the enrollment") != c.warns {
			t.Errorf("%s: %d enrollments, %q", name, len(got), &m.log)
		}
	}
}
