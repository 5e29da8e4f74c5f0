package launcher

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// maxNamed limits the files and settings in one reason.
const maxNamed = 5

// Diagnose starts a server that lists too few tools once more, watches what it does, and returns the likely reasons.
func (ln *Launcher) Diagnose(ctx context.Context, in *Installed, a Attempt) (reasons []string) {
	unset, _ := ln.Unset(in.Project, in.Name, in.Manifest) // After an error, this reason is just left out.

	var names []string

	for _, s := range unset {
		if a.Values[s.Name] == "" && s.Default == "" && in.Locked.Options.Settings()[s.Name] == "" {
			names = append(names, s.Name)
		}
	}

	if len(names) > 0 {
		reasons = append(reasons, fmt.Sprintf("Guess: it lacks a value for %s. To set one: mcpm config%s %s", core.Some(names, maxNamed), in.Project.Flag(), in.Name))
	}

	if w := ln.watchStart(ctx, in, a); w != nil && w.report != nil {
		return append(w.reasons(in), reasons...)
	}

	return reasons
}

// Lacking starts a server once more, and returns what the sandbox refused it, as far as mcpm would propose it.
func (ln *Launcher) Lacking(ctx context.Context, in *Installed, a Attempt) manifest.Permissions {
	if w := ln.watchStart(ctx, in, a); w != nil {
		return w.lacking().Permissions
	}

	return manifest.Permissions{}
}

// watched is what a start with a trace shows.
type watched struct {
	*Launched
	seen   learn.Recorder
	at     learn.Place
	report *transport.Report // report is nil if the server did not answer.
}

// watchStart starts a server with a trace. It returns nil if the server cannot be traced, which needs the native sandbox on Linux.
func (ln *Launcher) watchStart(ctx context.Context, in *Installed, a Attempt) *watched {
	c, err := ln.Confinement(in, Asked{})
	if err != nil {
		return nil
	}

	if !c.On || c.Container || ln.OS != "linux" {
		return nil
	}

	cleared, err := Clear(ln.Recalls, in)
	if err != nil {
		return nil
	}

	l, err := ln.Launch(ctx, cleared, a.options(in, c))
	if err != nil {
		return nil
	}

	native := l.Server != nil && l.Server.Sandbox != nil && l.Server.Sandbox.Container == nil
	if !native {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, StartTime)
	defer cancel()

	w := &watched{Launched: l}
	w.seen.Into(l.Server.Sandbox, l.Server.Reads, true)
	sandboxpolicy.RestorePath(l.Server, ln.Getenv("PATH"))

	w.report, _ = transport.Inspect(ctx, l.Server, nil, "mcpm", a.Version) // The start without a trace has reported the error.
	if w.at, err = ln.StartPlace(in, l.Server); err != nil {
		return nil
	}

	w.at.Server = string(in.Locked.Of(in.Name))

	return w
}

func (w *watched) lacking() *learn.Learned {
	return lackingIn(w.seen.Learned(w.at, nil), w.at, w.Server.Sandbox)
}

// reasons returns what the server wrote, and then what it did not get.
func (w *watched) reasons(in *Installed) (reasons []string) {
	s := w.Server

	if w.report.LastLine != "" && len(w.Secrets) == 0 { // The line could contain a secret.
		reasons = append(reasons, "It wrote: "+human.Shorten(w.report.LastLine, maxLastLine))
	}

	sought := slices.DeleteFunc(w.seen.Sought(s.Dir), func(name string) bool {
		_, err := os.Lstat(filepath.Join(s.Dir, name))
		return err == nil || learn.Incidental(name)
	})

	switch {
	case len(sought) == 0:
	case s.Dir == w.at.Workspace:
		reasons = append(reasons, "Guess: it looked for "+core.Some(sought, maxNamed)+", which this project does not have.")
	default:
		reasons = append(reasons, "Guess: it looked for "+core.Some(sought, maxNamed)+" in its working directory. To let it work in the project: "+
			in.allowCommand("write=."))
	}

	if lacking := w.lacking().Allow(); lacking != "" {
		reasons = append(reasons, "Guess: it needs something that the sandbox refused. To allow that: mcpm allow"+in.Project.Flag()+" "+in.Name.String()+lacking)
	}

	return reasons
}

const maxLastLine = 300

// lackingIn returns the permissions among the learned ones that a sandbox does not have.
func lackingIn(l *learn.Learned, at learn.Place, spec *sandbox.Spec) *learn.Learned {
	p := manifest.Permissions{Subprocess: l.Permissions.Subprocess && !spec.Subprocess, Network: &manifest.NetworkPermissions{}}

	for _, f := range l.Permissions.Filesystem {
		path := store.Places{Workspace: at.Workspace, Home: at.Home}.Fill(f.Path)
		if !sandboxpolicy.Writable(path, spec.Mounts) && (f.Access == "write" || !sandboxpolicy.Seen(path, spec.Mounts)) {
			p.Filesystem = append(p.Filesystem, f)
		}
	}

	for _, rule := range cmp.Or(l.Permissions.Network, p.Network).Outbound {
		if !slices.ContainsFunc(l.Hosts, func(h learn.Host) bool { return h.Passed && h.Rule() == rule }) {
			p.Network.Outbound = append(p.Network.Outbound, rule)
		}
	}

	return &learn.Learned{Permissions: p}
}
