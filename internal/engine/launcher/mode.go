package launcher

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Sandboxes returns the sandboxes in which a server can run, the preferred one first.
//
// On macOS, Seatbelt is preferred to a container. It needs no running engine, and it can hide keys inside an allowed directory,
// which a container cannot do on a case-insensitive disk.
func (ln *Launcher) Sandboxes(m *manifest.Manifest) []grants.Sandbox {
	_, spec, err := ln.Packages.Entry(m, "")
	if err != nil {
		return nil
	}

	if _, image, _ := packages.ImageIn(m, spec); image {
		return []grants.Sandbox{grants.Container}
	}

	if _, runner, _ := manifest.RunnerIn(m, spec); runner || isPortableScript(m, spec) {
		return ln.sandboxesForScripts()
	}

	if isRemoteSpec(spec) && spec.Command == "" {
		return nil
	}

	return []grants.Sandbox{grants.Native}
}

// sandboxesForScripts returns the sandboxes for Node.js and Python. On Linux, a container needs images that the user has chosen.
func (ln *Launcher) sandboxesForScripts() []grants.Sandbox {
	if s, err := ln.Settings(); err == nil && s.Contained {
		return []grants.Sandbox{grants.Container}
	}

	if ln.OS == "linux" {
		return []grants.Sandbox{grants.Native}
	}

	return []grants.Sandbox{grants.Native, grants.Container}
}

// isPortableScript reports whether Node.js or Python starts the same files of a bundle on all systems. Archives may contain modules
// that were compiled for this one.
func isPortableScript(m *manifest.Manifest, spec manifest.ServerSpec) bool {
	archive := spec.Package != nil && spec.Package.RegistryType == model.RegistryTypeMCPB
	onLinux := len(m.Platforms) == 0 || slices.Contains(m.Platforms, "linux")

	return !archive && onLinux && len(spec.Platforms) == 0 && sandboxpolicy.RuntimeOf(spec.Command) != ""
}

// UseSandbox makes a sandbox the default of a server on this machine, or none for "".
func (ln *Launcher) UseSandbox(in *Installed, sandbox grants.Sandbox) error {
	h, err := ln.Home()
	if err != nil {
		return err
	}

	off := sandbox == ""
	// On Linux, the kind of sandbox follows from the server and the settings, so it is not stored.
	if ln.OS == "linux" && sandbox != grants.Undecided {
		sandbox = ""
	}

	before, err := grants.Of(h, in.Project, in.Name, in.Identity())
	if err != nil {
		return err
	}

	if before.Sandbox == sandbox && !off {
		return nil
	}

	// The members of a workspace share the kind of sandbox, but each has its own permissions.
	err = grants.Change(h, in.Project.Owner(), in.Name, in.Identity(), func(d *grants.Decision) { d.Sandbox = sandbox })
	if err != nil {
		return err
	}

	return grants.Change(h, in.Project, in.Name, in.Identity(), func(d *grants.Decision) { d.Everything = off })
}

// openPackages returns the launcher for the system on which a server runs, and the packages that its bundle needs there.
func (ln *Launcher) openPackages(ctx context.Context, o *Options) (*Launcher, *packages.Tree, error) {
	there, err := ln.forContainer(ctx, *o)
	if err != nil {
		return nil, nil, err
	}

	tree, err := there.openDependencies(o)

	return there, tree, err
}

// forContainer returns a launcher that starts a server from the Linux variants of its locked packages, if this machine's own would
// not run in a container. It downloads them if they are missing.
func (ln *Launcher) forContainer(ctx context.Context, o Options) (*Launcher, error) {
	if !o.Contained || !o.Confined || o.checkOnly || ln.OS == "linux" || o.files() == nil {
		return ln, nil
	}

	if slices.ContainsFunc(o.files().Artifacts, func(a store.Artifact) bool { return a.Type == model.RegistryTypeMCPB }) {
		return ln, nil
	}

	other := *ln
	other.Packages = ln.Packages.ForLinux()

	defer other.Packages.Close()

	return &other, other.Packages.FetchTrees(ctx, o.files())
}

// runtimes returns the images for a server in a container.
func (ln *Launcher) runtimes(ctx context.Context, o Options) (sandboxpolicy.Runtimes, error) {
	settings, err := ln.Settings()
	if err != nil {
		return sandboxpolicy.Runtimes{}, err
	}

	return sandboxpolicy.Runtimes{
		Images:   settings.RuntimeImages,
		Pull:     func(ref string) error { return ln.Packages.Pull(ctx, ref) },
		Official: ln.OS != "linux",
		Python:   ln.Packages.PythonVersion(o.files()),
	}, nil
}
