package launcher

import (
	"context"
	"fmt"
	"runtime"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/archives"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// startPinned makes a server start from the store instead of with npx or uvx, without a network. It fails with NotFound
// if the package is not installed, and with Integrity if files were changed.
func (ln *Launcher) startPinned(ctx context.Context, e *store.Locked, s *transport.Server, confined bool) error {
	r, ok, err := manifest.RunnerOf(s.Command, s.Args)
	if err != nil {
		return err
	}

	if !ok {
		return ln.useLockedImage(e, s)
	}

	tree, doc, err := ln.Packages.Open(e, packages.PackageOf(r), false)
	if err != nil {
		return err
	}

	h, err := ln.Home()
	if err != nil {
		return err
	}

	kept := CompileCache{Home: h.CompiledIn(), Tree: tree.Dir, Confined: confined}
	if doc.Type == model.RegistryTypeNPM {
		return startNPM(doc, r, s, kept)
	}

	s.Command, err = ln.Packages.PythonOf(ctx, tree.Note)
	if err != nil {
		return err
	}

	return startPyPI(r, s, kept)
}

// startArchive makes a server start from the verified files of its archive.
func (ln *Launcher) startArchive(e *store.Locked, p *model.Package, s *transport.Server, confined bool) error {
	d, art, err := archives.Locked(e, p)
	if err != nil {
		return err
	}

	if d == nil {
		return core.Errorf(core.NotFound, "its archive %s is not locked", progress.Clean(p.Identifier))
	}

	_, program, err := d.Start.Program(runtime.GOOS)
	if err != nil {
		return store.AsRefused(err)
	}

	t, err := ln.Packages.OpenArtifact(art, false)
	if err != nil {
		return err
	}

	s.Reads = append(s.Reads, t.Dir)

	h, err := ln.Home()
	if err != nil {
		return err
	}

	kept := CompileCache{Home: h.CompiledIn(), Tree: t.Dir, Confined: confined}

	switch {
	case program == "node":
		kept.Node(s)
	case strings.HasPrefix(program, "python"):
		kept.Python(s)
	}

	s.Runtime = d.Start.Runtimes[packages.RuntimeIn(program)]

	return nil
}

// Inputs returns the key of the entry that starts, and its inputs, required ones first, then by name. Inputs that
// cannot be omitted are required, even if the manifest says otherwise.
func (ln *Launcher) Inputs(p store.Project, m *manifest.Manifest, entry string) (manifest.ServerSpec, []values.Input, error) {
	_, spec, err := ln.Packages.Entry(m, entry)
	if err != nil {
		return spec, nil, err
	}

	return spec, values.Needed(m, spec, p.Dir, ln.UserHome), nil
}

// HowToGive returns the command that sets missing values. It lets mcpm ask for secrets and for several values, so that
// they are not in the shell's history.
func HowToGive(p store.Project, name core.Name, m *manifest.Manifest, spec manifest.ServerSpec, missing []string) string {
	command := fmt.Sprintf("mcpm config%s %s", p.Flag(), name)
	if len(missing) != 1 {
		return command
	}

	for _, in := range values.InputsOf(m, spec) {
		if in.Name == missing[0] && in.Secret {
			return command + " --set " + in.Name
		}
	}

	return command + " --set " + missing[0] + "=..."
}

// secretInArgsError returns the error about a secret in the command line of a server.
func secretInArgsError(p store.Project, name core.Name, input string) error {
	return store.Refused("%s of %s is a secret that would be passed on the command line", input, name).
		WithIssues([]core.Issue{{Message: "All users of this machine can read the arguments of a process."}}).
		WithHint("to allow it: mcpm config%s %s --in-args %s", p.Flag(), name, input)
}
