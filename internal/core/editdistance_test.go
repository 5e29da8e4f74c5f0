package core_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestEditDistance(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want int
	}{
		{"", "", 0}, {"abc", "abc", 0}, {"postgers", "postgres", 1}, {"githbu", "github", 1},
		{"kuberntes", "kubernetes", 1}, {"abc", "xyz", 3}, {"", "ab", 2}, {"übr", "über", 1}, {"ab", "ba", 1},
	} {
		if got := core.EditDistance(c.a, c.b); got != c.want || core.EditDistance(c.b, c.a) != c.want {
			t.Errorf("%q %q: %d, want %d", c.a, c.b, got, c.want)
		}
	}
}
