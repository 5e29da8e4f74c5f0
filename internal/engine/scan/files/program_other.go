//go:build !unix

package files

import "os/exec"

// endWithChildren keeps the default, which ends only the process itself. Its children have time limits of their own.
func endWithChildren(*exec.Cmd) {}
