package search_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
)

func TestDeadServersRankLower(t *testing.T) {
	t.Parallel()

	t.Run("with vectors", func(t *testing.T) { rankDeadServers(t, catalog(t)) })
	t.Run("without vectors", func(t *testing.T) {
		f := catalog(t)
		f.Service = search.New(search.Config{Store: f.store, Index: f.index, Log: quiet, Worker: "test"})
		rankDeadServers(t, f)
	})
}

func rankDeadServers(t *testing.T, f *fixture) {
	f.add("@one/okapi", "Feeds an okapi", nil)
	f.add("@two/okapi", "Feeds an okapi", nil)

	for dead, working := range map[string]string{"one/okapi": "two/okapi", "two/okapi": "one/okapi"} {
		for name, h := range map[string]core.Health{dead: core.HealthDown, working: core.HealthSignIn} {
			srv, err := f.store.Server(t.Context(), name)
			must(t, err)
			must(t, f.store.SetHealth(t.Context(), srv.ID, h, core.Event{}))
		}

		must(t, f.Reindex(t.Context()))

		for text, want := range map[string]string{"okapi": working, "feeds an okapi": working, "okapi health:down": dead, "@" + dead: dead} {
			if p := f.page(search.Query{Text: text}); first(p) != "@"+want {
				t.Errorf("%s: %s, want %s first", text, names(p), want)
			}
		}
	}
}
