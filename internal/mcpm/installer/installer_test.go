package installer_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

const server = core.Name("acme/clock")

// world is a machine, and a hub with one version of a server.
type world struct {
	web      *httptest.Server
	manifest string
	in       *installer.Installer
}

func newWorld(t *testing.T) *world {
	t.Helper()

	w := &world{manifest: `{"name":"@acme/clock","version":"1.0.0","description":"Tells the time","servers":{"default":{"url":"https://clock.example/mcp"}}}`}
	w.web = testenv.Server(t, http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
		d := wire.VersionDetail{Manifest: json.RawMessage(w.manifest)}
		d.Name, d.Version.Version, d.State, d.ManifestDigest = "@acme/clock", "1.0.0", core.Published, digest.SHA256([]byte(w.manifest))
		_ = json.NewEncoder(rw).Encode(d)
	}))

	home := store.Home{Dir: t.TempDir()}
	m := store.Machine{
		Home:     func() (store.Home, error) { return home, nil },
		Settings: func() (*store.Settings, error) { return &store.Settings{Registry: w.web.URL}, nil },
		Getenv:   func(string) string { return "" },
		Environ:  func() []string { return nil },
	}
	w.in = &installer.Installer{
		Machine: m, Report: progress.Silent,
		Packages: &packages.Manager{Machine: m, Report: progress.Silent, Engines: &packages.Engines{}},
	}
	w.fresh()

	return w
}

// fresh clears the cached responses of the hub.
func (w *world) fresh() {
	w.in.Versions = &versions.Source{Machine: w.in.Machine, Report: progress.Silent,
		Client: func(core.Name) (*wire.Client, error) { return wire.NewClient(w.web.URL, wire.ClientOptions{}) }}
}

// recalled lists the servers that are recalled in all versions.
type recalled []core.Name

func (r recalled) Admit(in *launcher.Installed) error {
	if slices.Contains(r, in.Name) {
		return store.Refused("%s was recalled", in.Name)
	}

	return nil
}

// TestAddAndRestore: an added server can be restored, also without the hub, and changed files on the hub are noticed.
func TestAddAndRestore(t *testing.T) {
	w := newWorld(t)

	f, err := w.in.Versions.Fetch(t.Context(), server, "1.0.0")
	if err != nil {
		t.Fatal(err)
	}

	e, p := f.Entry(), store.Project{Dir: t.TempDir()}
	if err := installer.Add(w.in, t.Context(), server, f, e, nil); err != nil {
		t.Fatal(err)
	}

	cleared, err := launcher.Clear(recalled(nil), &launcher.Installed{Name: server, Project: p, Locked: e})
	if err != nil {
		t.Fatal(err)
	}

	if err := w.in.Restore(t.Context(), cleared); err != nil {
		t.Errorf("with the hub: %v", err)
	}

	w.manifest = `{"name":"@acme/clock","version":"1.0.0","description":"Says more","servers":{"default":{"url":"https://clock.example/mcp"}}}`
	w.fresh()

	if err := w.in.Restore(t.Context(), cleared); core.KindOf(err) != core.Integrity {
		t.Errorf("a hub with another manifest: %v", err)
	}

	w.web.Close()
	w.fresh()

	if err := w.in.Restore(t.Context(), cleared); err != nil {
		t.Errorf("without the hub: %v", err)
	}

	if home, _ := w.in.Home(); home.RemoveManifest(e.Manifest) != nil {
		t.Fatal("the manifest cannot be removed")
	}

	if err := w.in.Restore(t.Context(), cleared); core.KindOf(err) != core.Unavailable {
		t.Errorf("without the hub and the manifest: %v", err)
	}
}
