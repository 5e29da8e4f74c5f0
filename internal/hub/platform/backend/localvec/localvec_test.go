package localvec_test

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/conform"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/localvec"
)

func open(t testing.TB, dir string) *localvec.Index {
	t.Helper()

	x, err := localvec.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { x.Close() })

	return x
}

func TestMemory(t *testing.T) {
	conform.Vectors(t, func(t *testing.T) core.Vectors { return open(t, "") })
}

func TestDirectory(t *testing.T) {
	conform.Vectors(t, func(t *testing.T) core.Vectors { return open(t, filepath.Join(t.TempDir(), "new")) })
}

func doc(id string, v ...float32) core.VectorDoc {
	return core.VectorDoc{ID: id, Labels: core.Labels{core.FacetLicense: {"MIT"}}, Parts: [][]float32{v}}
}

func put(t testing.TB, x *localvec.Index, docs ...core.VectorDoc) {
	t.Helper()

	if err := x.Put(context.Background(), docs); err != nil {
		t.Fatal(err)
	}
}

func found(t testing.TB, x *localvec.Index) string {
	t.Helper()

	hits, err := x.Nearest(context.Background(), core.VectorQuery{Vector: []float32{1, 0}, Limit: 1000, Filter: core.Labels{core.FacetLicense: {"MIT"}}})
	if err != nil {
		t.Fatal(err)
	}

	out := ""
	for _, h := range hits {
		out += h.ID + " "
	}

	return out
}

func TestOpenAgain(t *testing.T) {
	dir := t.TempDir()
	x := open(t, dir)
	put(t, x, doc("a", 1, 0), doc("b", 0, 1), doc("c", 1, 1))
	put(t, x, doc("a", -1, 0))

	if err := x.Delete(t.Context(), []string{"b"}); err != nil {
		t.Fatal(err)
	}

	x.Close()

	if got := found(t, open(t, dir)); got != "c a " {
		t.Errorf("got %q, want %q", got, "c a ")
	}
}

// TestBrokenTail: after a crash, all complete records are there, and the file can be extended.
func TestBrokenTail(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "vectors.log")
	x := open(t, dir)
	put(t, x, doc("a", 1, 0))

	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	put(t, x, doc("b", 0, 1))
	x.Close()

	all, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	for cut := len(whole); cut < len(all); cut++ {
		for name, b := range map[string][]byte{"cut": all[:cut], "zeros": append(bytes.Clone(all[:cut]), make([]byte, 100)...), "flipped": flip(all, cut)} {
			if err := os.WriteFile(file, b, 0o600); err != nil {
				t.Fatal(err)
			}

			x := open(t, dir)
			if got := found(t, x); got != "a " {
				t.Fatalf("%s at %d: %q", name, cut, got)
			}

			put(t, x, doc("c", 1, 1))
			x.Close()

			x = open(t, dir)
			if got := found(t, x); got != "a c " {
				t.Fatalf("%s at %d, then put: %q", name, cut, got)
			}

			x.Close()
		}
	}
}

func flip(b []byte, at int) []byte {
	b = bytes.Clone(b)
	b[at] ^= 0x40

	return b
}

// TestForeignFile: an unknown file is replaced by an empty one, because the index can be rebuilt.
func TestForeignFile(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "vectors.log"), []byte("something else entirely"), 0o600); err != nil {
		t.Fatal(err)
	}

	x := open(t, dir)
	put(t, x, doc("a", 1, 0))
	x.Close()

	if got := found(t, open(t, dir)); got != "a " {
		t.Errorf("got %q, want %q", got, "a ")
	}
}

// TestCompacts: the file does not grow forever when the same servers are replaced again and again.
func TestCompacts(t *testing.T) {
	dir := t.TempDir()
	x := open(t, dir)

	for range 300 {
		var docs []core.VectorDoc
		for i := range 10 {
			docs = append(docs, doc(fmt.Sprint(i), 1, 0))
		}

		put(t, x, docs...)
	}

	info, err := os.Stat(filepath.Join(dir, "vectors.log"))
	if err != nil {
		t.Fatal(err)
	}

	if info.Size() > 100_000 {
		t.Errorf("%d bytes for ten servers", info.Size())
	}

	x.Close()

	if got := found(t, open(t, dir)); got != "0 1 2 3 4 5 6 7 8 9 " {
		t.Errorf("got %q, want %q", got, "0 1 2 3 4 5 6 7 8 9 ")
	}
}

