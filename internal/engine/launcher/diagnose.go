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
	unset, _ := ln.Unset(in.Project, in.Name, in.Manifest) // Each reason is optional.

	var names []string

	for _, s := range unset {
		if a.Values[s.Name] == "" && s.Default == "" && in.Locked.Options.Settings()[s.Name] == "" {
			names = append(names, s.Name)
		}
	}

	if len(names) > 0 {
		reasons = append(reasons, fmt.Sprintf("It has no value for %s. To set one: mcpm config%s %s", core.Some(names, maxNamed), in.Project.Flag(), in.Name))
	}

	c, err := ln.Confinement(in, Asked{})
	if err != nil || !c.On || c.Container || ln.OS != "linux" {
		return reasons
	}

	l, err := ln.Launch(ctx, in.Project, in.Name, in.Manifest, a.options(in, c))
	if err != nil || l.Server == nil || l.Server.Sandbox == nil || l.Server.Sandbox.Container != nil {
		return reasons
	}

	return append(ln.watchStart(ctx, in, l, a.Version), reasons...)
}

// watchStart starts a server with a trace, and describes what it did not get.
func (ln *Launcher) watchStart(ctx context.Context, in *Installed, l *Launched, version string) (reasons []string) {
	s := l.Server

	ctx, cancel := context.WithTimeout(ctx, StartTime)
	defer cancel()

	var seen learn.Recorder
	seen.Into(s.Sandbox, s.Reads, true)

	report, err := transport.Inspect(ctx, s, nil, "mcpm", version)
	at, placeErr := ln.LearnPlace(in.Project, s)

	if err != nil || placeErr != nil {
		return nil
	}

	sought := slices.DeleteFunc(seen.Sought(s.Dir), func(name string) bool {
		_, err := os.Lstat(filepath.Join(s.Dir, name))
		return err == nil || learn.Incidental(name)
	})

	switch {
	case len(sought) == 0:
	case s.Dir == at.Workspace:
		reasons = append(reasons, "It looked for "+core.Some(sought, maxNamed)+", which this project does not have.")
	default:
		reasons = append(reasons, "It looked for "+core.Some(sought, maxNamed)+" in its working directory. To let it work in the project: "+
			in.allowCommand("write=."))
	}

	at.Server = string(in.Name)
	if lacking := lackingIn(seen.Learned(at, nil), at, s.Sandbox).Allow(); lacking != "" {
		reasons = append(reasons, "The sandbox refused it something. To allow that: mcpm allow"+in.Project.Flag()+" "+in.Name.String()+lacking)
	}

	if report.LastLine != "" && len(l.Secrets) == 0 { // The line could contain a secret.
		reasons = append(reasons, "It wrote: "+human.Shorten(report.LastLine, maxLastLine))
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
