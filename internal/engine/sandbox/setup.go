package sandbox

import (
	"errors"
	"net/netip"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/notify"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
)

const (
	setupTime  = 30 * time.Second // setupTime is the limit for everything before the program starts.
	maxMessage = 16 << 10
)

// setup is passed to the init process, in a memory file because the environment contains secrets.
type setup struct {
	Spec
	UID, GID         int
	AsRoot           bool // The parent runs as root, so the process runs as the user "nobody".
	Proxy            bool
	Trace            bool               // Report what the process tries.
	WatchPorts       bool               // Report how the process uses localhost.
	serveWatch       func(fd int) error // serveWatch handles the notifications for WatchPorts.
	Quiet            []string           // Quiet holds the directories whose reads are not reported.
	Mark             string             // Mark is a copy of Learn.Mark.
	ReportUnsaved    bool               // Report the files that are deleted with the home directory.
	proxyAt          netip.AddrPort
	names            *trace.DNS // names is the DNS server, or nil.
	Checks           []pathCheck
	Bwrap            bool           // Bubblewrap creates the sandbox.
	OwnUserNamespace bool           // The container has its own user namespace, which counts its processes.
	MappedMounts     map[string]int // MappedMounts holds the file numbers of granted paths that are open mounts, see openMappedMounts.
	Remapped         bool           // The parent maps the owners of granted paths in the container, see remapMounts.
	Relayed          bool           // The parent may run on another kernel, and is reached through stdin and stdout.
	Scratch          string         // Scratch is the directory of a sandbox without namespaces.
	Landlock         int            // Landlock is the ABI version that a sandbox without namespaces uses.
	Readable         []string       // Readable holds the machine's paths that a sandbox without namespaces can read.
	hosts            string         // hosts has further lines for /etc/hosts.
	local            []netip.Addr   // local holds the addresses of the sandbox's localhost, if they are not the usual ones.
	processes        func() []int   // processes lists the sandbox's processes. If it is nil, all visible processes count.
	serveBroker      func(fd int, observe func(*notify.Call)) error
	Volumes          []string // Volumes holds the in-memory directories for the volumes of an image.
}

// message is sent from the init process to the parent. With Listens or Connects it carries a file.
type message struct {
	Listens, Ready bool
	Attempt        *trace.Attempt
	Connects       netip.AddrPort `json:",omitzero"` // Connects asks for the host that an address leads to. The file is for the answer.
	Listener       Listener       `json:",omitzero"`
	Error          string         // Error says why the program was not started.
	Unsupported    bool           // Error is about a feature that the machine lacks.
	Killed         string         // Killed is the exceeded limit for which the sandbox was ended.
	Unsaved        []string
	Ended          bool // Ended comes with Code in containers, so that the engine need not be asked.
	Code           int
}

// pathCheck identifies a file. The init process uses it to check that the engine, which resolves links itself, mounted
// the granted file, or hid the hidden one.
type pathCheck struct {
	Path     string
	Dev, Ino uint64
	Hidden   bool // The path must not be this file.
	Write    bool
	source   string // source is the granted path on this machine.
}

// proxyListener returns the functions that observe the proxy.
func (s *Spec) proxyListener() egress.Observer {
	l := egress.Observer{Denied: s.Denied, Permits: s.Permits, Opens: s.Opens, Unreachable: s.Unreachable}
	if s.Learn != nil {
		l.Passed = s.Learn.Passed
	}

	return l
}

// failure returns the reason why the program was not started, or nil if the message is about something else.
func (m message) failure() error {
	switch {
	case m.Unsupported:
		return &unsupportedError{m.Error}
	case m.Error != "":
		return errors.New(m.Error)
	}

	return nil
}

// needsProxy reports whether connections of the process go through the proxy, which also reports the refused ones.
func (s *Spec) needsProxy() bool {
	openContainer := s.Container != nil && s.Container.Open
	reportsDenials := s.Denied != nil && !openContainer

	return len(s.Network) > 0 || s.Learn != nil || reportsDenials
}

// unsupportedError is an error of the init process about a missing feature.
type unsupportedError struct{ text string }

func (e *unsupportedError) Error() string { return e.text }

// Unwrap returns ErrUnsupported.
func (e *unsupportedError) Unwrap() error { return ErrUnsupported }
