package launcher

import (
	"errors"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Installed is an installed server.
type Installed struct {
	Name     core.Name
	Project  store.Project
	Locked   *store.Locked // Locked is nil for a linked working copy.
	Manifest *manifest.Manifest
	Bundle   string // Bundle is the directory of its files.

	Published *manifest.Manifest // Published is the manifest as the hub has it. It is nil for a linked working copy.

	Packed *store.Locked // Packed has the files of an unpublished project, as its users would get them.

	Client Client // Client is set before the start, if an application can be asked.

	outages *outages // outages has the hosts that it could not reach since its last start.
}

// Version returns the locked version, or "(linked)" for a working copy.
func (in *Installed) Version() string {
	if in.Locked == nil {
		return "(linked)"
	}

	return in.Locked.Version
}

// Find returns a server from the project's lockfile, or else the global one, and opens its files in the store. It uses
// no network: the lockfile of a cloned repository cannot start anything that was not installed on this machine.
func (ln *Launcher) Find(name core.Name, global bool) (*Installed, error) {
	in, err := ln.Locate(name, global)
	if err != nil {
		return in, err
	}

	if in.Locked == nil {
		return in, nil
	}

	return ln.Open(in.Project, name, in.Locked)
}

// Open returns a locked server with its files in the store.
func (ln *Launcher) Open(p store.Project, name core.Name, e *store.Locked) (*Installed, error) {
	h, err := ln.Home()
	if err != nil {
		return nil, err
	}

	in := &Installed{Name: name, Project: p, Locked: e}
	if in.Manifest, err = h.ManifestOf(name, e); err != nil {
		return nil, in.Wrap(err)
	}

	if err := CheckLocked(name, in.Manifest, e); err != nil {
		return nil, in.Wrap(err)
	}

	in.Published = in.Manifest
	if in.Manifest, err = ln.Packages.Ready(in.Published, e); err != nil {
		return nil, in.Wrap(err)
	}

	if b := e.Bundle(); b != nil {
		dir, added, err := h.OpenBundle(*b)
		if err != nil {
			return nil, in.Wrap(err)
		}

		in.Bundle = dir

		for _, f := range added {
			ln.Report.Debugf("mcpm: %s is in the directory of %s, but not in its bundle\n", f, name)
		}
	}

	return in, nil
}

// Locate is like Find, but does not open the files, which may be damaged or missing. Only a linked server has a manifest.
func (ln *Launcher) Locate(name core.Name, global bool) (*Installed, error) {
	h, err := ln.Home()
	if err != nil {
		return nil, err
	}

	places, err := ln.Scopes(global)
	if err != nil {
		return nil, err
	}

	var near string

	for _, p := range places {
		in, err := ln.Linked(h, p, name)
		if err != nil {
			return in, err
		}

		if in != nil {
			return in, nil
		}

		lock, err := store.ReadLock(p)
		if err != nil {
			return nil, err
		}

		e := lock.Servers[name]
		if e == nil {
			if near == "" {
				near = lock.Closest(name)
			}

			continue
		}

		return &Installed{Name: name, Project: p, Locked: e}, nil
	}

	e := core.Errorf(core.NotFound, "%s is not installed", name)
	if here := places[0]; here.Root != "" {
		if all, err := store.ReadLockfile(here.Lock()); err == nil && all.Servers[name] != nil {
			return nil, core.Errorf(core.NotFound, "%s is in the lockfile of the workspace, but %s does not require it", name, here.Member()).
				WithHint("mcpm install -w %s %s", here.Member(), name)
		}
	}

	if outer, ok := h.Above(places[0], name); ok {
		return nil, e.WithHint("it is installed in %s, which is not this project; add -C %s", outer.Dir, shell.Quote(outer.Dir))
	}

	if near != "" {
		return nil, e.WithHint("did you mean %s?", near)
	}

	if global {
		return nil, e.WithHint("mcpm install -g %s; for the server of this project, omit -g", name)
	}

	return nil, e.WithHint("mcpm install %s", name)
}

// Linked returns the working copy that replaces a server in a project, or nil.
func (ln *Launcher) Linked(h store.Home, p store.Project, name core.Name) (*Installed, error) {
	links, err := h.Links(p)
	if err != nil {
		return nil, err
	}

	if links[name] == "" {
		return nil, nil
	}

	dir := links[name]

	m, _, err := store.ReadManifest(store.Project{Dir: dir})
	if err != nil {
		return nil, err
	}

	if m == nil {
		return nil, core.Errorf(core.NotFound, "%s is linked to %s, which has no mcp.json", name, dir).WithHint("mcpm link --remove %s", name)
	}

	return &Installed{Name: name, Project: p, Manifest: m, Bundle: dir}, nil
}

// Own returns the manifest as it was published or linked. It works for nil.
func (in *Installed) Own() *manifest.Manifest {
	if in == nil {
		return nil
	}

	return in.Manifest
}

// Wrap adds the server to an error about its locked files.
func (in *Installed) Wrap(err error) error {
	k := core.KindOf(err)

	var values *valuesError

	aboutValues := errors.As(err, &values) || errors.Is(err, store.ErrNoProfile)
	aboutFiles := k == core.Integrity || k == core.NotFound

	if in.Locked == nil || aboutValues || !aboutFiles {
		return err
	}

	text := fmt.Sprintf("%s %s: %s", in.Name, in.Locked.Version, err.Error())
	if k == core.Integrity {
		text = fmt.Sprintf("%s %s does not match the lockfile (exit 6)", in.Name, in.Locked.Version)
	}

	e := core.Errorf(k, "%s", text)
	if he, ok := err.(*core.Error); ok {
		e.Issues = he.Issues
		e.Hint = he.Hint
		if k == core.Integrity && len(e.Issues) == 0 {
			e.Issues = []core.Issue{{Message: he.Message}}
		}
	}

	if k == core.NotFound {
		g := ""
		if in.Project.Global {
			g = " -g"
		}

		e.Hint = "mcpm install" + g
	}

	return e
}

// CheckLocked compares the name, version, and tools in a manifest with the lockfile. It fails with Integrity if they
// differ.
func CheckLocked(name core.Name, m *manifest.Manifest, e *store.Locked) error {
	if err := e.Check(name, m); err != nil {
		return err
	}

	got := capability.Fingerprint(manifest.CapabilitiesOf(m))
	if got == e.Tools {
		return nil
	}

	return core.Errorf(core.Integrity, "its tools do not match the lockfile").
		WithIssues([]core.Issue{
			{Message: "its tools do not match the lockfile"}, {Message: "locked    " + progress.Clean(e.Tools)}, {Message: "manifest  " + got},
		}).WithHint("restore mcpm-lock.json from version control")
}

// Lost returns the error about missing files that --offline does not allow to download.
func Lost(name core.Name, version, what string) error {
	return core.Errorf(core.Unavailable, "%s %s: %s is not on this machine, and --offline is set", name, version, progress.Clean(what)).
		WithHint("run it again without --offline")
}

// Needs returns the error about missing values. Remote servers get none from the environment.
func (in *Installed) Needs(missing []manifest.Missing, spec manifest.ServerSpec) error {
	var (
		names  []string
		issues []core.Issue
	)

	for _, m := range missing {
		names = append(names, m.Name)
		if m.Description != "" {
			issues = append(issues, core.Issue{Message: m.Name + ": " + m.Description})
		}
	}

	hint := HowToGive(in.Project, in.Name, in.Manifest, spec, names)
	if i := slices.IndexFunc(values.InputsOf(in.Manifest, spec), func(x values.Input) bool { return x.Name == names[0] && x.FromEnv }); i >= 0 {
		it := "it"
		if len(names) > 1 {
			it = "them"
		}

		hint += "   or set " + it + " in the environment"
	}

	if in.Locked != nil && in.Locked.Of(in.Name).Unlisted() { // For a package without a hub, mcpm only guesses which values are required.
		hint += "; to leave one empty: --set " + shell.Quote(names[0]+"=")
	}

	return core.Errorf(core.Invalid, "%s needs %s", in.Name, core.List(names)).WithIssues(issues).WithHint("%s", hint)
}
