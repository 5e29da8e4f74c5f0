package paths

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Identity returns a text that stays the same when a directory is renamed, and that no copy of it has. It is "" if the file system
// does not tell. The time of creation is a part of it, because a new directory often gets the inode of a deleted one.
func Identity(dir string) string {
	var info unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_INO|unix.STATX_BTIME, &info); err != nil {
		return ""
	}

	if info.Mask&unix.STATX_BTIME == 0 || info.Btime.Sec == 0 {
		return ""
	}

	return fmt.Sprintf("%d-%d.%d", info.Ino, info.Btime.Sec, info.Btime.Nsec)
}
