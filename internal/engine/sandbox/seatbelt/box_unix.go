//go:build linux || darwin

package seatbelt

import (
	"crypto/rand"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// Box is a process with its own home directory, and with a proxy as its only access to the network.
type Box struct {
	Command // Run completes the profile and the environment of the Command.
	Home    string
	Kept    string              // Kept is the directory that preserves the home directory, or "" for a temporary one.
	Named   []string            // Named holds the names by which paths were granted, if these are or contain symbolic links.
	Rules   []egress.Rule       // Rules holds the allowed destinations.
	Denied  func(egress.Denial) // Denied is called for each refused connection. It may be nil.
	Permits func(egress.Denial) bool
	Opens   func(address string)

	Unreachable func(host, port string)
}

// Running is the running process of a Box.
type Running struct {
	*Process
	scratch string
	kept    bool
	proxy   net.Listener
}

// Run starts the process. HOME and TMPDIR are a directory that is removed at the end, unless it is kept.
// Granted paths in the user's home
// directory are linked there under the same names.
func (b *Box) Run(in, out, errs *os.File) (*Running, error) {
	r := &Running{scratch: b.Kept, kept: b.Kept != ""}

	var err error
	if r.kept {
		err = os.MkdirAll(b.Kept, 0o700)
	} else {
		r.scratch, err = os.MkdirTemp("", "mcpm-sandbox-*")
	}

	if err != nil {
		return nil, err
	}

	if err := r.start(b, in, out, errs); err != nil {
		r.close()
		return nil, err
	}

	return r, nil
}

func (r *Running) start(b *Box, in, out, errs *os.File) error {
	scratch, err := filepath.EvalSymlinks(r.scratch) // On macOS /var is a link.
	if err != nil {
		return err
	}

	c := b.Command
	p := &c.Profile
	granted := slices.Concat(p.Read, p.Write, b.Named)
	slices.Sort(granted)

	for _, path := range granted {
		if err := linkIntoHome(b.Home, scratch, path); err != nil {
			return err
		}
	}

	for _, path := range slices.Concat(granted, p.Programs, xcodeLinks, []string{c.Path, c.Dir}) {
		p.Links = append(p.Links, linksIn(path)...)
	}

	for i, program := range p.Programs {
		if p.Programs[i], err = filepath.EvalSymlinks(program); err != nil {
			return err
		}
	}

	p.Programs = append(p.Programs, stubTargets(p.Programs)...)
	p.Read = append(resolvePaths(p.Read), p.Programs...)
	p.Write = append(resolvePaths(p.Write), scratch)
	p.Hidden = resolvePaths(p.Hidden)

	if p.Any {
		p.Read = append(p.Read, xcodeReadPaths(append(slices.Clone(xcodeLinks), usualXcode))...)
	}

	for _, rule := range b.Rules {
		if port := rule.LocalPort(); port != "" {
			p.Local = append(p.Local, port)
		}
	}

	c.Env = append(slices.Clone(c.Env), "HOME="+scratch, "TMPDIR="+scratch)
	if c.Dir == b.Home {
		c.Dir = scratch
	}

	if len(b.Rules) > 0 || b.Denied != nil {
		if r.proxy, err = net.Listen("tcp4", "127.0.0.1:0"); err != nil {
			return err
		}
		go egress.New(b.Rules, egress.Observer{Denied: b.Denied, Permits: b.Permits, Opens: b.Opens, Unreachable: b.Unreachable}).Serve(r.proxy)

		c.Env = append(c.Env, egress.Environment(r.proxy.Addr())...)
		p.Proxy = r.proxy.Addr().(*net.TCPAddr).Port
	}

	r.Process, err = Start(&c, in, out, errs)

	return err
}

// Wait is Process.Wait, and removes a temporary home directory.
func (r *Running) Wait() (int, error) {
	defer r.close()
	return r.Process.Wait()
}

func (r *Running) close() {
	if r.proxy != nil {
		r.proxy.Close()
	}

	if !r.kept {
		_ = os.RemoveAll(r.scratch)
	}
}

// linkIntoHome creates a symbolic link in scratch to a granted path below home, under the same relative name.
func linkIntoHome(home, scratch, path string) error {
	rest, ok := paths.Below(home, path)
	if !ok || rest == "" {
		return nil
	}

	root, err := os.OpenRoot(scratch) // An earlier process may have left links.
	if err != nil {
		return err
	}
	defer root.Close()

	for dir := filepath.Dir(rest); dir != "."; dir = filepath.Dir(dir) {
		if to, _ := root.Readlink(dir); to == filepath.Join(home, dir) {
			return nil // A directory above it is linked already.
		}
	}

	if to, _ := root.Readlink(rest); to == path {
		return nil
	}

	if err := root.MkdirAll(filepath.Dir(rest), 0o700); err != nil {
		return err
	}

	if _, err := root.Lstat(rest); err == nil {
		if err := root.Rename(rest, rest+".moved-"+rand.Text()[:6]); err != nil {
			return err
		}
	}

	return root.Symlink(path, rest)
}

// resolvePaths resolves symbolic links. Missing paths stay.
func resolvePaths(paths []string) []string {
	out := make([]string, len(paths))
	for i, path := range paths {
		out[i] = path
		if to, err := filepath.EvalSymlinks(path); err == nil {
			out[i] = to
		}
	}

	return out
}

var framework = regexp.MustCompile(`^(.*/Python\.framework/Versions/[^/]+)/bin/python[0-9.]*$`)

// stubTargets returns the programs that the given programs execute at startup. The python of a macOS framework, for example, is a
// stub for Python.app.
func stubTargets(programs []string) []string {
	var out []string

	for _, p := range programs {
		if m := framework.FindStringSubmatch(p); m != nil {
			out = append(out, m[1]+"/Resources/Python.app/Contents/MacOS/Python")
		}
	}

	return out
}
