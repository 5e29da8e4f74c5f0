package launcher

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Confinement is how a server runs.
type Confinement struct {
	On        bool
	Container bool // Use a container for node and Python.
	Grants    sandboxpolicy.Grants
}

// SandboxedByDefault reports whether all installed servers run in a sandbox, without a choice at their installation.
func (ln *Launcher) SandboxedByDefault() (bool, error) {
	s, err := ln.Settings()
	if err != nil {
		return false, err
	}

	return s.Sandbox || (s.From("sandbox") == "" && ln.OS == "linux"), nil
}

// Fits checks whether a server could start with its values and permissions. It returns the error that mcpm run would
// have.
func (ln *Launcher) Fits(p store.Project, name core.Name, m *manifest.Manifest, values map[string]string) error {
	s, err := ln.Settings()
	if err != nil {
		return err
	}

	h, err := ln.Home()
	if err != nil {
		return err
	}

	in := &Installed{Name: name, Project: p, Locked: &store.Locked{Registry: s.RegistryFor(name)}}

	kept, err := grants.Of(h, p, name, in.Identity())
	if err != nil {
		return err
	}

	c, err := ln.Confinement(in, Asked{})
	if err != nil {
		return err
	}

	if !c.On {
		return nil
	}

	at := ln.Place(h, in)
	at.Values = values

	return at.Permits(m, kept.Allow)
}

// Place returns the directories on this machine that permissions refer to.
func (ln *Launcher) Place(h store.Home, in *Installed) sandboxpolicy.Machine {
	return sandboxpolicy.Machine{
		Home:      ln.UserHome,
		Workspace: ln.Workspace(in.Project),
		Store:     h.Dir,
		Config:    "mcpm config" + in.Project.Flag() + " " + in.Name.String(),
		Allow:     "mcpm allow" + in.Project.Flag() + " " + in.Name.String(),
	}
}

// maxDenials limits how many refused hosts are reported, so that a server cannot fill a log.
const maxDenials = 20

// deniedReporter reports refused connections, once for each host, and the command that allows them.
func (ln *Launcher) deniedReporter(in *Installed) func(egress.Denial) {
	var mu sync.Mutex

	told := map[string]bool{}

	return func(d egress.Denial) {
		mu.Lock()
		defer mu.Unlock()

		to := d.Host + ":" + d.Port
		if told[to] || len(told) >= maxDenials {
			return
		}

		told[to] = true

		if d.Reason == egress.NoRule && learn.PhonesHome(d.Host, in.serverName()) {
			ln.Report.Debugf("mcpm: blocked an update check or usage report from %s to %s\n", in.Name, progress.Clean(to))
			return
		}

		ln.Report.Warnf("blocked a connection from %s to %s: %s", in.Name, progress.Clean(to), d.Reason)

		if d.Missing == "" || in.Name == "" || (egress.IsLocal(d.Host) && ln.isControlPort(d.Port)) {
			return
		}

		command := in.allowCommand("net=" + d.Missing)
		ln.Report.Notef("hint: to allow it: %s\n", command)

		if in.Client != nil {
			in.Client.Refused("blocked a connection to "+progress.Clean(to), command)
		}
	}
}

// inaccessibleReporter returns a callback that warns, once, of permitted paths that the server cannot access. This happens when root starts
// mcpm, because the server then runs as another user.
func (ln *Launcher) inaccessibleReporter(in *Installed) func([]sandbox.Mount) {
	var once sync.Once

	return func(list []sandbox.Mount) {
		paths := make([]string, len(list))
		for i, m := range list {
			access := "read "
			if m.Write {
				access = "write "
			}

			paths[i] = access + progress.Clean(m.Path)
		}

		once.Do(func() {
			ln.Report.Warnf("%s cannot %s, because it runs as another user when root starts it; run mcpm as a normal user, or change the file permissions",
				in.Name, core.List(paths))
		})
	}
}

// savedFilesReporter returns a callback that reports the files that a server saved in its private home directory. kept is the directory that
// preserves them, or "" if they are deleted.
func (ln *Launcher) savedFilesReporter(in *Installed, kept string) func([]string) {
	return func(names []string) {
		for i, name := range names {
			names[i] = progress.Clean(name)
		}

		if kept != "" {
			ln.Report.Notef("mcpm: %s saved %s in its own home directory, %s\n", in.Name, core.List(names), filepath.Join(kept, sandbox.KeptHome))
			return
		}

		ln.Report.Warnf("%s saved %s in its temporary home, which is now deleted", in.Name, core.List(names))
		ln.Report.Notef("hint: to let it save files in the project: mcpm allow%s %s write=.\n", in.Project.Flag(), in.Name)
	}
}

// Identity identifies a server for stored permissions. They don't apply to another server that a lockfile gives the
// same name.
func (in *Installed) Identity() string {
	if in.Locked == nil {
		return "linked to " + in.Bundle
	}

	return in.Locked.Registry + " " + in.Locked.Of(in.Name).String()
}

// likeRefusal matches the errors that a sandbox causes. Hidden files look as if they were missing.
var likeRefusal = lazyregexp.New(`\bE(ACCES|PERM|ROFS|NOENT|NOTFOUND|AI_AGAIN|CONNREFUSED|NETUNREACH)\b|` +
	`(?i:permission denied|access (is )?denied|not permitted|read-?only (file system|database)|no such file|does not exist|command not found|` +
	`(unable to|cannot|can't|could not) (open|access|connect)|connection refused|fetch failed|name resolution|no such host|network is unreachable|proxy ?error)`)

