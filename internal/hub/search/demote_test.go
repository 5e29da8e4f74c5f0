package search_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// TestHints: of equally good servers, those that run as the query asks rank first.
func TestHints(t *testing.T) {
	f := newFixture(t)
	for name, kind := range map[string]string{"@acme/notes-one": "npm", "@acme/notes-two": "oci"} {
		f.add(name, "Keeps notes in SQLite", func(_ *core.Server, v *core.Version) { v.Facts = core.LatestFacts{PackageTypes: []string{kind}} })
	}

	must(t, f.Reindex(t.Context()))

	for text, want := range map[string]string{"keep notes from npm": "@acme/notes-one", "keep notes in docker": "@acme/notes-two"} {
		if p := f.page(search.Query{Text: text}); first(p) != want {
			t.Errorf("%q finds %q, want %s first", text, names(p), want)
		}
	}
}
