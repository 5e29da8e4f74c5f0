// Package idle makes a process that mostly waits as small as it can be. Go keeps 4 MiB of garbage before it collects, and returns
// freed memory only slowly. mcpm has two such processes for each server.
package idle

import (
	"context"
	"runtime"
	"runtime/debug"
	"time"
)

const (
	interval = time.Second

	quietBytes      = 256 << 10 // A process that allocates more in one interval is at work.
	worthwhileBytes = 512 << 10 // Less garbage is not worth a collection.

	// smallHeap is the size up to which a process is smaller without a first collection, whose own data takes over 1 MiB.
	smallHeap = 5 << 19
)

// ReleaseMemory returns unused memory to the system whenever the process has finished some work, until ctx ends.
func ReleaseMemory(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()

	var (
		stats runtime.MemStats
		seen  activity
	)

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		runtime.ReadMemStats(&stats)

		if !seen.hasSettled(stats.TotalAlloc) {
			continue
		}

		if stats.TotalAlloc > smallHeap {
			runtime.GC() // Pools give up their buffers only at the second collection.
			debug.FreeOSMemory()
		}

		ReleaseCode()
	}
}

// activity has the total of allocated bytes at two moments.
type activity struct {
	lastTick    uint64
	lastRelease uint64
}

// hasSettled reports whether to release memory now, given the bytes that the process has ever allocated.
func (a *activity) hasSettled(allocated uint64) bool {
	quiet := allocated-a.lastTick < quietBytes
	a.lastTick = allocated

	if !quiet || allocated-a.lastRelease < worthwhileBytes {
		return false
	}

	a.lastRelease = allocated

	return true
}
