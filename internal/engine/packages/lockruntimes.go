package packages

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os/exec"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/archives"
	"github.com/mcphub/mcphub/internal/engine/packages/toolchain"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// lockRuntimes adds Node.js or Python to an entry if this machine has no suitable version, and the user agrees. If old has the
// same server version, the entry keeps its runtimes.
func (pm *Manager) lockRuntimes(ctx context.Context, m *manifest.Manifest, e, old *store.Locked) error {
	if old != nil && old.Version == e.Version && len(old.Runtimes) > 0 {
		e.Runtimes = old.Runtimes
	}

	if pm.Downloads == nil {
		return nil
	}

	for i := range e.Artifacts {
		if art := &e.Artifacts[i]; art.Type == model.RegistryTypePyPI && art.Tree != nil && art.Tree.Runtime == "" {
			if err := pm.lockPython(ctx, e, art); err != nil {
				return err
			}
		}
	}

	n, err := pm.needOf(m, e)
	if err != nil {
		return err
	}

	if n.name == "" || slices.ContainsFunc(e.Runtimes, func(r *store.Runtime) bool { return r.Name == n.name }) {
		return nil
	}

	has := pm.hasRuntime
	if pm.needsProxy(m, n) {
		has = pm.hasWithProxy
	}

	if has(ctx, &n) {
		return nil
	}

	r, _, err := pm.obtainRuntime(ctx, n)
	if err != nil {
		return pm.handleMissingRuntime(n, err)
	}

	addRuntime(e, r, nil)

	for i := range e.Artifacts {
		if art := &e.Artifacts[i]; art.Type == model.RegistryTypeNPM && art.Tree != nil && r.Name == toolchain.Node {
			addRuntime(e, r, art)
		}
	}

	return nil
}

// handleMissingRuntime handles the failure to get a runtime for a server, and returns nil if the installation should continue. It
// usually should: the files may be installed in a build step of an image, and many servers ask for a newer version than they
// need.
func (pm *Manager) handleMissingRuntime(n need, err error) error {
	known, ok := errors.AsType[*core.Error](err)
	if !ok || known.Kind == core.Integrity {
		return err
	}

	refused := known.Kind == store.RefusedKind
	hasOther := n.have != ""

	if refused && !hasOther {
		return err
	}

	startWarns := hasOther && !n.forProxy && (refused || known.Kind == core.NotFound)
	if !startWarns {
		pm.warnOnce(known)
	}

	return nil
}

// addRuntime adds a runtime to an entry. If art is not nil, it also makes that package use the runtime.
func addRuntime(e *store.Locked, r *store.Runtime, art *store.Artifact) {
	if !slices.ContainsFunc(e.Runtimes, func(other *store.Runtime) bool { return other.String() == r.String() }) {
		e.Runtimes = append(slices.Clone(e.Runtimes), r)
	}

	if art != nil {
		art.Tree = new(*art.Tree) // Copy the tree, because an earlier entry may share it.
		art.Tree.Runtime = r.String()
	}
}

// lockPython adds the interpreter of a PyPI package to an entry, unless it is one of this machine.
func (pm *Manager) lockPython(ctx context.Context, e *store.Locked, art *store.Artifact) error {
	if pm.installedHere(art) {
		return nil
	}

	doc, err := DocumentOf(art)
	if err != nil {
		return err
	}

	p := doc.request(nil)
	p.offer = true

	python, err := pm.pythonFor(ctx, p)
	if err == nil && python.Runtime != nil {
		addRuntime(e, python.Runtime, art)
	}

	return err
}

// installedHere reports whether the store has a package for an interpreter that still exists.
func (pm *Manager) installedHere(art *store.Artifact) bool {
	h, err := pm.Home()
	if err != nil {
		return false
	}

	return pm.treeUsable(context.Background(), h, art)
}

// LostRuntime reports whether an installed package cannot start because Node.js or its Python was removed. Installing it
// again offers a download.
func (pm *Manager) LostRuntime(e *store.Locked) bool {
	return slices.ContainsFunc(e.Artifacts, func(art store.Artifact) bool {
		if art.Tree == nil || art.Type != model.RegistryTypeNPM {
			return art.Tree != nil && art.Type == model.RegistryTypePyPI && !pm.installedHere(&art)
		}

		if !pm.installedHere(&art) {
			return true
		}

		_, err := exec.LookPath(toolchain.Node)

		return err != nil && art.Tree.Runtime == "" && pm.Downloads != nil && pm.Downloads.MayDownload()
	})
}

