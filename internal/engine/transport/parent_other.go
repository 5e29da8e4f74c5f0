//go:build unix && !linux

package transport

import "syscall"

// dieWithParent does nothing, since these systems have no such feature. The server notices that its stdin closes.
func dieWithParent(*syscall.SysProcAttr) {}
