package versions_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

const server = core.Name("acme/clock")

// clock returns the manifest of a version.
func clock(version string) string {
	return `{"name":"@acme/clock","version":"` + version + `","description":"Tells the time","servers":{"default":{"url":"https://clock.example/mcp"}}}`
}

// source returns a source with these versions on its hub. The manifest of a version that ends in "!" does not match its
// digest.
func source(t *testing.T, list ...string) *versions.Source {
	t.Helper()

	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/servers/{id}/versions", func(w http.ResponseWriter, _ *http.Request) {
		out := wire.VersionList{Name: "@acme/clock"}
		for _, v := range list {
			out.Versions = append(out.Versions, wire.Version{Version: strings.TrimSuffix(v, "!"), State: core.Published})
		}

		_ = json.NewEncoder(w).Encode(out)
	})
	mux.HandleFunc("GET /api/v1/servers/{id}/versions/{version}", func(w http.ResponseWriter, r *http.Request) {
		version := path.Base(r.URL.Path)
		d := wire.VersionDetail{Manifest: json.RawMessage(clock(version)), PublishedBy: "ann"}
		d.Name, d.Version.Version, d.State, d.ManifestDigest = "@acme/clock", version, core.Published, digest.SHA256([]byte(clock(version)))

		for _, v := range list {
			if v == version+"!" {
				d.ManifestDigest = digest.SHA256([]byte("another"))
			}
		}

		_ = json.NewEncoder(w).Encode(d)
	})

	web := httptest.NewServer(mux)
	t.Cleanup(web.Close)

	home := store.Home{Dir: t.TempDir()}

	return &versions.Source{
		Report: progress.Silent,
		Client: func(core.Name) (*wire.Client, error) { return wire.NewClient(web.URL, wire.ClientOptions{}) },
		Machine: store.Machine{
			Home:     func() (store.Home, error) { return home, nil },
			Settings: func() (*store.Settings, error) { return &store.Settings{Registry: web.URL}, nil },
		},
	}
}

func TestBest(t *testing.T) {
	s := source(t, "1.0.0", "1.4.2", "2.0.0")
	for _, tt := range []struct {
		ranges []string
		want   string
	}{{[]string{"^1"}, "1.4.2"}, {[]string{"*"}, "2.0.0"}, {[]string{"^1", "<1.4"}, "1.0.0"}, {[]string{"^3"}, ""}} {
		if got, err := s.Best(t.Context(), server, tt.ranges...); err != nil || got != tt.want {
			t.Errorf("%v: %q %v, want %q", tt.ranges, got, err, tt.want)
		}
	}

	if !s.Newer(t.Context(), server, "2.0.0", "1.4.2") || s.Newer(t.Context(), server, "1.0.0", "1.4.2") {
		t.Error("versions are not in order")
	}
}

// TestFetch: a version becomes an entry of the lockfile, unless its content does not match.
func TestFetch(t *testing.T) {
	s := source(t, "1.0.0", "1.1.0!")

	f, err := s.Fetch(t.Context(), server, "1.0.0")
	if err != nil {
		t.Fatal(err)
	}

	e := f.Entry()
	if e.Version != "1.0.0" || e.Publisher != "@ann" || e.Manifest != f.Detail.ManifestDigest ||
		len(e.Artifacts) != 1 || e.Artifacts[0].Identifier != "https://clock.example/mcp" {
		t.Errorf("%+v", e)
	}

	if _, err := s.Fetch(t.Context(), server, "1.1.0"); core.KindOf(err) != core.Integrity {
		t.Errorf("a changed manifest: %v", err)
	}
}

func TestLeap(t *testing.T) {
	for _, tt := range [][3]string{
		{"1.0.0", "2.0.0", "major"}, {"1.0.0", "1.1.0", "minor"}, {"1.0.0", "1.0.1", "patch"}, {"1.0.0-a", "1.0.0-b", "prerelease"},
		{"2.0.0", "1.0.0", "older"}, {"2026-08", "2026-09", ""},
	} {
		if got := versions.Leap(tt[0], tt[1]); got != tt[2] {
			t.Errorf("%s to %s: %q, want %q", tt[0], tt[1], got, tt[2])
		}
	}
}

// TestNotFound: the error about a missing server says where to look for it.
func TestNotFound(t *testing.T) {
	s := source(t)

	err := s.NotFound(core.Errorf(core.NotFound, "no"), server)
	if core.KindOf(err) != core.NotFound || !strings.Contains(err.Error(), "@acme/clock") {
		t.Error(err)
	}

	if err := s.NotFound(context.Canceled, server); err != context.Canceled {
		t.Errorf("another error: %v", err)
	}
}
