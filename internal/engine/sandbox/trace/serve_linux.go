//go:build linux && (amd64 || arm64)

package trace

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// notification is struct seccomp_notif, with space for fields of later kernels.
type notification struct {
	ID         uint64
	Pid, Flags uint32
	Number     uint32
	Arch       uint32
	Pointer    uint64
	Arguments  [6]uint64
	_          [176]byte
}

// response is struct seccomp_notif_resp.
type response struct {
	ID    uint64
	Value int64
	Error int32
	Flags uint32
	_     [104]byte
}

// Server handles the notifications of one sandbox. It runs in process 1 of the sandbox, which may read the memory of
// all others.
type Server struct {
	Saw   func(Attempt)  // Saw is called from one goroutine at a time.
	Quiet []string       // Quiet holds the directories in which only writing and starting programs is reported.
	Names *DNS           // Names has the resolved names. It is nil for none.
	Proxy netip.AddrPort // Proxy is the address of the proxy, which reports its connections itself.
	Mark  string         // Mark, if set, adds details to attempts, and selects the programs whose arguments are reported.

	calls    map[uint32]call
	reported map[Attempt]bool
}

// Serve handles the notifications of the file that Install returned, until the process ends. It lets every call
// continue.
func (s *Server) Serve(fd int) error {
	s.calls, s.reported = tracedCalls(), map[Attempt]bool{}

	for {
		n, err := receive(fd)
		if err != nil {
			return err
		}

		found := s.attempts(n)
		// If the call is no longer pending, its process ID may belong to another process by now.
		if ioctl(fd, unix.SECCOMP_IOCTL_NOTIF_ID_VALID, unsafe.Pointer(&n.ID)) == 0 {
			for _, a := range found {
				s.report(a)
			}
		}

		if err := proceed(fd, n); err != nil {
			return err
		}
	}
}

// receive waits for the next call.
func receive(fd int) (*notification, error) {
	for {
		n := new(notification)

		switch errno := ioctl(fd, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(n)); errno {
		case 0:
			return n, nil
		case unix.EINTR, unix.ENOENT: // The calling process was killed.
		default:
			return nil, fmt.Errorf("system calls: %w", errno)
		}
	}
}

// proceed lets a call continue.
func proceed(fd int, n *notification) error {
	back := response{ID: n.ID, Flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}

	for {
		switch errno := ioctl(fd, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&back)); errno {
		case 0, unix.ENOENT:
			return nil
		case unix.EINTR:
		default:
			return fmt.Errorf("system calls: %w", errno)
		}
	}
}

func ioctl(fd int, request uintptr, arg unsafe.Pointer) unix.Errno {
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), request, uintptr(arg))
	return errno
}

func (s *Server) quiet(a Attempt) bool {
	return a.Path != "" && a.Kind != Write && a.Kind != Execute && slices.ContainsFunc(s.Quiet, func(dir string) bool { return within(a.Path, dir) })
}

func (s *Server) report(a Attempt) {
	switch {
	case s.quiet(a) || s.reported[a] || len(s.reported) > maxAttempts:
		return
	case len(s.reported) == maxAttempts || len(a.Path) > maxPath:
		a = Attempt{Kind: More}
		if s.reported[a] {
			return
		}
	}

	s.reported[a] = true
	s.Saw(a)
}

func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// attempts returns what a call tries to do. Unreadable arguments are ignored: the call itself will fail.
func (s *Server) attempts(n *notification) []Attempt {
	c, ok := s.calls[n.Number]
	if !ok {
		return nil
	}

	if n.Number == unix.SYS_BIND {
		return s.listenAttempt(n)
	}

	if c.addr > 0 {
		return s.connectAttempt(n, c)
	}

	var out []Attempt

	for _, p := range c.places {
		path, ok := s.path(n, p)
		if !ok {
			continue
		}

		kind := p.kind

		if c.flags > 0 {
			flags := n.Arguments[c.flags]
			if c.how {
				flags = 0
				if b := memory(n.Pid, n.Arguments[c.flags], 8); len(b) == 8 {
					flags = binary.LittleEndian.Uint64(b)
				}
			}

			kind = kindOf(flags)
		}

		out = append(out, s.detailed(n, p, Attempt{Kind: kind, Path: path}))
	}

	return out
}

// detailed adds what only a scan needs to know.
func (s *Server) detailed(n *notification, p place, a Attempt) Attempt {
	switch {
	case s.Mark == "":
	case a.Kind == Execute:
		if args := arguments(n.Pid, n.Arguments[p.path+1]); strings.Contains(args, s.Mark) && len(a.Path)+len(args) <= maxPath {
			a.Args = args
		}
	case a.Kind == Read && !s.quiet(a):
		a.By, _ = os.Readlink(fmt.Sprintf("/proc/%d/exe", n.Pid))
	}

	return a
}

