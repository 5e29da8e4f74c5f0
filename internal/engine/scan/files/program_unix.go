//go:build unix

package files

import (
	"os/exec"
	"syscall"
)

// endWithChildren makes a canceled command end its whole process group: semgrep does its work in a child.
func endWithChildren(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
