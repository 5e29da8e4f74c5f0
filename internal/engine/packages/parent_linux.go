package packages

import (
	"os/exec"
	"syscall"
)

// dieWithParent makes the kernel kill the program if mcpm dies. The caller must lock the thread that starts the program
// until it ends, since the kernel treats the thread as the parent.
func dieWithParent(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM} }
