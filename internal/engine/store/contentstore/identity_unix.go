//go:build unix

package contentstore

import (
	"io/fs"
	"syscall"
)

// identity returns a number for a file, whatever its name, and how many names it has; 0 and 1 if that is unknown.
func identity(_ string, info fs.FileInfo) (file, names uint64) {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return s.Ino, uint64(s.Nlink)
	}

	return 0, 1
}
