//go:build !unix

package workspace

import "io/fs"

// trusts always returns true: on these systems, shared directories are not writable by others by default.
func trusts(fs.FileInfo, string) bool { return true }
