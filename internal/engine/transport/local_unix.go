//go:build unix

package transport

import (
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"golang.org/x/sys/unix"
)

var forwarded = []os.Signal{
	syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGCONT,
}

// child is a running process.
type child struct {
	pid     int
	group   bool
	release func()
}

// start starts cmd in a new process group, so that signals also reach the processes that the server starts. At a
// terminal it stays in the group of mcpm, in which it gets Ctrl-C directly and can read the keyboard.
func start(cmd *exec.Cmd, in *os.File) (*child, error) {
	group := !isTerminal(in)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: group}
	dieWithParent(cmd.SysProcAttr)

	if err := cmd.Start(); err != nil {
		return nil, err
	}

	c := &child{pid: cmd.Process.Pid, group: group}
	if group {
		c.release, _ = sandbox.KeepGroup(c.pid) // Without it, only the server itself is ended if mcpm dies.
	}

	return c, nil
}

func (c *child) forward(sig os.Signal) {
	s, ok := sig.(syscall.Signal)
	if !ok {
		return
	}

	if c.group {
		_ = syscall.Kill(-c.pid, s)
		return
	}

	if s != syscall.SIGINT && s != syscall.SIGQUIT && s != syscall.SIGCONT { // The terminal sends these to the whole group.
		_ = syscall.Kill(c.pid, s)
	}
}

// cleanUp ends processes that the server left running.
func (c *child) cleanUp() {
	if !c.group {
		return
	}

	_ = syscall.Kill(-c.pid, syscall.SIGTERM)
	for range 20 {
		if syscall.Kill(-c.pid, 0) != nil {
			break
		}

		time.Sleep(25 * time.Millisecond)
	}

	_ = syscall.Kill(-c.pid, syscall.SIGKILL)
	if c.release != nil {
		c.release()
	}
}

func exitCode(p *os.ProcessState) int {
	if w, ok := p.Sys().(syscall.WaitStatus); ok && w.Signaled() {
		return 128 + int(w.Signal())
	}

	return p.ExitCode()
}

func isTerminal(f *os.File) bool {
	_, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	return err == nil
}