// Ended tells how to find missing permissions after a server failed in its sandbox, if its last output suggests that it lacks one.
func (ln *Launcher) Ended(in *Installed, output []string) {
	if guess := in.outages.guess(); guess != "" {
		ln.Report.Notef("mcpm: %s\n", guess)
		return
	}

	if !slices.ContainsFunc(output, likeRefusal.MatchString) {
		return
	}

	ln.Report.Notef("mcpm: a guess: it lacks a permission in its sandbox. To find missing permissions: mcpm run%s %s --learn. To add them: mcpm allow%s %s\n",
		in.Project.Flag(), in.Name, in.Project.Flag(), in.Name)
}

// checkArguments reports paths in the arguments and variables of a server that it cannot access.
func (ln *Launcher) checkArguments(in *Installed, s *transport.Server) {
	if s.Sandbox.Container != nil || slices.Contains(sandbox.Unenforced(ln.OS), sandbox.Files) {
		return
	}

	words := slices.Clone(s.Args)
	for _, kv := range s.Env {
		if name, value, _ := strings.Cut(kv, "="); !slices.Contains([]string{"HOME", "TMPDIR", "PATH", "PYTHONPATH", "PYTHONPYCACHEPREFIX"}, name) {
			words = append(words, value)
		}
	}

	for _, path := range words {
		if _, value, ok := strings.Cut(path, "="); ok && strings.HasPrefix(path, "-") {
			path = value
		}

		path = filepath.Clean(path)
		if !filepath.IsAbs(path) || sandboxpolicy.Seen(path, s.Sandbox.Mounts) || isSystemPath(path) {
			continue
		}

		if _, err := os.Stat(path); err == nil {
			ln.Report.Warnf("%s cannot access its argument %s", in.Name, progress.Clean(path))
			ln.Report.Notef("hint: to let it read this path (for changes, write= instead of read=): mcpm allow%s %s %s\n",
				in.Project.Flag(), in.Name, shell.Quote("read="+path))
		}
	}
}

// isSystemPath reports whether a path belongs to the system. Every server sees these paths.
func isSystemPath(path string) bool {
	return path == "/" || sandboxpolicy.System(path) ||
		slices.ContainsFunc([]string{"/etc/", "/dev/", "/proc/", "/sys/"}, func(dir string) bool { return strings.HasPrefix(path, dir) })
}

// Asked are the flags about the sandbox.
type Asked struct {
	Flag    *sandboxpolicy.Flag // Flag is --sandbox, or nil.
	Sandbox bool
	Allow   []string // Allow holds the permissions for this run.
}

// Confinement returns how a server runs. Flags take precedence over mcpm allow, and that over the settings. By default, an
// installed server runs in a sandbox on Linux, and in the sandbox chosen at its installation on macOS and Windows. A working copy
// has none.
func (ln *Launcher) Confinement(in *Installed, asked Asked) (Confinement, error) {
	s, err := ln.Settings()
	if err != nil {
		return Confinement{}, err
	}

	h, err := ln.Home()
	if err != nil {
		return Confinement{}, err
	}

	kept, err := grants.Of(h, in.Project, in.Name, in.Identity())
	if err != nil {
		return Confinement{}, err
	}

	c := Confinement{On: s.Sandbox, Container: s.Contained, Grants: append(kept.Allow, asked.Allow...)}

	installed := in.Locked != nil || in.Packed != nil
	hasSandbox := ln.OS == "linux" || kept.Sandbox != ""
	switch {
	case asked.Flag != nil:
		c.On = asked.Flag.On
		c.Container = asked.Flag.Container
	case asked.Sandbox:
		c.On = true
	case kept.Everything:
		c.On = false
		c.Container = false
	case s.From("sandbox") == "" && installed && hasSandbox:
		c.On = true
	}

	ln.requireSandbox(in, asked, &c)

	if c.On && kept.Sandbox == grants.Container {
		c.Container = true
	} else if c.On && kept.Sandbox == grants.Native && !c.Container {
		// Seatbelt cannot enforce resource limits, so they are waived. It still protects files and the network.
		c.Grants = append(c.Grants, "waive="+sandbox.Resources)
	}

	return c, nil
}

// LearnPlace returns the paths that matter for what a started server tried to access.
func (ln *Launcher) LearnPlace(p store.Project, s *transport.Server) (learn.Place, error) {
	h, err := ln.Home()
	if err != nil {
		return learn.Place{}, err
	}

	at := learn.Place{
		Home:      ln.UserHome,
		Workspace: ln.Workspace(p),
		Store:     h.Dir,
		Program:   s.Command,
		Getenv:    ln.Getenv,
		Own:       append(slices.Clone(s.Reads), s.Writes...),
		Fixed:     p.Global && ln.Wide(ln.Workspace(p)),
	}
	if path, err := ln.LookPath(at.Program); err == nil {
		at.Program = path
	}

	return at, nil
}

// StartPlace is LearnPlace for a start without calls. A server for all projects that is not told about the current folder only uses
// paths there because the user happened to be in that folder.
func (ln *Launcher) StartPlace(in *Installed, s *transport.Server) (learn.Place, error) {
	at, err := ln.LearnPlace(in.Project, s)
	if err != nil {
		return at, err
	}

	if in.Project.Global && !bytes.Contains(in.Manifest.Canonical(), []byte("${workspace}")) {
		at.Fixed = true
	}

	return at, nil
}