// TestCompactsAfterOneRound: the first scans of a catalog replace each server exactly once.
func TestCompactsAfterOneRound(t *testing.T) {
	dir := t.TempDir()
	x := open(t, dir)

	var docs []core.VectorDoc
	for i := range 2000 {
		docs = append(docs, doc(fmt.Sprint(i), 1, 0))
	}

	var sizes []int64

	for range 2 {
		put(t, x, docs...)

		info, err := os.Stat(filepath.Join(dir, "vectors.log"))
		if err != nil {
			t.Fatal(err)
		}

		sizes = append(sizes, info.Size())
	}

	if sizes[1] > sizes[0]*5/4 {
		t.Errorf("the file grew from %d to %d bytes", sizes[0], sizes[1])
	}
}

func FuzzFile(f *testing.F) {
	dir := f.TempDir()
	x := open(f, dir)
	put(f, x, doc("a", 1, 0), doc("b", 0, 1))
	x.Close()

	b, err := os.ReadFile(filepath.Join(dir, "vectors.log"))
	if err != nil {
		f.Fatal(err)
	}

	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "vectors.log"), b, 0o600); err != nil {
			t.Fatal(err)
		}

		x := open(t, dir)
		if _, err := x.Count(t.Context()); err != nil {
			t.Fatal(err)
		}
	})
}

func BenchmarkNearest(b *testing.B) {
	for _, n := range []int{27_000, 100_000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			x := open(b, "")
			r := rand.New(rand.NewPCG(1, 2))
			vector := func() []float32 {
				v := make([]float32, 256)
				for i := range v {
					v[i] = float32(r.NormFloat64())
				}

				return v
			}

			for i := 0; i < n; i += 1000 {
				docs := make([]core.VectorDoc, 1000)
				for j := range docs {
					docs[j] = core.VectorDoc{ID: fmt.Sprintf("%08d", i+j), Parts: [][]float32{vector()}}
				}

				put(b, x, docs...)
			}

			q := vector()
			for b.Loop() {
				if _, err := x.Nearest(b.Context(), core.VectorQuery{Vector: q, Limit: 100}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func cosine(a, b []float32) float64 {
	var ab, aa, bb float64
	for i := range a {
		ab, aa, bb = ab+float64(a[i]*b[i]), aa+float64(a[i]*a[i]), bb+float64(b[i]*b[i])
	}

	return ab / math.Sqrt(aa*bb)
}

// TestGroups: a query compares only some of many vectors, and still finds nearly all of the nearest ones, including
// vectors that changed after the clusters were computed.
func TestGroups(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	near := func(to []float32, noise float64) []float32 {
		v := make([]float32, 64)
		for i := range v {
			v[i] = float32(noise * r.NormFloat64())
			if to != nil {
				v[i] += to[i]
			}
		}

		return v
	}

	topics := make([][]float32, 200)
	for i := range topics {
		topics[i] = near(nil, 1)
	}

	dir := t.TempDir()
	x := open(t, dir)
	have := map[string][]float32{}
	change := func(from, to int) {
		var docs []core.VectorDoc

		for i := from; i < to; i++ {
			d := doc(fmt.Sprint(i), near(topics[r.IntN(len(topics))], .7)...)
			have[d.ID] = d.Parts[0]
			docs = append(docs, d)
		}

		put(t, x, docs...)
	}
	change(0, 9000)
	change(0, 500)
	change(9000, 10000)

	var gone []string
	for i := 700; i < 900; i++ {
		gone = append(gone, fmt.Sprint(i))
		delete(have, gone[len(gone)-1])
	}

	if err := x.Delete(t.Context(), gone); err != nil {
		t.Fatal(err)
	}

	for _, again := range []bool{false, true} {
		if again {
			x.Close()
			x = open(t, dir)
		}

		for start := time.Now(); x.Groups() == 1; time.Sleep(time.Millisecond) {
			if time.Since(start) > time.Minute {
				t.Fatal("no groups were made")
			}
		}

		found, all := 0, 0

		for range 50 {
			q := near(topics[r.IntN(len(topics))], .7)

			hits, err := x.Nearest(t.Context(), core.VectorQuery{Vector: q, Limit: 20})
			if err != nil || len(hits) != 20 {
				t.Fatal(len(hits), err)
			}

			scores := make([]float64, 0, len(have))
			for _, v := range have {
				scores = append(scores, cosine(q, v))
			}

			slices.Sort(scores)

			for i, h := range hits {
				v, ok := have[h.ID]
				if !ok || math.Abs(cosine(q, v)-h.Score) > .02 || (i > 0 && h.Score > hits[i-1].Score) {
					t.Fatalf("%v after %v, whose cosine is %f", h, hits[:i], cosine(q, v))
				}

				if h.Score >= scores[len(scores)-20]-.01 {
					found++
				}

				all++
			}
		}

		if found < all*95/100 {
			t.Errorf("%d of the %d nearest were found; read again: %v", found, all, again)
		}
	}
}
