package launcher

import (
	"context"
	_ "embed"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

//go:embed precompile.py
var precompileScript string

// starting counts the servers between Precompile and its stop.
var starting atomic.Int32

// Precompile speeds up the first start of a Python server, almost half of which is compiling its modules: another process
// compiles them on another processor. Call it right before the start, and call stop when the server has answered. If anything
// fails, the server compiles its modules itself.
func (ln *Launcher) Precompile(ctx context.Context, s *transport.Server) (stop func()) {
	var compiler *transport.Server

	if 2*int(starting.Add(1)) <= runtime.GOMAXPROCS(0) { // It also compiles modules that are not needed, so it only uses a spare processor.
		compiler = ln.compilerFor(s)
	}

	if compiler == nil {
		return func() { starting.Add(-1) }
	}

	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})

	go func() {
		defer close(ended)

		conn, err := transport.Open(ctx, compiler, io.Discard, "", nil)
		if err != nil {
			return
		}

		<-ctx.Done()
		conn.Kill()
	}()

	return func() {
		cancel()
		<-ended
		starting.Add(-1)
	}
}

// compilerFor returns the process that compiles the modules of a server, or nil if it needs none.
func (ln *Launcher) compilerFor(s *transport.Server) *transport.Server {
	code := s.Python
	if code.Module == "" || (s.Sandbox != nil && s.Sandbox.Container != nil) {
		return nil
	}

	if compiled, _ := os.ReadDir(code.Cache); len(compiled) > 0 {
		return nil
	}

	compiler := &transport.Server{
		Command: s.Command,
		Args:    []string{"-I", "-S", "-B", "-c", precompileScript, code.Tree, code.Cache, code.Module},
		Env:     []string{"SYSTEMROOT=" + ln.Getenv("SYSTEMROOT")}, // Python needs it on Windows.
		Reads:   slices.Clone(s.Reads),
		Writes:  []string{code.Cache},
	}
	if s.Sandbox == nil {
		return compiler
	}

	// The server can put links into its cache, so the compiler needs a sandbox, too. It gets none of the server's permissions.
	h, err := ln.Home()
	if err != nil {
		return nil
	}

	at := sandboxpolicy.Machine{Home: ln.UserHome, Store: h.Dir, Getenv: ln.Getenv, LookPath: exec.LookPath}

	err = at.Confine(&manifest.Manifest{}, compiler, nil, nil)
	if err != nil {
		return nil
	}

	return compiler
}
