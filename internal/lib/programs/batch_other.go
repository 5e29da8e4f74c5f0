//go:build !windows

package programs

import "os/exec"

// quoteForBatch does nothing, because only Windows has batch files.
func quoteForBatch(*exec.Cmd) {}
