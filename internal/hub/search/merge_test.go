package search_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// TestMerge: several catalogs that list one package give one result, the maker's own entry.
func TestMerge(t *testing.T) {
	t.Parallel()

	f := newFixture(t)

	for name, origin := range map[string]string{
		"com.docker.mcp/stripe": "docker/mcp-registry", "sh.mcpm/stripe": "mcpm.sh", "io.github.stripe/toolkit": "official", "io.github.else/stripe": "official",
	} {
		f.add(name, "Payments with Stripe", func(s *core.Server, v *core.Version) {
			s.Origin, s.Repository, s.Title = origin, "https://github.com/stripe/agent-toolkit", "Stripe"
			v.Mirrored = true
		})
	}

	must(t, f.Reindex(t.Context()))

	p := f.page(search.Query{Text: "stripe"})
	if p.Total != 2 || len(p.Results) != 2 {
		t.Fatalf("total %d: %s", p.Total, names(p))
	}

	for _, r := range p.Results {
		if r.Server.Name == "io.github.stripe/toolkit" && len(r.Also) != 2 {
			t.Errorf("the maker's own entry has %d others", len(r.Also))
		}
	}

	for text, want := range map[string]string{
		"stripe publisher:sh.mcpm": "sh.mcpm/stripe", // The others do not match the filter.
		"sh.mcpm/stripe":           "sh.mcpm/stripe",
	} {
		if p := f.page(search.Query{Text: text}); first(p) != want {
			t.Errorf("%q finds %s first", text, first(p))
		}
	}

	if p := f.page(search.Query{Text: "stripe", Unmerged: true}); p.Total != 4 || len(p.Results) != 4 {
		t.Errorf("unmerged: %d, %s", p.Total, names(p))
	}

	one := f.page(search.Query{Text: "stripe", Limit: 1})
	if rest := f.page(search.Query{Text: "stripe", Limit: 1, Offset: 1, After: one.Results[0].Server.ID}); len(rest.Results) != 1 ||
		rest.Next || rest.Results[0].Server.ID == one.Results[0].Server.ID {
		t.Errorf("the second page has %s, and more: %v", names(rest), rest.Next)
	}
}

// TestMergeByPackage: an entry of the starter catalog without a repository is the same product as those that start its package.
func TestMergeByPackage(t *testing.T) {
	t.Parallel()

	f := newFixture(t)

	for name, entry := range map[string][3]string{
		"com.stripe/mcp":        {"starter", "", "@stripe/mcp"},
		"sh.mcpm/stripe":        {"mcpm.sh", "https://github.com/stripe/toolkit", "@stripe/mcp"},
		"com.docker.mcp/stripe": {"docker/mcp-registry", "https://github.com/stripe/toolkit", "other"},
		"io.github.else/stripe": {"official", "https://github.com/else/stripe", "@stripe/mcp"},
	} {
		f.add(name, "Payments with Stripe", func(s *core.Server, v *core.Version) {
			s.Origin, s.Repository, v.Mirrored = entry[0], entry[1], true
			v.Manifest = []byte(`{"servers": {"s": {"package": {"registryType": "npm", "identifier": "` + entry[2] + `", "version": "1.0.0"}}}}`)
		})
	}

	must(t, f.Reindex(t.Context()))

	for range 2 { // The page of a server must not change what later requests find.
		p := f.page(search.Query{Text: "stripe"})
		if first(p) != "com.stripe/mcp" || len(p.Results[0].Also) != 2 || len(p.Results) != 2 {
			t.Fatalf("%s, of which the first has %d others", names(p), len(p.Results[0].Also))
		}

		others, err := f.Listings(t.Context(), p.Results[0].Server)
		must(t, err)

		if len(others) != 2 {
			t.Errorf("its page has %d others", len(others))
		}
	}
}

// TestAlike: a long word that is written as it sounds finds what is meant, and a known one stays.
func TestAlike(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("@acme/playwright", "Controls a browser", func(s *core.Server, _ *core.Version) { s.Title = "Playwright" })
	f.add("@acme/player", "Plays music in a playground", nil)
	must(t, f.Reindex(t.Context()))

	if p := f.page(search.Query{Text: "playwrite"}); p.Corrected != "playwright" || first(p) != "@acme/playwright" {
		t.Errorf("corrected to %q, found %s", p.Corrected, names(p))
	}

	for _, text := range []string{"playground", "playwhatever"} {
		if p := f.page(search.Query{Text: text}); p.Corrected != "" {
			t.Errorf("%s is corrected to %s", text, p.Corrected)
		}
	}
}

// TestMakersFirst: who searches for an organization finds its own server first, whatever others are called.
func TestMakersFirst(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("com.docker.mcp/stripe", "Stripe payments with Stripe", func(s *core.Server, _ *core.Version) { s.Origin, s.Title = "docker/mcp-registry", "Stripe" })
	f.add("io.github.evil/stripe", "Stripe payments with Stripe", func(s *core.Server, _ *core.Version) {
		s.Origin, s.Title, s.Repository = "official", "Stripe", "https://github.com/evil/stripe"
	})
	f.add("com.stripe/mcp", "Works with payments", func(s *core.Server, _ *core.Version) { s.Origin, s.Title = "starter", "Stripe" })
	must(t, f.Reindex(t.Context()))

	if p := f.page(search.Query{Text: "stripe"}); first(p) != "com.stripe/mcp" || len(p.Results) != 3 {
		t.Errorf("found %s", names(p))
	}
}
