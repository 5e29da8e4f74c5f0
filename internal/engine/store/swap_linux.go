package store

import (
	"errors"

	"golang.org/x/sys/unix"
)

// swap exchanges two files atomically.
func swap(a, b string) error {
	err := unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE)
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOSYS) { // The file system or the kernel does not support the call.
		return errors.ErrUnsupported
	}

	return err
}
