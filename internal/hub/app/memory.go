package app

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	memoryFloor = 64 << 20 // memoryFloor is the smallest limit, so that small hubs rarely collect garbage.
	memorySlack = 24 << 20 // memorySlack is the most garbage that may accumulate, in addition to a quarter of the live heap.
	memoryEvery = time.Second
	memoryGrow  = 1000 // memoryGrow is GOGC for the time until the limit is set.
)

// limitMemory keeps garbage between a quarter and half of the live heap, instead of Go's default of 100%. It lowers the limit slowly,
// because returning much memory to the system stalls requests. It does nothing if GOGC or GOMEMLIMIT is set.
func limitMemory() (stop func()) {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return func() {}
	}

	debug.SetGCPercent(memoryGrow) // The limit is reached first.

	ctx, cancel := context.WithCancel(context.Background())

	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(memoryEvery) //nolint:forbidigo // It starts before the store is open.
		defer tick.Stop()

		var last int64

		for {
			limit := max(memoryLimit(readMemory()), last-last/8)
			if limit > last+last/16 || limit < last-last/16 { // Setting the limit stops all goroutines for a moment.
				debug.SetMemoryLimit(limit)
				last = limit
			}

			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	})

	return func() { cancel(); wg.Wait() }
}

// memoryLimit returns the limit for a live heap of the given size, plus the other memory that the Go runtime uses.
func memoryLimit(live, other int64) int64 {
	return max(memoryFloor, live+live/4+min(live/5, memorySlack)) + other
}

// readMemory returns the bytes that the last collection left in the heap, and those that Go uses besides it.
func readMemory() (live, other int64) {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)

	n := func(i int) int64 { return int64(sample[i].Value.Uint64()) }

	return n(0), max(0, n(1)-n(2)-n(3)-n(4))
}
