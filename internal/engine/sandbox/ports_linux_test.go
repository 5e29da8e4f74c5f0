package sandbox_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"golang.org/x/sys/unix"
)

// portAttempts are further attempts of the hostile server.
var portAttempts = map[string]func(string) (string, error){
	"second": func(addrs string) (string, error) {
		first, second, _ := strings.Cut(addrs, " ")
		_, _ = readPage("http://" + first)

		return readPage("http://" + second)
	},
	"itself": func(addr string) (string, error) {
		if _, err := net.Listen("tcp", "127.0.0.1:"+port(addr)); err != nil {
			return "", err
		}

		return dial("tcp " + addr)
	},
	"knock": func(addr string) (string, error) {
		_, _ = dial("tcp " + addr)
		return forever("")
	},
	"serve": func(arg string) (string, error) {
		addr, helper := strings.CutSuffix(arg, " helper")

		l, err := net.Listen("tcp", addr)
		if err != nil {
			return "", err
		}

		if helper {
			_ = (&exec.Cmd{Path: os.Args[0], Args: []string{os.Args[0], "hostile", "dial", "tcp " + addr}}).Run()
		}

		fmt.Println("ready")

		for {
			c, err := l.Accept()
			if err != nil {
				return "", err
			}

			_, _ = io.WriteString(c, "inside\n")
		}
	},
}

// watched makes a sandbox notice ports, with a user who refuses everything.
func watched(s *sandbox.Spec) *sandbox.Spec {
	s.Permits, s.Denied = func(egress.Denial) bool { return false }, func(egress.Denial) {}
	s.Listening = func(context.Context, sandbox.Listener) bool { return false }

	return s
}

// background runs a server until the test ends.
func background(t *testing.T, s *sandbox.Spec) {
	t.Helper()

	proc, out := begin(t, s)
	t.Cleanup(func() {
		proc.Kill()
		_, _ = proc.Wait()

		out.Close()
	})
}

// TestConnectsToMachine: a connection to a program at localhost of the machine waits for the user's answer, which only
// opens that port, and only as long as it holds.
func TestConnectsToMachine(t *testing.T) {
	p, other := newPlace(t), newPlace(t)
	v4, v6, vacant := port(p.loopback), port(p.loopback6), strconv.Itoa(testenv.Port())

	const always = 1000

	for _, tt := range []struct {
		name, attempt, arg, rule string
		yes                      int64 // yes is how often the user's answer about one of the two ports of p is yes.
		asked, reaches           bool
	}{
		{name: "IPv4", attempt: "page", arg: "http://" + p.loopback, yes: always, asked: true, reaches: true},
		{name: "IPv6", attempt: "page", arg: "http://" + p.loopback6, yes: always, asked: true, reaches: true},
		{name: "by name", attempt: "page", arg: "http://localhost:" + v4, yes: always, asked: true, reaches: true},
		{name: "by name, to IPv6", attempt: "page", arg: "http://localhost:" + v6, yes: always, asked: true, reaches: true},
		{name: "no address", attempt: "page", arg: "http://0.0.0.0:" + v4, yes: always, asked: true, reaches: true},
		{name: "a rule, over IPv6", attempt: "page", arg: "http://[::1]:" + v4, rule: "localhost:" + v4, reaches: true},
		{name: "refused", attempt: "dial", arg: "tcp " + p.loopback, asked: true},
		{name: "no program", attempt: "dial", arg: "tcp 127.0.0.1:" + vacant},
		{name: "its own port", attempt: "itself", arg: p.loopback},
		{name: "its own port, over IPv6", attempt: "itself", arg: "[::1]:" + v4},
		{name: "a packet", attempt: "packet", arg: p.loopback},
		{name: "another loopback address", attempt: "dial", arg: "tcp 127.0.0.2:" + v4},
		{name: "another port after a yes", attempt: "second", arg: p.loopback + " " + other.loopback, yes: always, asked: true, reaches: true},
		{name: "a forwarder without a permission", attempt: "page", arg: "http://" + p.loopback, yes: 1, asked: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var asked atomic.Int64

			s, before := watched(p.spec(tt.attempt, tt.arg)), p.hits()
			s.Network = strings.Fields(tt.rule)
			s.Permits = func(d egress.Denial) bool { return asked.Add(1) <= tt.yes && (d.Port == v4 || d.Port == v6) }

			out, _, err := run(t, s)
			if err != nil || (asked.Load() > 0) != tt.asked || (p.hits() > before) != tt.reaches || other.hits() > 0 {
				t.Errorf("asked %d times, %d and %d connections, error %v: %s", asked.Load(), p.hits()-before, other.hits(), err, out)
			}
		})
	}
}

// TestPortsInOuterSandbox: if the kernel's only listener for system calls is taken, a server still starts, and its
// connections are reported afterwards.
func TestPortsInOuterSandbox(t *testing.T) {
	runtime.LockOSThread() // The thread and its filter end with the test.

	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}

	p, told := newPlace(t), make(chan string, 1)

	fd, err := trace.InstallSockets()
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { unix.Close(fd) })

	go func() { _ = trace.ServeSockets(fd, func(trace.Socket) func() { return nil }, func() {}) }()

	s := watched(p.spec("knock", p.loopback))
	s.Denied = func(d egress.Denial) { told <- d.Missing }
	background(t, s)

	select {
	case got := <-told:
		if got != "localhost:"+port(p.loopback) || p.hits() > 0 {
			t.Errorf("told %q, %d connections", got, p.hits())
		}
	case <-time.After(2 * time.Minute):
		t.Error("its first connection was not reported")
	}
}

// greeting returns the first line that a server sends.
func greeting(host string, port int) (string, error) {
	c, err := net.Dial("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return "", err
	}
	defer c.Close()

	return bufio.NewReader(c).ReadString('\n')
}

// TestOffersPort: a port that a server listens on is reported, and nothing reaches it before a yes.
func TestOffersPort(t *testing.T) {
	p, n := newPlace(t), testenv.Port()

	for _, want := range []sandbox.Listener{{Port: n}, {Port: n + 1, Internal: true}} {
		arg := "127.0.0.1:" + strconv.Itoa(want.Port)
		if want.Internal {
			arg += " helper"
		}

		s, offered := watched(p.spec("serve", arg)), make(chan sandbox.Listener)
		s.Subprocess = true
		s.Listening = func(ctx context.Context, l sandbox.Listener) bool {
			offered <- l

			<-ctx.Done()

			return false
		}
		background(t, s)

		if got := <-offered; got != want {
			t.Errorf("offered %+v, want %+v", got, want)
		}

		if said, err := greeting("127.0.0.1", want.Port); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("before a yes: %q, %v", said, err)
		}
	}
}

// TestPublishes: a permitted port is open on localhost alone, and a server also starts if the port is taken.
func TestPublishes(t *testing.T) {
	p, n := newPlace(t), testenv.Port()
	taken := make(chan error, 1)

	s := watched(p.spec("serve", ":"+strconv.Itoa(n)))
	s.Publish, s.Unpublished = []int{n}, func(_ int, err error) { taken <- err }
	s.Network = []string{"localhost:" + strconv.Itoa(n)} // A forwarder for this rule would lead in a circle.
	background(t, s)

	for _, addr := range []netip.Addr{egress.Local4, egress.Local6} {
		if said, err := greeting(addr.String(), n); said != "inside\n" {
			t.Errorf("%s: %q, %v", addr, said, err)
		}
	}

	if said, err := greeting("127.0.0.2", n); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("at another address of the machine: %q, %v", said, err)
	}

	background(t, s)

	if err := <-taken; !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a port that is taken: %v", err)
	}
}
