package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// pages returns the names on all pages of a list.
func (h *hubUnderTest) pages(query string, limit int) []string {
	h.t.Helper()

	var names []string

	for query != "cursor=" {
		page := object(h.do("GET", fmt.Sprintf("/api/v1/servers?limit=%d&%s", limit, query), "", nil).want(h.t, 200).json(h.t))
		for _, s := range page["servers"].([]any) {
			names = append(names, s.(map[string]any)["name"].(string))
		}

		query = "cursor=" + page.text("nextCursor")
	}

	return names
}

// TestListFilters: the list has the filters of the search, with the same results, in every order.
func TestListFilters(t *testing.T) {
	t.Parallel()

	h := filled(t)

	for query, want := range map[string]string{
		"lang=python": "postgres-backup", "lang=py,js": "postgres postgres-backup", "package=npm&package=remote": "postgres weather",
		"transport=http": "weather", "license=mit": "postgres", "tool=run_query": "postgres", "runtime=node,python&license=MIT": "postgres",
		"publisher=@acme": "postgres postgres-backup weather", "scope=ACME": "postgres postgres-backup weather", "scope=other": "",
		"origin=here&platform=linux": "postgres postgres-backup weather", "mirrored=true": "", "origin=elsewhere": "", "identifier=npm:@acme/postgres": "postgres",
	} {
		found := h.names("/api/v1/search?sort=name&" + query)
		if listed := strings.Join(h.pages(query, 1), " "); listed != found || strings.ReplaceAll(listed, "@acme/", "") != want {
			t.Errorf("%s: the list has %q, the search %q, want %q", query, listed, found, want)
		}
	}

	for _, sort := range []string{"name", "updated", "installs", "score"} {
		if index, store := h.pages("platform=linux&sort="+sort, 1), h.pages("sort="+sort, 1); !slices.Equal(index, store) {
			t.Errorf("by %s: %v with the index, %v with the store", sort, index, store)
		}
	}

	if got := h.names("/api/v1/servers?cursor=" + cursor(`{"o":"name","n":"acme/a","f":{"p":"pypi"}}`)); got != "@acme/postgres-backup" {
		t.Errorf("a cursor of an older hub gives %q", got)
	}

	doc := h.openAPI()
	parameters := fmt.Sprint(doc.at("paths", "/api/v1/servers", "get")["parameters"])

	for _, facet := range core.Facets {
		if !strings.Contains(parameters, "name:"+string(facet)+" ") {
			t.Errorf("the list lacks the filter %s", facet)
		}
	}
}

// TestLongFilteredList: a filtered list goes on where a search ends.
func TestLongFilteredList(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "sends thousands of requests")

	h := newHub(t, nil)

	var want []string

	for i := range core.MaxSearch + 150 {
		name := fmt.Sprintf("io.github.%s/n%04d", []string{"a", "b", "a", "b", "a", "b", "a", "b", "a", "c"}[i%10], i)
		importServer(t, h.store, core.NewID(), name)

		if i%10 != 9 {
			want = append(want, name)
		}
	}

	h.registry.Changed()
	slices.Sort(want)

	const query = "publisher=io.github.a,io.github.b"

	until(t, "all are indexed", func() bool {
		return h.do("GET", "/api/v1/search?limit=1", "", nil, "Mcpm-Command", "search").json(t)["total"] == float64(core.MaxSearch+150)
	})

	if got := h.pages(query, 100); !slices.Equal(got, want) {
		t.Errorf("%d servers, want %d", len(got), len(want))
	}
}
