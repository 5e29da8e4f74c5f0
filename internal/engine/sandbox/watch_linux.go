//go:build linux && (amd64 || arm64)

package sandbox

import (
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
)

const (
	answerTime = time.Minute // answerTime limits how long a connection waits for the user.
	settleTime = time.Second // settleTime lets a port begin to listen, and shows whether other processes of the sandbox use it.

	firstPicked, lastPicked = 32768, 60999 // A new network namespace picks free ports from this range.
)

// portWatch notices how the processes of a sandbox use localhost. It runs in the init process and decides nothing: a
// forwarder only leads to the proxy, which checks each connection, and only the parent can open a port of the machine. So a
// process gains nothing by changing an address after it was read.
type portWatch struct {
	control  *os.File
	direct   *directPorts
	fallBack func()        // fallBack starts to report refused connections afterwards, if calls cannot be watched.
	waiting  chan struct{} // waiting limits the connections that wait for the parent.

	mu        sync.Mutex
	forwarded map[netip.AddrPort]bool
	bound     map[uint16]*boundPort
	picks     bool // A process has let the kernel pick a port.
}

// boundPort is a port that a process has named in bind(2).
type boundPort struct {
	process  string
	internal bool
}

func newPortWatch(control *os.File, d *directPorts, st *setup) *portWatch {
	return &portWatch{
		control: control, direct: d, fallBack: sync.OnceFunc(func() { d.reportRefused(st.Inside) }),
		waiting: make(chan struct{}, maxPorts), forwarded: map[netip.AddrPort]bool{}, bound: map[uint16]*boundPort{},
	}
}

// serve handles the notifications of the kernel. fd is -1 if there are none.
func (w *portWatch) serve(fd int) error {
	if fd < 0 {
		w.fallBack()
		return nil
	}

	return trace.ServeSockets(fd, w.saw, w.fallBack)
}

func (w *portWatch) saw(s trace.Socket) (wait func()) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if s.Bind {
		w.sawBind(s)
		return nil
	}

	port, addr := s.At.Port(), egress.Local4
	if s.At.Addr().Is6() {
		addr = egress.Local6
	}

	if b := w.bound[port]; b != nil && b.process != s.Process {
		b.internal = true
	}

	at := netip.AddrPortFrom(addr, port)
	if (s.At != at && !s.At.Addr().IsUnspecified()) || !w.leadsNowhere(at) {
		return nil
	}

	select {
	case w.waiting <- struct{}{}:
		return func() {
			w.forward(at, w.askParent(at))
			<-w.waiting
		}
	default:
		return nil
	}
}

// leadsNowhere reports whether a connection is not meant for anything in the sandbox. The caller holds w.mu.
func (w *portWatch) leadsNowhere(at netip.AddrPort) bool {
	switch port := at.Port(); {
	case port == 0 || port == dnsPort || port == w.direct.Proxy.Port() || w.forwarded[at]:
		return false
	case slices.Contains(w.direct.numbers, int(port)): // These ports lead to the proxy, but only over IPv4.
		return at.Addr().Is6()
	case w.forwarded[netip.AddrPortFrom(egress.Local4, port)] || w.forwarded[netip.AddrPortFrom(egress.Local6, port)]:
		return true
	}

	inside, err := egress.Listening(at.Port())

	return err == nil && len(inside) == 0
}

// askParent returns the host under which the proxy lets a connection pass, or "".
func (w *portWatch) askParent(at netip.AddrPort) string {
	answer, theirs, err := os.Pipe()
	if err != nil {
		return ""
	}
	defer answer.Close()

	sendMessage(w.control, message{Connects: at}, theirs)
	theirs.Close()

	_ = answer.SetReadDeadline(time.Now().Add(answerTime))
	host, _ := io.ReadAll(answer)

	return string(host)
}

// forward passes the connections to an address on to the proxy.
func (w *portWatch) forward(at netip.AddrPort, host string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if host == "" || w.forwarded[at] || len(w.forwarded) >= 2*maxPorts {
		return
	}

	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at))
	if err != nil {
		return // A process of the sandbox has taken the port meanwhile.
	}

	w.forwarded[at] = true

	go (&egress.TransparentProxy{Proxy: w.direct.Proxy, Host: func(netip.AddrPort) string { return host }}).Serve(l)
}

// sawBind tells the parent about a port if it listens a moment later. The caller holds w.mu.
func (w *portWatch) sawBind(s trace.Socket) {
	port := s.At.Port()
	if port == 0 {
		w.picks = w.picks || s.At.Addr() != egress.Local6 // Libraries bind to this address to find out whether IPv6 works.
		return
	}

	if b := w.bound[port]; b != nil {
		b.process = s.Process // A parent may have checked that the port is free for its child.
		return
	}

	if len(w.bound) >= maxPorts {
		return
	}

	// Programs let the kernel pick a free port, and then pass its number to a helper.
	b := &boundPort{process: s.Process, internal: w.picks && port >= firstPicked && port <= lastPicked}
	w.bound[port] = b

	time.AfterFunc(settleTime, func() {
		w.mu.Lock()
		defer w.mu.Unlock()

		delete(w.bound, port)

		ours := w.forwarded[netip.AddrPortFrom(egress.Local4, port)] || w.forwarded[netip.AddrPortFrom(egress.Local6, port)] ||
			slices.Contains(w.direct.numbers, int(port)) || port == w.direct.Proxy.Port()
		if inside, _ := egress.Listening(port); len(inside) > 0 && !ours {
			sendMessage(w.control, message{Listener: Listener{Port: int(port), Internal: b.internal}}, nil)
		}
	})
}
