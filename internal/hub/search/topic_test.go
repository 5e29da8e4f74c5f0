package search_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/hub/search"
)

func TestNamePrefixNeedsMatchingDescription(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.add("io.github.anna/tides-bridge", "Determines if a string is a palindrome", packaged("official", ""))
	f.add("io.github.bert/ocean-tides", "Tides for any harbor", packaged("official", ""))
	must(t, f.Reindex(t.Context()))

	for text, want := range map[string]string{
		"tides":        "io.github.bert/ocean-tides",
		"tides-bridge": "io.github.anna/tides-bridge",
	} {
		if p := f.page(search.Query{Text: text}); first(p) != want {
			t.Errorf("%q finds %s, want %s first", text, names(p), want)
		}
	}
}
