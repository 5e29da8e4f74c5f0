package packages

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/images"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

func TestArchivesAndImagesComeFromAnIsolatedHub(t *testing.T) {
	const archive = "https://files.invalid/a.mcpb"

	var isolated atomic.Bool

	hub := testenv.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != "Bearer mine":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/isolated/status":
			fmt.Fprintf(w, `{"isolated": %v}`, isolated.Load())
		case r.URL.Path == "/isolated/files/"+fetch.FileKey(archive):
			fmt.Fprint(w, "content")
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))

	home, env := store.Home{Dir: t.TempDir()}, map[string]string{}
	start := func() *Manager {
		return &Manager{
			Report: progress.Silent, HTTP: hub.Client().Transport, Hub: func() string { return hub.URL },
			Token: func(context.Context, string) (string, error) { return "mine", nil },
			Machine: store.Machine{
				Settings: func() (*store.Settings, error) {
					return &store.Settings{Registry: hub.URL, Sources: store.Sources{NodeMirror: store.DefaultNodeMirror}}, nil
				},
				Home:    func() (store.Home, error) { return home, nil },
				Getenv:  func(name string) string { return env[name] },
				Environ: func() []string { return nil },
			},
		}
	}

	e, ref := &store.Locked{Registry: hub.URL}, images.Reference{Repository: "ghcr.io/acme/db", Tag: "1"}
	carried := images.HostOf(hub.URL) + "/alt.isolated/ghcr.io/acme/db"
	want := func(when string, got images.Reference, repository string) {
		t.Helper()

		if got.Repository != repository {
			t.Errorf("%s: the image is %s", when, got.Repository)
		}
	}

	want("connected", start().CurrentSource(e, ref), ref.Repository)
	isolated.Store(true)
	want("isolated", start().CurrentSource(e, ref), carried)
	want("pushed to the hub", start().CurrentSource(e, images.Reference{Repository: carried}), carried)

	keeper, err := start().Archives(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	if sum, err := keeper.SHA256(t.Context(), archive); err != nil || "sha256:"+sum != digest.SHA256([]byte("content")) {
		t.Error(sum, err)
	}

	_, missingArchive := keeper.SHA256(t.Context(), "https://files.invalid/b.mcpb")
	_, missingNode := start().offer(t.Context(), need{name: "node"})

	for _, err := range []error{missingArchive, missingNode} {
		if e, ok := errors.AsType[*core.Error](err); !ok || !strings.HasPrefix(e.Hint, "the isolated hub") || strings.Contains(e.Hint, "https:") {
			t.Errorf("the hint is not for an isolated hub: %#v", err)
		}
	}

	for mirror, wanted := range map[string]string{"": store.None, "https://node.invalid": "https://node.invalid"} {
		env["NVM_NODEJS_ORG_MIRROR"] = mirror

		if source, err := start().source("node"); err != nil || source.URL != wanted {
			t.Errorf("Node.js comes from %s, not %s: %v", source.URL, wanted, err)
		}
	}

	hub.Close()
	want("at a start", start().ImageSource(e, ref), carried)
	want("in an outage", start().CurrentSource(e, ref), carried)

	env["MCPM_HUB_PACKAGES"] = "off"

	want("turned off", start().CurrentSource(e, ref), ref.Repository)
}

func TestParseTargets(t *testing.T) {
	got, err := ParseTargets([]string{"linux-arm64-musl", "win32-x64"}, []string{"3.11", "3.12"})
	if err != nil || len(got.Pythons) != 4 || got.Hosts[0].Libc != "musl" || got.Pythons[0].Glibc[0] != 0 || got.Pythons[3].Platform != "win-amd64" {
		t.Errorf("%+v, %v", got, err)
	}

	for _, wrong := range []string{"linux 3.12", "linux-x64 3", "linux-x64 2.7", "linux-x64 3.12.1"} {
		if _, err := ParseTargets(strings.Fields(wrong)[:1], strings.Fields(wrong)[1:]); core.KindOf(err) != core.Invalid {
			t.Errorf("%s: %v", wrong, err)
		}
	}
}
