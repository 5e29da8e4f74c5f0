package transport_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"golang.org/x/sys/unix"
)

// wrappers are the ways in which applications start mcpm. "$@" is the command line of mcpm.
var wrappers = map[string]string{
	"directly":               `exec "$@"`,
	"by a shell":             `"$@"; exit $?`,
	"by a shell in a shell":  `sh -c '"$@"; exit $?' sh "$@"; exit $?`,
	"by another session":     `setsid "$@"; exit $?`,
	"by one that ended soon": `setsid "$@" <&0 & exit 0`,
}

// application is a client that a test can kill. It starts mcpm through a wrapper, with pipes or sockets. Another
// program inherited its end of stdin, so mcpm never sees that end closed.
func application(mode, wrapper string) {
	var theirs, ours [2]*os.File
	for i := range theirs {
		var fds [2]int // A pipe is read at the first one and written at the other.

		err := syscall.Pipe2(fds[:], syscall.O_CLOEXEC)
		if mode == "sockets" {
			fds, err = syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
		}

		if err != nil {
			panic(err)
		}

		theirs[i], ours[i] = os.NewFile(uintptr(fds[i]), "theirs"), os.NewFile(uintptr(fds[1-i]), "ours")
	}

	other := exec.Command("sleep", "60")

	other.ExtraFiles = []*os.File{ours[0], ours[1]}
	if err := other.Start(); err != nil {
		panic(err)
	}

	s := self(os.Getenv("TEST_STARTS"))
	cmd := exec.Command("sh", "-c", wrapper, "sh", s.Command)

	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = s.Env, theirs[0], theirs[1], os.Stderr
	if err := cmd.Start(); err != nil {
		panic(err)
	}

	theirs[0].Close()
	theirs[1].Close()
	fmt.Println(other.Process.Pid)

	lines := bufio.NewScanner(ours[1])
	for lines.Scan() {
		fmt.Println(lines.Text())
	}

	forever()
}

func forever() {
	for {
		time.Sleep(time.Hour)
	}
}

// startApplication returns a running client, and the first line from mcpm or its server.
func startApplication(t *testing.T, mode, wrapper, starts string) (*exec.Cmd, string) {
	t.Helper()
	t.Setenv("TEST_WRAPPER", wrapper)
	t.Setenv("TEST_STARTS", starts)
	app, lines := start(t, mode)

	other, err := strconv.Atoi(<-lines)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = syscall.Kill(other, syscall.SIGKILL) })

	return app, <-lines
}

// TestClientOf: the client is the program at the other end of stdin and stdout, whatever is in between.
func TestClientOf(t *testing.T) {
	for name, wrapper := range wrappers {
		for _, mode := range []string{"pipes", "sockets"} {
			app, got := startApplication(t, mode, wrapper, "who")
			want := strconv.Itoa(app.Process.Pid)

			if mode == "pipes" && name == "by one that ended soon" && got == "0" {
				continue
			}

			if got != want {
				t.Errorf("%s, on %s: it is process %s, want %s", name, mode, got, want)
			}
		}
	}
}

// TestNoClient: a process that may exit before the server has finished does not count as client, such as a shell that
// started mcpm in the background, or the previous command of a pipeline.
func TestNoClient(t *testing.T) {
	s := self("who")
	for _, script := range []string{`echo | "$0" | cat`, `(echo; sleep 0.1) | "$0" | cat`, `nohup "$0" </dev/null 2>&1 | cat`, `"$0" <"$0" | cat`} {
		cmd := exec.Command("sh", "-c", script, s.Command)

		cmd.Env = s.Env
		if out, err := cmd.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != "0" {
			t.Errorf("%s: process %s, %v", script, out, err)
		}
	}
}

// TestKilledClient: a client that is killed exactly when it is checked does not count as a program that only started
// mcpm. Otherwise its end would not be noticed.
func TestKilledClient(t *testing.T) {
	in, theirs, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()

	client := exec.Command("sleep", "60")

	client.Stdout = theirs
	if err := client.Start(); err != nil {
		t.Fatal(err)
	}

	theirs.Close()

	kept := transport.KeepsKilled(in, client.Process.Pid, func() {
		_ = client.Process.Kill()
		_, _ = io.ReadAll(in)
	})
	if !kept {
		t.Error("it is not watched any more")
	}

	_ = client.Wait()
}

// TestEndsWithClient: a server and its child processes exit when the client is killed, even if its end of stdin stays
// open elsewhere and the server ignores signals.
func TestEndsWithClient(t *testing.T) {
	var apps []*exec.Cmd

	left := map[string]int{}

	for name, wrapper := range wrappers {
		for _, mode := range []string{"pipes", "sockets"} {
			if mode == "pipes" && name == "by one that ended soon" {
				continue
			}

			app, said := startApplication(t, mode, wrapper, "run deaf")
			apps = append(apps, app)

			for i, pid := range strings.Fields(said) {
				left[fmt.Sprintf("started %s, on %s: process %d", name, mode, i+1)] = open(t, pid)
			}
		}
	}

	if len(left) != 3*len(apps) {
		t.Fatalf("%d applications have %d processes", len(apps), len(left))
	}

	for _, app := range apps {
		if err := app.Process.Kill(); err != nil {
			t.Fatal(err)
		}
	}

	deadline := time.Now().Add(30 * time.Second)
	for what, handle := range left {
		if !ends(handle, deadline) {
			t.Errorf("%s is left", what)
		}
	}
}

// TestDeafDiesWithParent: a server and its child processes exit when mcpm is killed, even if they ignore signals.
func TestDeafDiesWithParent(t *testing.T) {
	mcpm, lines := start(t, "run deaf")

	pids := strings.Fields(<-lines)
	if len(pids) != 3 {
		t.Fatalf("it says %q", pids)
	}

	server, child := open(t, pids[1]), open(t, pids[2])
	if err := mcpm.Process.Kill(); err != nil {
		t.Fatal(err)
	}

	deadline := time.Now().Add(30 * time.Second)
	if !ends(server, deadline) || !ends(child, deadline) {
		t.Error("the server, or what it started, is left")
	}
}

// open opens a handle for a process, and kills the process at the end of the test.
func open(t *testing.T, text string) int {
	t.Helper()

	pid, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}

	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0)
		_ = unix.Close(fd)
	})

	return fd
}

// ends waits for the end of a process until a deadline.
func ends(handle int, deadline time.Time) bool {
	for {
		fds := []unix.PollFd{{Fd: int32(handle), Events: unix.POLLIN}}
		if n, _ := unix.Poll(fds, int(max(0, time.Until(deadline).Milliseconds()))); n > 0 {
			return true
		}

		if time.Now().After(deadline) {
			return false
		}
	}
}

// linuxMode runs the test binary as a program for these tests.
func linuxMode(mode string) bool {
	switch mode {
	case "pipes", "sockets":
		application(mode, os.Getenv("TEST_WRAPPER"))
	case "who":
		fmt.Println(transport.ClientOf(os.Stdin, os.Stdout))
	case "deaf":
		signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)

		child := self("deaf child")
		cmd := exec.Command(child.Command)

		cmd.Env = child.Env
		if err := cmd.Start(); err != nil {
			panic(err)
		}

		fmt.Println(os.Getppid(), os.Getpid(), cmd.Process.Pid)
		forever()
	case "deaf child":
		signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
		forever()
	default:
		return false
	}

	return true
}
