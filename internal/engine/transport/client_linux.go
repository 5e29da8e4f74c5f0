package transport

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// clientProcess is the process at the other end of mcpm's stdin or stdout, or nil if it is unknown.
type clientProcess struct {
	pid       int
	pidfd     int       // pidfd is readable when the process has ended.
	identity  string    // identity is the program and arguments, by which a copy of the process is recognized.
	pipes     []pipeEnd // pipes lists the pipes that the client has open. A socket pair has none.
	confirmed bool      // The client still had its end after confirmDelay.
	lostOnce  bool      // The client lacked its end at the last check.
}

// pipeEnd is the other end of a pipe of mcpm.
type pipeEnd struct {
	name  string // name is a text such as "pipe:[4711]", as in /proc.
	write bool
}

// confirmDelay is the time in milliseconds until a client is checked again. A shell that starts a pipeline holds both ends for a
// moment, and must not be taken for the client.
const confirmDelay = 1000

// findClient searches the ancestors of mcpm for the client. If several hold the other end, the outermost one is the client, and
// the others inherited it. Only ancestors count, because other processes, such as the previous command of a pipeline, may exit
// before the answer arrives.
func findClient(ends [2]int) *clientProcess {
	for _, fd := range ends {
		if pid := socketPeer(fd); pid > 0 {
			return newClient(pid, nil)
		}
	}

	pipes := pipesOf(ends)
	if len(pipes) == 0 {
		return nil
	}

	found := 0

	for pid := os.Getppid(); pid > 1; pid = parentOf(pid) {
		if hasPipeOpen(pid, pipes) {
			found = pid
		}
	}

	return newClient(found, pipes)
}

func newClient(pid int, pipes []pipeEnd) *clientProcess {
	if pid <= 1 || pid == os.Getpid() {
		return nil
	}

	c := &clientProcess{pid: pid, pipes: pipes, identity: processIdentity(pid), confirmed: len(pipes) == 0}

	var err error
	if c.pidfd, err = unix.PidfdOpen(pid, 0); err != nil {
		return nil
	}

	return c
}

func (c *clientProcess) close() {
	if c != nil {
		_ = unix.Close(c.pidfd)
	}
}

func (c *clientProcess) pollable() int32 {
	if c == nil {
		return -1
	}

	return int32(c.pidfd)
}

// pause returns the milliseconds until the next check, or -1 for none.
func (c *clientProcess) pause() int {
	if c == nil || c.confirmed {
		return -1
	}

	return confirmDelay
}

// gone always returns false: the pidfd reports the end.
func (c *clientProcess) gone() bool { return false }

// stillConnected reports whether the client still holds its end. A process that is being killed loses its files before
// its pidfd reports the end, so it is checked twice.
func (c *clientProcess) stillConnected() bool {
	if c == nil || c.confirmed {
		return true
	}

	if hasPipeOpen(c.pid, c.pipes) {
		c.confirmed = true
		return true
	}

	second := c.lostOnce
	c.lostOnce = true

	return !second
}

// successor returns the copy of the client that lives on if the client has turned itself into a daemon, or nil. The copy must have
// the same program and arguments, since other children only inherited the pipes by accident.
func (c *clientProcess) successor() *clientProcess {
	if c == nil || len(c.pipes) == 0 {
		return nil
	}

	all, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range all {
		pid, err := strconv.Atoi(filepath.Base(dir))
		if err == nil && pid != c.pid && processIdentity(pid) == c.identity && hasPipeOpen(pid, c.pipes) {
			return newClient(pid, c.pipes)
		}
	}

	return nil
}

// socketPeer returns the process that created the socket pair of a file, or 0. Node.js uses socket pairs for child
// processes.
func socketPeer(fd int) int {
	if fileTypeOf(fd) != unix.S_IFSOCK {
		return 0
	}

	made, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil || made.Pid <= 0 || startTime(int(made.Pid)) > startTime(os.Getpid()) { // A peer that started after mcpm has a reused process ID.
		return 0
	}

	return int(made.Pid)
}

// pipesOf returns the other ends of those files that are anonymous pipes.
func pipesOf(ends [2]int) []pipeEnd {
	var out []pipeEnd

	for i, fd := range ends {
		name, err := os.Readlink(fmt.Sprintf("/proc/self/fd/%d", fd))
		if err == nil && strings.HasPrefix(name, "pipe:") {
			out = append(out, pipeEnd{name: name, write: i == 0})
		}
	}

	return out
}

// hasPipeOpen reports whether a process has one of these ends open. It returns false for processes of other users.
func hasPipeOpen(pid int, pipes []pipeEnd) bool {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)

	list, _ := os.ReadDir(dir)
	for _, f := range list {
		name, err := os.Readlink(dir + f.Name())
		if err != nil {
			continue
		}

		for _, p := range pipes {
			if p.name != name {
				continue
			}

			needs := fs.FileMode(0o400) // The mode of the link is that of the open file.
			if p.write {
				needs = 0o200
			}

			if info, err := os.Lstat(dir + f.Name()); err == nil && info.Mode()&needs != 0 {
				return true
			}
		}
	}

	return false
}

// processIdentity returns the program and the arguments of a process.
func processIdentity(pid int) string {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))

	return program + "\x00" + string(args)
}

func parentOf(pid int) int { return int(procStatField(pid, 4)) }

// startTime returns when a process started, in ticks since the boot.
func startTime(pid int) uint64 { return procStatField(pid, 22) }

// procStatField returns a numeric field of /proc/PID/stat, counted from 1 as in proc_pid_stat(5), or 0 if the process has ended.
func procStatField(pid, field int) uint64 {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0
	}

	// The second field is the name, which may contain spaces, so split after it. fields then starts with the third field.
	fields := strings.Fields(string(data[strings.LastIndexByte(string(data), ')')+1:]))
	if len(fields) < field-2 {
		return 0
	}

	n, _ := strconv.ParseUint(fields[field-3], 10, 64)

	return n
}
