//go:build unix

package app

import (
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/mcphub/mcphub/internal/core"
)

// LockDataDir makes sure that one hub has the data directory. The lock ends with the process.
func LockDataDir(dir string) (io.Closer, error) {
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, core.Errorf(core.Unavailable, "cannot write in the data directory %s: %v", dir, err).WithHint("choose another with --data DIR")
	}

	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, core.Errorf(core.Conflict, "another hub uses the data directory %s", dir).WithHint("stop it, or choose another directory with --data DIR")
	}

	return f, nil
}
