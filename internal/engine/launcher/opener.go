package launcher

import (
	_ "embed"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// These modules send the address of a page to the sandbox's proxy. They work without the permission to start programs.
var (
	//go:embed opener/opener.cjs
	nodeOpener string
	//go:embed opener/webbrowser.py
	pythonOpener string
)

// provideOpener replaces the ways in which a server opens a page: Node.js starting xdg-open, Python's webbrowser, and xdg-open
// itself. The sandbox has no display, so these would fail without a trace.
func (ln *Launcher) provideOpener(s *transport.Server) error {
	if s.Sandbox.Container != nil || ln.OS == "windows" {
		return nil
	}

	command := "curl --silent --fail --proxy \"$http_proxy\" http://" + egress.PagesHost + "/ --data-raw"

	switch sandboxpolicy.RuntimeOf(s.Command) {
	case "node":
		module, err := ln.provideDir(s.Sandbox, "opener.cjs", nodeOpener)
		if err != nil {
			return err
		}

		s.Args = append([]string{"--require", module}, s.Args...)
		command = shell.QuotePOSIX(s.Command) + " " + shell.QuotePOSIX(module)
	case "python":
		module, err := ln.provideDir(s.Sandbox, "webbrowser.py", pythonOpener)
		if err != nil {
			return err
		}

		s.Env = withPythonPath(s.Env, filepath.Dir(module))
		command = shell.QuotePOSIX(s.Command) + " " + shell.QuotePOSIX(module)
	}

	if !s.Sandbox.Subprocess {
		return nil
	}

	script, err := ln.provideDir(s.Sandbox, "xdg-open", "#!/bin/sh\nexec "+command+" \"$1\"\n")
	if err != nil {
		return err
	}

	s.Env = withPath(s.Env, filepath.Dir(script))

	if !slices.ContainsFunc(s.Env, func(kv string) bool { return strings.HasPrefix(kv, "BROWSER=") }) {
		s.Env = append(s.Env, "BROWSER="+script)
	}

	return nil
}

// provideDir puts a directory with one program into a sandbox, and returns the program's path.
func (ln *Launcher) provideDir(spec *sandbox.Spec, name, text string) (string, error) {
	path, err := ln.writeProvided(name, text, 0o755)
	if err != nil {
		return "", err
	}

	spec.Mounts = append(spec.Mounts, sandbox.Mount{Path: filepath.Dir(path)})

	return path, os.Chmod(filepath.Dir(path), 0o755) // The server may run as another user.
}

// withPythonPath adds a directory after the packages of a server, and before the standard library.
func withPythonPath(env []string, dir string) []string {
	out := slices.Clone(env)

	for i, kv := range out {
		if strings.HasPrefix(kv, "PYTHONPATH=") {
			out[i] = kv + string(filepath.ListSeparator) + dir
			return out
		}
	}

	return append(out, "PYTHONPATH="+dir)
}
