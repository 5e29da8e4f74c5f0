package search

import (
	"math"
	"testing"
)

// TestCrowd: of two servers that are equally near to a query, the one that is less near to everything else comes first.
// Between servers, only the cosine counts.
func TestCrowd(t *testing.T) {
	t.Parallel()

	all := []concept{newConcept([]float32{0, 1, 0}, nil), newConcept([]float32{0, 0, 1}, nil)}
	question := []float32{1, 0, 0}
	plain, popular := []float32{0.8, 0, -0.6}, []float32{0.8, 0.6, 0}

	near := func(v []float32, asked bool) float64 {
		c := hubness([][]float32{v}, all)

		p, q := adjustDocument(v, c), adjustQuery(question, asked)
		for name, v := range map[string][]float32{"placed": p, "aimed": q} {
			if size := math.Sqrt(cosine(v, v)); math.Abs(size-1) > 1e-5 {
				t.Errorf("%s has length %v, want 1", name, size)
			}
		}

		return similarity(cosine(p, q), asked)
	}
	for _, c := range []struct {
		server []float32
		asked  bool
		want   float64
	}{{plain, true, 0.8}, {popular, true, 0.8 - hubnessWeight*0.3}, {plain, false, 0.8}, {popular, false, 0.8}} {
		if got := near(c.server, c.asked); math.Abs(got-c.want) > 1e-5 {
			t.Errorf("%v, asked %v: %v, want %v", c.server, c.asked, got, c.want)
		}
	}

	if got := hubness([][]float32{plain}, nil); got != 0 {
		t.Errorf("without concepts the crowd is %v, want 0", got)
	}
}
