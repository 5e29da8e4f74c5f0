package registry_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// TestPageOfSearch: a search finds the same as the store, in pages of any length, also new and hidden servers.
func TestPageOfSearch(t *testing.T) {
	t.Parallel()

	f := newFixture(t)

	search := func(q core.CatalogQuery) (out []string) {
		t.Helper()

		for {
			rows, err := f.Page(t.Context(), q)
			must(t, err)

			for _, r := range rows {
				out = append(out, string(r.Name)+" "+r.Version)
			}

			if len(rows) < q.Limit {
				return out
			}

			q.AfterName, q.AfterVersion = rows[len(rows)-1].Name, rows[len(rows)-1].Version
		}
	}

	add := func(name, version string, state core.State) {
		t.Helper()

		srv := &core.Server{ID: core.NewID(), Name: core.Name(name), Origin: "registry.example"}

		_, err := f.store.Import(t.Context(), srv, &core.Version{ID: core.NewID(),
			ServerID: srv.ID, Name: srv.Name, Version: version, State: state, Format: core.FormatMCP,
			Manifest: []byte(`{}`), ManifestDigest: version, ServerJSON: []byte("{}"), Mirrored: true}, core.Event{})
		must(t, err)
	}

	for i := range 130 {
		name := fmt.Sprintf("io.github.acme/Tool-%03d", i)
		add(name, "1.0.0", core.Published)

		if i%10 == 0 {
			add(name, "2.0.0", core.Published)
		}

		add(fmt.Sprintf("io.github.acme/Tool-%03d-hidden", i), "1.0.0", core.Yanked)

		if i%25 == 0 && len(search(core.CatalogQuery{Limit: 100, Search: "tool", Version: "latest"})) != i+1 {
			t.Fatalf("the search does not find server %d, which is new", i)
		}
	}

	for _, version := range []string{"", "latest"} {
		for _, text := range []string{"TOOL-0", "tool", "acme/tool-12", "-", "%", "none"} {
			want, err := f.store.Page(t.Context(), core.CatalogQuery{Limit: 1000, Search: text, Version: version})
			must(t, err)

			var expected []string
			for _, r := range want {
				expected = append(expected, string(r.Name)+" "+r.Version)
			}

			for _, limit := range []int{1, 7, 100, 1000} {
				if got := search(core.CatalogQuery{Limit: limit, Search: text, Version: version}); !slices.Equal(got, expected) {
					t.Errorf("%q, version %q, limit %d: %d rows, want %d", text, version, limit, len(got), len(expected))
				}
			}
		}
	}
}