// arguments reads the first strings of a list that ends with a null pointer, and joins them with NUL.
func arguments(pid uint32, address uint64) string {
	var all [][]byte

	for list := memory(pid, address, 8*maxArgs); len(list) >= 8; list = list[8:] {
		text, _, ok := bytes.Cut(memory(pid, binary.NativeEndian.Uint64(list), unix.PathMax), []byte{0})
		if !ok {
			break
		}

		all = append(all, text)
	}

	return string(bytes.Join(all, []byte{0}))
}

// listenAttempt reports a TCP port that the process chose.
func (s *Server) listenAttempt(n *notification) []Attempt {
	if s.Mark == "" {
		return nil
	}

	at := inetAddress(memory(n.Pid, n.Arguments[1], int(min(n.Arguments[2], unix.SizeofSockaddrInet6))))
	if at.Port() == 0 || !isTCP(n.Pid, int32(n.Arguments[0])) {
		return nil
	}

	return []Attempt{{Kind: Listen, Host: at.Addr().String(), Port: fmt.Sprint(at.Port())}}
}

// kindOf returns the kind for the flags of open(2).
func kindOf(flags uint64) Kind {
	switch {
	case flags&unix.O_PATH != 0:
		return Look
	case flags&unix.O_ACCMODE != unix.O_RDONLY, flags&(unix.O_CREAT|unix.O_TRUNC) != 0, flags&unix.O_TMPFILE == unix.O_TMPFILE:
		return Write
	}

	return Read
}

// path returns the absolute path in an argument. An empty path means an open file, which was reported before.
func (s *Server) path(n *notification, p place) (string, bool) {
	text := memory(n.Pid, n.Arguments[p.path], unix.PathMax)

	end := bytes.IndexByte(text, 0)
	if end <= 0 {
		return "", false
	}

	path := string(text[:end])
	if filepath.IsAbs(path) {
		return filepath.Clean(path), true
	}

	dir := fmt.Sprintf("/proc/%d/cwd", n.Pid)
	if p.dir != here {
		if fd := int32(n.Arguments[p.dir]); fd != unix.AT_FDCWD {
			dir = fmt.Sprintf("/proc/%d/fd/%d", n.Pid, fd)
		}
	}

	base, err := os.Readlink(dir)
	if err != nil || !filepath.IsAbs(base) {
		return "", false
	}

	return filepath.Join(base, path), true
}

// memory reads up to most bytes from the memory of a process.
func memory(pid uint32, address uint64, most int) []byte {
	if address == 0 {
		return nil
	}

	page := os.Getpagesize()

	out := make([]byte, 0, min(most, page))
	for len(out) < most {
		from := address + uint64(len(out))
		buf := make([]byte, min(most-len(out), page-int(from%uint64(page)))) // The next page may not be mapped.
		local := []unix.Iovec{{Base: &buf[0], Len: uint64(len(buf))}}

		got, err := unix.ProcessVMReadv(int(pid), local, []unix.RemoteIovec{{Base: uintptr(from), Len: len(buf)}}, 0)
		if err != nil || got <= 0 {
			return out
		}

		out = append(out, buf[:got]...)
		if most == unix.PathMax && bytes.IndexByte(buf[:got], 0) >= 0 {
			return out
		}
	}

	return out
}

// connectAttempt reports a connection without the proxy, or to a Unix socket.
func (s *Server) connectAttempt(n *notification, c call) []Attempt {
	size := min(n.Arguments[c.addr+1], unix.SizeofSockaddrUnix)

	b := memory(n.Pid, n.Arguments[c.addr], int(size))
	if len(b) < 8 {
		return nil
	}

	if binary.NativeEndian.Uint16(b) == unix.AF_UNIX {
		if path, _, _ := bytes.Cut(b[2:], []byte{0}); filepath.IsAbs(string(path)) {
			return []Attempt{{Kind: Write, Path: filepath.Clean(string(path))}}
		}

		return nil
	}

	at := inetAddress(b)

	addr, port := at.Addr(), at.Port()
	if port == 0 || (port == 53 && addr.IsLoopback()) || at == s.Proxy {
		return nil
	}

	return []Attempt{{Kind: Connect, Host: s.Names.Of(addr), Port: fmt.Sprint(port)}}
}

// inetAddress parses a struct sockaddr_in or sockaddr_in6. It returns the zero value for anything else.
func inetAddress(b []byte) netip.AddrPort {
	switch {
	case len(b) >= 8 && binary.NativeEndian.Uint16(b) == unix.AF_INET:
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:8])), binary.BigEndian.Uint16(b[2:]))
	case len(b) >= 24 && binary.NativeEndian.Uint16(b) == unix.AF_INET6:
		return netip.AddrPortFrom(netip.AddrFrom16([16]byte(b[8:24])).Unmap(), binary.BigEndian.Uint16(b[2:]))
	}

	return netip.AddrPort{}
}
