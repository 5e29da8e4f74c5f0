//go:build linux && (amd64 || arm64)

package sandbox

import (
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/cgroup"
)

// memoryInterval says how often the memory of a sandbox is checked. A process can fill about 100 MiB for each processor
// in between.
const memoryInterval = 50 * time.Millisecond

// watchMemory ends the sandbox if its processes together use more memory than allowed.
func watchMemory(control *os.File, limit int64) {
	for range time.Tick(memoryInterval) {
		if used := cgroup.UsedMemory(); used > limit {
			sendMessage(control, message{Killed: fmt.Sprintf("it used %d MiB of memory; the limit is %d MiB", used>>20, limit>>20)}, nil)
			exitInit(128 + int(syscall.SIGKILL))
		}
	}
}
