// Package transport connects MCP clients to servers that mcpm starts or reaches. Local gives a child process the stdin
// and stdout of mcpm, so that data passes unchanged. Bridge makes a remote server (streamable HTTP, or the older HTTP
// with SSE) look like a local one. Inspect asks a server for its capabilities.
package transport

import (
	"io"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Server says how a server is started or reached: a Command for a local one, a URL for a remote one.
type Server struct {
	Name string // If Name is set, it starts the errors about the connection to a remote server.

	Command string
	Args    []string
	Env     []string // Env is the complete environment, "KEY=value".
	Dir     string   // Dir is the working directory. It is "" for that of mcpm.
	Runtime string   // Runtime has the versions of Node.js that the package supports, or is "".

	Transport string
	URL       string
	Headers   map[string]string // Headers may contain secrets, and are never logged.

	AllowHTTP bool // Allow plain http to other machines.

	// Outage returns a sentence about a known outage of a remote server, or "". It is only called after a failure, and may be nil.
	Outage func() string

	// Paths that the sandbox mounts in addition to the granted ones: the files of the server, and its cache of compiled code.
	Reads, Writes []string

	Python PythonCode // Python is set for a package from PyPI.

	// Disposable means that the server keeps nothing, so that Inspect need not wait for its orderly exit.
	Disposable bool

	// Sandbox, if set, has the permissions of a local server. Its Command, Args, Env and Dir are set from the fields
	// above; in a container, only Args and Env are.
	Sandbox *sandbox.Spec

	// Stdout and Stderr, if set, get a copy of what the server writes during Inspect and Explore. They must not fail.
	Stdout, Stderr io.Writer

	// Opened, if set, can wrap the connection of Inspect and Explore before it is used.
	Opened func(*Conn)

	// Replacer, if set, controls the process of a local server. The streams of the server must stay open until it ends.
	Replacer *Replacer
}

// PythonCode says where the modules of a server are.
type PythonCode struct {
	Tree   string
	Cache  string // Cache is the directory of the bytecode.
	Module string // Module is the first one that the server imports.
}

// Remote reports whether the server is reached by URL.
func (s *Server) Remote() bool { return s.URL != "" }

// check returns an error for an invalid remote address, or one to which secrets would be sent unencrypted.
func (s *Server) check() (*url.URL, error) {
	u, err := url.Parse(s.URL)
	if err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http") {
		return nil, core.Errorf(core.Invalid, "the server URL %q must start with http:// or https://", shownURL(s.URL))
	}

	if u.Scheme == "http" && !s.AllowHTTP && !core.Loopback(u.Hostname()) {
		return nil, core.Errorf(core.Forbidden, "%s uses plain http, which others can read and change", u.Host).
			WithHint("use https, or allow it with --allow-http")
	}

	for k, v := range s.Headers {
		if strings.ContainsAny(k+v, "\r\n") {
			return nil, core.Errorf(core.Invalid, "header %q contains a line break", strings.TrimSpace(k))
		}
	}

	return u, nil
}

// shownURL returns the URL of a server without secrets, and without its query, where a key can have any name.
func shownURL(s string) string {
	s, _, _ = strings.Cut(redact.Address(s), "?")
	return s
}
