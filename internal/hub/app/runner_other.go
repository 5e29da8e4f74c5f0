//go:build !linux

package app

import (
	"syscall"
)

// endWithHub has nothing to do, since a runner refuses to start here.
func endWithHub() *syscall.SysProcAttr { return nil }
