package transport

import "syscall"

// dieWithParent makes the kernel end the child if mcpm dies. Processes that the child started are ended by
// sandbox.KeepGroup.
func dieWithParent(a *syscall.SysProcAttr) { a.Pdeathsig = syscall.SIGTERM }
