package search_test

import (
	"context"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// TestFirstPrivateServerIsHidden: searches skip the filter of the viewer until a hub has a private server.
func TestFirstPrivateServerIsHidden(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	public := core.SeeingPublic(t.Context())
	member := core.WithViewer(t.Context(), core.Viewer{Namespaces: []string{"acme"}})

	wantTotal := func(ctx context.Context, want int64) {
		t.Helper()

		page, err := f.Find(ctx, search.Query{Text: "weather", Limit: 10})
		must(t, err)

		if page.Total != want || len(page.Results) != int(want) {
			t.Errorf("found %q, with a total of %d, want %d", names(page), page.Total, want)
		}
	}

	f.add("@acme/open", "Weather forecasts", nil)
	must(t, f.Reindex(t.Context()))
	wantTotal(public, 1)

	f.add("@acme/secret", "Weather warnings", func(s *core.Server, _ *core.Version) { s.Restriction = core.Private })
	must(t, f.Reindex(t.Context()))
	wantTotal(public, 1)
	wantTotal(member, 2)
}
