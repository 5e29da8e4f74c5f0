package topk_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/search/topk"
)

func TestHeap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		all, most := make([]int, r.IntN(60)), 1+r.IntN(20)
		h := topk.New(most, cmp.Compare[int])

		for i := range all {
			all[i] = r.IntN(40)
			h.Add(all[i])

			if want := slices.Sorted(slices.Values(all[:i+1])); h.Full() != (i+1 >= most) || (h.Full() && h.Worst() != want[most-1]) {
				t.Fatalf("of %v the %d first: full %t", all[:i+1], most, h.Full())
			}
		}

		slices.Sort(all)

		if got, want := h.Sorted(), all[:min(most, len(all))]; !slices.Equal(got, want) {
			t.Fatalf("%v, want %v", got, want)
		}
	}
}
