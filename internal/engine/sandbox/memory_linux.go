//go:build linux && (amd64 || arm64)

package sandbox

import (
	"context"
	"os"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/cgroup"
	"github.com/mcphub/mcphub/internal/lib/idle"
)

// memoryInterval is the time between two checks of a sandbox's memory. In that time, a process can fill about 100 MiB per
// processor.
const memoryInterval = 50 * time.Millisecond

// watchMemory ends the sandbox if its processes together use more memory than allowed.
func watchMemory(control *os.File, st *setup) {
	go idle.ReleaseMemory(context.Background())

	var census cgroup.Census

	processes := census.Processes
	if st.processes != nil {
		processes = st.processes
	}

	for range time.Tick(memoryInterval) {
		if used := census.UsedMemory(processes()); used > st.Limits.Memory {
			stopSandbox(control, "it used %d MiB of memory; the limit is %d MiB", used>>20, st.Limits.Memory>>20)
		}
	}
}
