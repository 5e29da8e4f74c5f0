package search_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// TestHints: of equally good servers, those that run as the query asks rank first.
func TestHints(t *testing.T) {
	t.Parallel()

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

// TestToolHints: of equally good servers, the one with the tool that the query names ranks first.
func TestToolHints(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	tools := map[string]string{"@acme/notes-one": "list_notes", "@acme/notes-two": "notes_list"}

	for name, tool := range tools {
		f.add(name, "Keeps notes", func(_ *core.Server, v *core.Version) {
			v.Capabilities = []core.Capability{{Type: core.Tool, Name: tool}}
		})
	}

	must(t, f.Reindex(t.Context()))

	for want, tool := range tools {
		if p := f.page(search.Query{Text: tool}); first(p) != want {
			t.Errorf("%q finds %q, want %s first", tool, names(p), want)
		}
	}
}
