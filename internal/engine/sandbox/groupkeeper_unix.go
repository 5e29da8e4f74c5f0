//go:build darwin || (linux && (amd64 || arm64))

package sandbox

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/lib/idle"
)

const (
	groupKeeperName = "mcpm-group-keeper"
	termTimeout     = 3 * time.Second // termTimeout is the time to exit after SIGTERM, before SIGKILL.
	termPoll        = 25 * time.Millisecond
)

// KeepGroup ends a process group that has no sandbox when this program dies: it sends SIGTERM and then SIGKILL. A
// separate process waits for that. Call release when the group has ended.
func KeepGroup(group int) (release func(), err error) {
	if !initCalled {
		return nil, errors.New("the program did not call sandbox.Init")
	}

	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}

	theirs, life, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer theirs.Close()

	keeper := &exec.Cmd{
		Path: exe, Args: []string{groupKeeperName, strconv.Itoa(group)}, Env: []string{}, Dir: "/", Stdin: theirs,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true}, // A new session survives the signals that kill this program.
	}
	if err := keeper.Start(); err != nil {
		life.Close()
		return nil, err
	}

	return func() {
		_, _ = life.Write([]byte{1})
		_ = life.Close()

		go func() { _ = keeper.Wait() }()
	}, nil
}

// runGroupKeeper is the process that waits for the end of the parent.
func runGroupKeeper() {
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)

	group, err := strconv.Atoi(os.Args[1])
	if err != nil || group <= 1 {
		os.Exit(2)
	}

	idle.ReleaseCode()

	if n, _ := os.Stdin.Read(make([]byte, 1)); n > 0 {
		os.Exit(0)
	}

	_ = syscall.Kill(-group, syscall.SIGTERM)
	for asked := time.Now(); syscall.Kill(-group, 0) == nil && time.Since(asked) < termTimeout; {
		time.Sleep(termPoll)
	}

	_ = syscall.Kill(-group, syscall.SIGKILL)

	os.Exit(0)
}
