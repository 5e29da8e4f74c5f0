package strtable_test

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/strtable"
)

func TestTableAgreesWithAMap(t *testing.T) {
	t.Parallel()

	var (
		table strtable.Table
		added []string
	)

	numbers := map[string]int{}
	random := rand.New(rand.NewPCG(1, 2))

	for n := range 300_000 { // So many strings include some with the same hash.
		s := strings.Repeat(strconv.Itoa(random.IntN(200_000)), random.IntN(5))

		want, known := numbers[s]
		if got, ok := table.Find(s); ok != known || (ok && got != want) {
			t.Fatalf("Find(%q) = %d, %t, want %d, %t", s, got, ok, want, known)
		}

		if got := table.Append(s); got != n {
			t.Fatalf("Append(%q) = %d, want %d", s, got, n)
		}

		numbers[s] = n
		added = append(added, s)
	}

	for n, want := range added {
		if got := table.At(n); got != want {
			t.Fatalf("At(%d) = %q, want %q", n, got, want)
		}
	}
}

func TestSnapshotStaysWhileTheTableGrows(t *testing.T) {
	t.Parallel()

	var (
		table strtable.Table
		wg    sync.WaitGroup
	)

	for n := range 100 {
		table.Append(strconv.Itoa(n))
		list := table.Snapshot()

		wg.Go(func() {
			if list.Len() != n+1 || list.At(n) != strconv.Itoa(n) {
				t.Errorf("snapshot %d has %d strings, and ends with %q", n, list.Len(), list.At(n))
			}
		})
	}

	wg.Wait()
}

func TestPackKeepsTheValues(t *testing.T) {
	t.Parallel()

	want := [3]string{"one", "", "three"}
	got := want
	strtable.Pack(&got[0], &got[1], &got[2])

	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
