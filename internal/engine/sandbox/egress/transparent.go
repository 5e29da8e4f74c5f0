package egress

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"
)

// TransparentProxy lets programs without proxy support reach granted hosts. It runs inside the sandbox, where every
// address from the DNS server leads to it. It asks the proxy for the host behind the address, and forwards the data of
// any protocol.
type TransparentProxy struct {
	Proxy netip.AddrPort
	Host  func(netip.AddrPort) string // Host returns the name for which an address was given out, or the address.

	once  sync.Once
	slots chan struct{}
}

// Serve accepts connections until l is closed.
func (d *TransparentProxy) Serve(l net.Listener) {
	d.once.Do(func() { d.slots = make(chan struct{}, maxConnections) })

	for {
		near, err := l.Accept()
		if err != nil {
			return
		}

		select {
		case d.slots <- struct{}{}:
			go func() {
				defer func() { <-d.slots }()

				d.forward(near)
			}()
		default:
			reset(near)
		}
	}
}

// forward connects an accepted connection with its destination.
func (d *TransparentProxy) forward(near net.Conn) {
	defer near.Close()

	at, ok := near.LocalAddr().(*net.TCPAddr)
	if !ok {
		return
	}

	target := net.JoinHostPort(d.Host(netip.AddrPortFrom(at.AddrPort().Addr().Unmap(), at.AddrPort().Port())), strconv.Itoa(at.Port))
	if strings.ContainsFunc(target, func(r rune) bool { return r <= ' ' || r > '~' }) { // A name can contain any byte.
		reset(near)
		return
	}

	far, err := net.DialTimeout("tcp", d.Proxy.String(), dialTime)
	if err != nil {
		reset(near)
		return
	}
	defer far.Close()

	_ = far.SetDeadline(time.Now().Add(2 * dialTime))
	if _, err := fmt.Fprintf(far, "CONNECT %s HTTP/1.1\r\nHost: %s\r\n\r\n", target, target); err != nil {
		reset(near)
		return
	}

	from := bufio.NewReader(far)

	res, err := http.ReadResponse(from, &http.Request{Method: http.MethodConnect})
	if err != nil || res.StatusCode != http.StatusOK {
		reset(near)
		return
	}

	_ = far.SetDeadline(time.Time{})

	var wg sync.WaitGroup
	wg.Go(func() { copyUntilIdle(far, near, near) })
	wg.Go(func() { copyUntilIdle(near, from, far) })
	wg.Wait()
}

// reset closes a connection so that the client sees a refusal.
func reset(c net.Conn) {
	if t, ok := c.(*net.TCPConn); ok {
		_ = t.SetLinger(0)
	}

	_ = c.Close()
}

// Port returns the port of a rule, or 0 for any.
func (r Rule) Port() int {
	n, _ := strconv.Atoi(r.port)
	return n
}

// Addr returns the address that a rule names, or the zero address.
func (r Rule) Addr() netip.Addr { return r.addr }
