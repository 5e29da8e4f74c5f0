//go:build unix

package engine

import (
	"context"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"
)

// slotPoll says how often AcquireSlot checks for a free slot.
const slotPoll = 10 * time.Millisecond

// AcquireSlot limits how many processes of this machine do something at the same time, with file locks at path. Engines
// time out when hundreds of containers start at once. Rootless Podman mixes up the users of containers that are created
// at the same time (podman issue 20107), and refuses to start some of them. Since nothing worse happens without a slot,
// AcquireSlot continues without one if it cannot create the files or ctx ends.
func AcquireSlot(ctx context.Context, path string, many int) (done func()) {
	var files []*os.File

	for i := range many {
		f, err := os.OpenFile(fmt.Sprintf("%s-%d.lock", path, i), os.O_CREATE|os.O_RDWR|syscall.O_NOFOLLOW|syscall.O_CLOEXEC|syscall.O_NONBLOCK, 0o600)
		if err == nil {
			files = append(files, f)
		}
	}

	mine := -1
	for len(files) > 0 && mine < 0 && ctx.Err() == nil {
		mine = slices.IndexFunc(files, func(f *os.File) bool { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil })
		if mine < 0 {
			select {
			case <-ctx.Done():
			case <-time.After(slotPoll * time.Duration(len(files))):
			}
		}
	}

	for i, f := range files {
		if i != mine {
			f.Close()
		}
	}

	if mine < 0 {
		return func() {}
	}

	return func() { files[mine].Close() }
}
