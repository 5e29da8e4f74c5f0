package search_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/search/embed"
)

// standing has the facts that order servers with similar matches.
type standing struct {
	Score     int
	Installs  int64
	Security  core.Rating
	Health    core.Health
	Archived  bool
	Reception core.Reception
	Origin    string
	NewSince  time.Time
}

// standings is a store that reports the given standings.
type standings struct {
	search.Store
	byID map[string]standing
}

func (s standings) ServersByID(ctx context.Context, ids []string) ([]*core.Server, error) {
	servers, err := s.Store.ServersByID(ctx, ids)
	for _, srv := range servers {
		st := s.byID[srv.ID]
		srv.Score = st.Score
		srv.Installs = st.Installs
		srv.Security = st.Security
		srv.Health = st.Health
		srv.Archived = st.Archived
		srv.Reception = st.Reception
		srv.Origin = st.Origin
		srv.CreatedAt = st.NewSince
	}

	return servers, err
}

// ranked returns the names that a text finds if servers have these standings.
func (f *fixture) ranked(text string, byName map[string]standing) []string {
	f.t.Helper()

	store := standings{f.store, map[string]standing{}}

	for name, st := range byName {
		srv, err := f.store.Server(f.t.Context(), strings.TrimPrefix(name, "@"))
		must(f.t, err)

		store.byID[srv.ID] = st
	}

	model, err := embed.New()
	must(f.t, err)

	f.Service = search.New(search.Config{Store: store, Index: f.index, Vectors: f.vectors, Embedder: model, IsWord: model.Knows,
		HasMeaning: model.Knows, Log: quiet, Worker: "test"})
	must(f.t, f.Reindex(f.t.Context()))

	return strings.Fields(names(f.page(search.Query{Text: text, Limit: 40})))
}

var excellent = standing{Score: 100, Installs: 1e6, Health: core.HealthUp, Security: core.Rating{Known: true, Points: 100},
	Reception: core.Reception{Ratings: 500, Average: 5}}

// TestQualityDecidesBetweenEquals: each fact alone decides between servers that match equally well.
func TestQualityDecidesBetweenEquals(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("@one/forecast", "Weather forecasts for any city", nil)
	f.add("@two/forecast", "Weather forecasts for any city", nil)

	for what, c := range map[string]struct{ better, worse standing }{
		"installs":     {better: standing{Installs: 100}},
		"health":       {better: standing{Health: core.HealthUp}},
		"security":     {standing{Security: core.Rating{Known: true, Points: 95}}, standing{Security: core.Rating{Known: true, Points: 75}}},
		"good ratings": {better: standing{Reception: core.Reception{Ratings: 20, Average: 4.5}}},
		"bad ratings":  {worse: standing{Reception: core.Reception{Ratings: 20, Average: 2}}},
		"few ratings":  {standing{Reception: core.Reception{Ratings: 40, Average: 4.4}}, standing{Reception: core.Reception{Ratings: 3, Average: 5}}},
		"archived":     {worse: standing{Archived: true, Installs: 1e6}},
	} {
		for better, worse := range map[string]string{"@one/forecast": "@two/forecast", "@two/forecast": "@one/forecast"} {
			if got := f.ranked("weather", map[string]standing{better: c.better, worse: c.worse}); got[0] != better {
				t.Errorf("%s: %v, want %s first", what, got, better)
			}
		}
	}
}

// TestRelevanceBeatsQuality: an excellent server for something else stays behind an unknown one that fits.
func TestRelevanceBeatsQuality(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("@small/sky", "Weather forecasts for any city", nil)
	f.add("@big/guide", "Maps and directions for any city", nil)
	f.add("@small/tables", "Queries a MySQL database", nil)
	f.add("@big/rows", "Queries a PostgreSQL database", nil)

	for text, want := range map[string]string{"will it rain in my city tomorrow": "@small/sky", "city weather": "@small/sky", "mysql database": "@small/tables"} {
		got := f.ranked(text, map[string]standing{"@big/guide": excellent, "@big/rows": excellent})
		if len(got) < 2 || got[0] != want {
			t.Errorf("%q finds %v, want %s before others", text, got, want)
		}
	}
}

// TestNewServersGetAChance: one new server reaches the first page among established ones, if it fits and is sound.
func TestNewServersGetAChance(t *testing.T) {
	t.Parallel()

	f, all := newFixture(t), map[string]standing{}

	for i := range 20 {
		name := fmt.Sprintf("@old%d/forecast", i)
		f.add(name, "Weather forecasts for any city", nil)
		all[name] = excellent
	}

	f.add("@new1/forecast", "Weather forecasts for any city", nil)
	f.add("@new2/forecast", "Weather forecasts for any city", nil)
	f.add("@other/guide", "Maps and directions for any city", nil)

	now := time.Now()
	all["@other/guide"] = standing{NewSince: now}

	for what, c := range map[string]struct {
		standing standing
		want     int
	}{
		"new":         {standing{NewSince: now}, 1},
		"imported":    {standing{NewSince: now, Origin: "docker"}, 0},
		"older":       {standing{NewSince: now.AddDate(0, 0, -31)}, 0},
		"risky":       {standing{NewSince: now, Security: core.Rating{Known: true, Points: 40}}, 0},
		"down":        {standing{NewSince: now, Health: core.HealthDown}, 0},
		"badly rated": {standing{NewSince: now, Reception: core.Reception{Ratings: 10, Average: 1}}, 0},
	} {
		all["@new1/forecast"], all["@new2/forecast"] = c.standing, c.standing

		got := f.ranked("city weather", all)
		others := slices.DeleteFunc(slices.Clone(got[:10]), func(name string) bool { return strings.HasPrefix(name, "@old") })

		if len(others) != c.want || slices.Contains(others, "@other/guide") || len(slices.Compact(slices.Sorted(slices.Values(got)))) != 23 {
			t.Errorf("%s: %v, want %d new among the first ten, and each server once", what, got, c.want)
		}
	}
}

// TestWordsDoNotLeadAstray: a compound is no typo of a name, and a placeholder is no description.
func TestWordsDoNotLeadAstray(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("@acme/webshot", "Takes screenshots of web pages", nil)
	f.add("@acme/woocommerce", "Products and orders of a WooCommerce store", nil)
	f.add("@acme/demo", "Add your description here", nil)
	f.add("@acme/flux", "Image generation with Flux", nil)

	for text, want := range map[string]string{"sell things on my own webshop": "@acme/woocommerce", "make a picture from a description": "@acme/flux"} {
		if got := f.ranked(text, nil); len(got) == 0 || got[0] != want {
			t.Errorf("%q finds %v, want %s first", text, got, want)
		}
	}

	if p := f.page(search.Query{Text: "description", Sort: core.ByName}); len(p.Results) > 0 {
		t.Errorf("the placeholder is indexed: %s", names(p))
	}
}
