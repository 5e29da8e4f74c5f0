package launcher

import (
	"errors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// guesses are the likely causes of errors that many servers end with, and that do not say what to do.
var guesses = []struct {
	output *lazyregexp.Regexp
	cause  string
}{
	{
		lazyregexp.New(`version .(GLIBC|GLIBCXX|CXXABI|OPENSSL)_[\d.]+' not found`),
		"it was built for newer system libraries than this machine has; try an older version of the server, or a newer system",
	},
	{
		lazyregexp.New(`cannot open shared object file|Library not loaded:|Error loading shared library`),
		"this machine lacks a system library; install the package that has the file which the error names",
	},
	{
		lazyregexp.New(`NODE_MODULE_VERSION|compiled against a different Node\.js|Module did not self-register`),
		"it has a native module for another version of Node.js; try the Node.js that its README names",
	},
	{
		lazyregexp.New(`ERR_UNKNOWN_BUILTIN_MODULE|ERR_REQUIRE_ESM|ReferenceError: (fetch|File|crypto|ReadableStream) is not defined`),
		"it needs a newer Node.js",
	},
	{
		lazyregexp.New(`EADDRINUSE|Address already in use`),
		"another program, or another copy of the server, uses its port",
	},
}

// Guess returns the likely cause of a server's error, marked as a guess, or "". It belongs after the error, and changes nothing.
func (in *Installed) Guess(err error) string {
	output := err.Error()

	if e, ok := errors.AsType[*core.Error](err); ok {
		for _, issue := range e.Issues {
			output += "\n" + issue.Message
		}
	}

	for _, g := range guesses {
		if g.output.MatchString(output) {
			return "a guess: " + g.cause
		}
	}

	return in.outages.guess()
}

// guessReadOnlyDir returns a guess for a server that failed to write in a project that it may only read, or "".
func (in *Installed) guessReadOnlyDir(s *transport.Server, e *core.Error) string {
	if s == nil || s.Sandbox == nil || s.Dir == "" {
		return ""
	}

	if s.Dir != in.Project.Dir || sandboxpolicy.Writable(s.Dir, s.Sandbox.Mounts) {
		return ""
	}

	if len(e.Issues) == 0 || !readOnly.MatchString(e.Issues[0].Message) || WritesItself(e) {
		return ""
	}

	return "a guess: it saves files in the project, which it may only read; to allow that: " + in.allowCommand("write=.")
}
