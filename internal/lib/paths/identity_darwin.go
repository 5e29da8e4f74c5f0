package paths

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Identity returns a text that stays the same when a directory is renamed, and that no copy of it has, or "".
func Identity(dir string) string {
	var info unix.Stat_t
	if err := unix.Stat(dir, &info); err != nil {
		return ""
	}

	if info.Btim.Sec <= 0 {
		return ""
	}

	return fmt.Sprintf("%d-%d.%d", info.Ino, info.Btim.Sec, info.Btim.Nsec)
}
