package vec

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestSame: the assembly gives the same results as the plain loop for every length, and never accesses memory outside
// of the vectors.
func TestSame(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))

	for n := range 300 {
		a, all := make([]int8, n), make([]int8, 20*n)
		x, y := make([]float32, n), make([]float32, n+1)

		for i := range a {
			a[i] = int8(r.IntN(255) - 127)
			if n%7 == 0 {
				a[i] = -127
			}

			x[i], y[i] = r.Float32()-.5, r.Float32()-.5
		}

		for i := range all {
			all[i] = int8(r.IntN(255) - 127)
			if n%7 == 0 {
				all[i] = -127
			}
		}

		y[n] = float32(math.NaN())

		for count := range 20 {
			places, got, want := make([]int32, count), make([]int32, count+1), make([]int32, count+1)
			for i := range places {
				places[i] = r.Int32N(20)
			}

			DotEach(a, all, places, got)
			dotEach(a, all, places, want)

			if !slices.Equal(got, want) {
				t.Errorf("%d vectors of %d bytes: %v, want %v", count, n, got, want)
			}
		}

		if got, want := Dot(x, y), dot(x, y); !(math.Abs(float64(got-want)) < 1e-5) {
			t.Errorf("%d numbers: %g, want %g", n, got, want)
		}
	}
}

func TestAddScaled(t *testing.T) {
	for n := range 40 {
		v := make([]float32, n)
		got := slices.Repeat([]float32{1}, n+8)
		want := slices.Clone(got)

		for i := range v {
			v[i] = float32(i)
			want[i] += 0.5 * float32(i)
		}

		AddScaled(got, v, 0.5)

		if !slices.Equal(got, want) {
			t.Errorf("%d numbers: %v, want %v", n, got, want)
		}
	}
}
