// Package trace reports what the process of a sandbox tries to do: which files, programs and hosts it uses. It does not
// change any permission: every system call continues, and the sandbox allows or refuses it as usual.
//
// The kernel reports system calls through seccomp user notifications (seccomp_unotify(2)), which need no privileges and
// no other program. Unlike ptrace, they stop a process only for the selected calls and do not interfere with signals.
// Unlike fanotify, they need no root and also report missing files. A process can change a path after it was read here,
// which does not matter because nothing is decided by it.
package trace

// Kind is the kind of an attempt.
type Kind string

const (
	Look    Kind = "look"    // Check whether a path exists, or its attributes.
	Read    Kind = "read"    // Open a file or directory for reading.
	Write   Kind = "write"   // Open a file for writing, create, rename, change or remove it.
	Execute Kind = "execute" // Start a program.
	Connect Kind = "connect" // Connect to a host without the proxy.
	Lookup  Kind = "lookup"  // Resolve the name of a host.
	Listen  Kind = "listen"  // Bind a TCP port. It is only reported with a mark.
	More    Kind = "more"    // There were more attempts than are reported.
)

// Attempt is something that the process tried. Each is reported once.
type Attempt struct {
	Kind Kind   `json:"kind"`
	Path string `json:"path,omitempty"` // Path is absolute, as the process named it.
	Host string `json:"host,omitempty"`
	Port string `json:"port,omitempty"`

	// The following fields are only set with a mark.
	Args string `json:"args,omitempty"` // Args has the arguments of a program from its name on, separated by NUL, if one has the mark.
	By   string `json:"by,omitempty"`   // By is the path of the program that opened a file.
}

const (
	// maxAttempts says how many are reported, so that a process cannot fill the memory of the parent.
	maxAttempts = 10_000
	maxNames    = 1_000
	// maxPath is in bytes. One path fits into a message of the sandbox.
	maxPath = 2 << 10
	maxArgs = 64
)