// RuntimeIn returns "node" or "python" if a command is that program without a directory, or else "".
func RuntimeIn(command string) string {
	name := programs.Name(command)
	switch {
	case strings.ContainsAny(command, `/\`):
	case name == toolchain.Node:
		return toolchain.Node
	case slices.Contains(pythonNames, name):
		return toolchain.Python
	}

	return ""
}

// needOf returns the runtime that starts the preferred entry of a server. Its name is "" for none, and for PyPI packages,
// which already have their interpreter.
func (pm *Manager) needOf(m *manifest.Manifest, e *store.Locked) (n need, err error) {
	ready, err := pm.Ready(m, e)
	if err != nil {
		return n, err
	}

	_, spec, err := pm.Entry(ready, "")
	if err != nil {
		return n, err
	}

	n = need{name: RuntimeIn(spec.Command), of: m.Name}

	if r, ok, _ := manifest.RunnerIn(ready, spec); ok && r.Type == model.RegistryTypeNPM { // Lock has already reported any error.
		if doc, _ := findLockedPackage(e, PackageOf(r)); doc != nil {
			n.name, n.versions = doc.nodeRequirement()
		}
	} else if p := spec.Package; p != nil && p.RegistryType == model.RegistryTypeMCPB {
		if d, _, _ := archives.Locked(e, p); d != nil {
			n.versions = d.Start.Runtimes[n.name]
		}
	} else if art, _ := Bundled(e); art != nil && art.Type == model.RegistryTypePyPI && n.name == toolchain.Python {
		return need{}, nil
	}

	s, err := pm.Settings()
	if err != nil {
		return need{}, err
	}

	if s.Contained { // The container brings its own runtime.
		return need{}, nil
	}

	n.versions = cmp.Or(m.Engines[n.name], n.versions)

	return n, nil
}

// nodeRequirement returns "node" if Node.js runs the npm package, and the supported versions of Node.js. A package that states no
// versions gets those of the MCP SDK.
func (d *Document) nodeRequirement() (name, versions string) {
	var own, sdk struct{ Bin, Engines map[string]string }

	_ = json.Unmarshal(d.Packages["node_modules/"+d.Name], &own)
	_ = json.Unmarshal(d.Packages["node_modules/@modelcontextprotocol/sdk"], &sdk)

	for _, file := range own.Bin {
		if ext := path.Ext(file); ext != ".sh" && ext != ".exe" {
			name = toolchain.Node
		}
	}

	if len(own.Bin) == 0 { // Some registries do not list programs.
		name = toolchain.Node
	}

	return name, cmp.Or(own.Engines["node"], sdk.Engines["node"])
}

// hasRuntime reports whether this machine has a runtime in the semver range n.versions. If not, it sets n.have and n.fits for a
// download.
func (pm *Manager) hasRuntime(ctx context.Context, n *need) bool {
	r, err := semver.ParseRange(cmp.Or(n.versions, "*"))
	if err != nil || r.Tag() != "" {
		n.versions = ""
	}

	if _, err := exec.LookPath(n.name); err == nil && n.versions == "" && n.name == toolchain.Node {
		return true
	}

	_, version, fits := pm.Engines.Choose(ctx, n.name, n.versions)
	n.have = version
	n.fits = func(version string) bool { return n.versions == "" || r.Fits(version, nil) }

	return fits && version != ""
}

// VersionFor returns the version of "node" or "python" that a server with a range would get, or "" if there is none. If
// this machine only has others, it offers a download.
func (pm *Manager) VersionFor(ctx context.Context, name, rng string) string {
	n := need{name: name, versions: rng}
	if installYourself[name] == "" || pm.hasRuntime(ctx, &n) || n.have == "" || pm.Downloads == nil {
		_, version, _ := pm.Engines.Choose(ctx, name, rng)
		return version
	}

	r, err := pm.chooseRuntime(ctx, n)
	if known, ok := errors.AsType[*core.Error](err); ok && known.Kind != store.RefusedKind {
		pm.noteOnce(known.Message + ": " + known.Hint + ".")
	}

	if err != nil {
		return n.have
	}

	return r.Version
}
