package versions_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

func TestSeenTools(t *testing.T) {
	t.Parallel()

	hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"capabilities": [{"type": "tool", "name": %q}]}`, r.URL.Query().Get("version"))
	}))
	t.Cleanup(hub.Close)

	source := &versions.Source{Client: func(core.Name) (*wire.Client, error) { return wire.NewClient(hub.URL, wire.ClientOptions{}) }}
	at := func(address string) *manifest.Manifest {
		return &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": {URL: address}}}
	}

	for _, c := range []struct {
		by, old, new string
		compared     bool
	}{
		{core.SeenByScan, "", "", true},
		{"", "", "", false},
		{core.SeenByProbe, "https://acme.example/1", "https://acme.example/2", true},
		{core.SeenByProbe, "https://acme.example/1", "https://acme.example/1", false},
	} {
		detail := &wire.VersionDetail{Seen: core.Sighting{By: c.by}, Capabilities: []core.Capability{{Type: core.Tool, Name: "find"}}}

		seen := source.SeenTools(t.Context(), "@acme/notes", "1.0.0", at(c.old), &versions.Fetched{Detail: detail, Manifest: at(c.new)})
		if seen.Known() != c.compared || (c.compared && seen.Old[0].Name != "1.0.0") {
			t.Errorf("%+v: got %+v", c, seen)
		}
	}
}
