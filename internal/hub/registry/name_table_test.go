package registry

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestNameTableIsASortedSet(t *testing.T) {
	t.Parallel()

	random := rand.New(rand.NewPCG(1, 2))
	word := func() (w string) {
		for range 1 + random.IntN(3) {
			w += string("abA-"[random.IntN(4)])
		}

		return w
	}

	var all []core.Name

	table := &nameTable{starts: []int32{0}}

	for range 200 {
		added := []core.Name{core.Name(word() + "/" + word()), core.Name(word() + "/" + word())}
		all = slices.Compact(slices.Sorted(slices.Values(append(all, added...))))
		table = table.with(added)

		text, from := strings.ToLower(word()), core.Name(word())
		want := slices.DeleteFunc(slices.Clone(all), func(n core.Name) bool { return n < from || !strings.Contains(strings.ToLower(string(n)), text) })

		first, next := table.matches(table.position(from), text, 2)
		if rest, _ := table.matches(next, text, len(all)); !slices.Equal(append(first, rest...), want) {
			t.Fatalf("%q from %q: got %v and %v, want %v", text, from, first, rest, want)
		}
	}
}
