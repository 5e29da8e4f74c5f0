package search_test

import (
	"fmt"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
)

func packaged(origin, repository string) func(*core.Server, *core.Version) {
	return func(s *core.Server, v *core.Version) {
		s.Origin = origin
		s.Repository = repository
		v.Facts.PackageTypes = []string{"npm"}
	}
}

func TestInstallableComesFirst(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("io.github.anna/tides", "Tides for any marina", nil)
	f.add("io.github.bert/harbor-tides", "Tides and currents for any harbor", packaged("official", ""))
	f.add("io.github.cleo/moonphase", "Phases of the moon, which moves the sea", nil)
	must(t, f.Reindex(t.Context()))

	for text, want := range map[string]string{
		"tides":                "io.github.bert/harbor-tides",
		"":                     "io.github.bert/harbor-tides",
		"moonphase":            "io.github.cleo/moonphase",
		"io.github.anna/tides": "io.github.anna/tides",
	} {
		if p := f.page(search.Query{Text: text}); first(p) != want {
			t.Errorf("%q finds %s, want %s first", text, names(p), want)
		}
	}

	list, err := f.Suggest(t.Context(), "tid")
	must(t, err)

	if len(list) != 2 || list[0].Maker != "bert" {
		t.Errorf("suggested %v", list)
	}
}

func TestInstallableCopyStandsForAnEmptyEntry(t *testing.T) {
	t.Parallel()

	const repository = "https://github.com/tides/server"

	f := newFixture(t)
	f.add("com.docker.mcp/tides", "Tides for any harbor", packaged("docker/mcp-registry", repository))
	f.add("io.github.tides/server", "Tides for any harbor", func(s *core.Server, _ *core.Version) {
		s.Origin = "official"
		s.Repository = repository
	})
	must(t, f.Reindex(t.Context()))

	if p := f.page(search.Query{Text: "tides"}); names(p) != "com.docker.mcp/tides" {
		t.Errorf("found %s", names(p))
	}
}

func TestMakerBeatsManyCopies(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("com.atlassian/atlassian-mcp-server", "Works with issues and pages", packaged("starter", ""))

	for i := range 70 {
		f.add(fmt.Sprintf("io.github.copy%d/jira", i), "Jira issues in Jira", packaged("official", ""))
	}

	must(t, f.Reindex(t.Context()))

	for text, want := range map[string]string{
		"Jira MCP server":                "com.atlassian/atlassian-mcp-server",
		"jira publisher:io.github.copy7": "io.github.copy7/jira",
	} {
		if p := f.page(search.Query{Text: text}); first(p) != want {
			t.Errorf("%q finds %s first", text, first(p))
		}
	}
}
