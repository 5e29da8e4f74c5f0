//go:build linux && (amd64 || arm64)

package sandbox

import (
	"testing"

	"github.com/landlock-lsm/go-landlock/landlock"
	"golang.org/x/sys/unix"
)

// TestHandled: each version of Landlock restricts everything that it supports for files and scopes, and nothing else.
func TestHandled(t *testing.T) {
	const first = landlock.AccessFSSet(unix.LANDLOCK_ACCESS_FS_REFER - 1)

	const (
		refer, truncate, ioctl = unix.LANDLOCK_ACCESS_FS_REFER, unix.LANDLOCK_ACCESS_FS_TRUNCATE, unix.LANDLOCK_ACCESS_FS_IOCTL_DEV
		scopes                 = unix.LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET | unix.LANDLOCK_SCOPE_SIGNAL
	)
	for i, want := range []struct {
		files  landlock.AccessFSSet
		scopes landlock.ScopedSet
	}{
		{first, 0}, {first | refer, 0}, {first | refer | truncate, 0}, {first | refer | truncate, 0}, {first | refer | truncate | ioctl, 0},
		{first | refer | truncate | ioctl, scopes}, {first | refer | truncate | ioctl, scopes}, {first | refer | truncate | ioctl, scopes},
		{first | refer | truncate | ioctl, scopes}, {first | refer | truncate | ioctl, scopes}, {first | refer | truncate | ioctl, scopes},
	} {
		if got := landlockConfig(i + 1); got.HandledAccessFS != want.files || got.Scoped != want.scopes || got.HandledAccessNet != 0 {
			t.Errorf("version %d: %v", i+1, got)
		}
	}
}
