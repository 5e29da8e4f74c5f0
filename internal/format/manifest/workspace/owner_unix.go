//go:build unix

package workspace

import (
	"io/fs"
	"os"
	"syscall"
)

// trusts reports whether the mcp.json of a parent directory may include a directory: its owner must be the same or
// root. Otherwise, in a directory such as /tmp, any user could add other users' directories to a workspace.
func trusts(above fs.FileInfo, dir string) bool {
	info, err := os.Stat(dir)
	if err != nil {
		return true
	}

	a, ok1 := above.Sys().(*syscall.Stat_t)
	b, ok2 := info.Sys().(*syscall.Stat_t)

	return ok1 && ok2 && (a.Uid == b.Uid || a.Uid == 0)
}
