//go:build !linux

package packages

import "os/exec"

// dieWithParent does nothing, since these systems have no such feature.
func dieWithParent(*exec.Cmd) {}
