package pypi

import (
	"fmt"
	"testing"
)

// BenchmarkResolve locks a package with 100 others, each with 100 releases.
func BenchmarkResolve(b *testing.B) {
	w := world{}

	for i := range 100 {
		for v := range 100 {
			o := offer{python: ">=3.8"}

			for _, next := range []int{2*i + 1, 2*i + 2, i + 7} {
				if next < 100 {
					o.needs = append(o.needs, fmt.Sprintf("p%d>=%d,!=50.1; python_version>='3.8'", next, v/2))
				}
			}

			w[fmt.Sprintf("p%d %d.0", i, v)] = o
		}
	}

	e, _ := serve(b, w)
	e.Fetch.Dir = b.TempDir()

	if _, err := e.Resolve(b.Context(), Package{Name: "p0"}); err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		again := &Engine{Fetch: e.Fetch, Indexes: e.Indexes, Python: e.Python}

		l, err := again.Resolve(b.Context(), Package{Name: "p0"})
		if err != nil || len(l.Packages) != 100 {
			b.Fatalf("%d packages, %v", len(l.Packages), err)
		}
	}
}
