package packages

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/toolchain"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// ErrRuntimeChanged is the cause of errors about packages that were installed for a runtime which this machine no longer has.
var ErrRuntimeChanged = errors.New("the runtime has changed")

func runtimeChanged(title, version string) error {
	return core.Errorf(core.NotFound, "its packages were built for %s %s, which is no longer on this machine", title, version).
		WithHint("mcpm doctor --fix").WithCause(ErrRuntimeChanged)
}

// checkRuntime fails with ErrRuntimeChanged if no runtime of this machine fits a tree.
func (pm *Manager) checkRuntime(ctx context.Context, art *store.Artifact, t *Tree) error {
	if t.Note.Python != "" {
		_, err := pm.PythonOf(ctx, t.Note)
		return err
	}

	if art.Tree.Runtime != "" { // The lockfile has its Node.js.
		return nil
	}

	_, err := pm.boundNodeOf(ctx, t)

	return err
}

var (
	pythonTagRE  = lazyregexp.New(`-[a-z]+-(\d)(\d+)(?:-[0-9a-f]{8})?$`)
	pythonNameRE = lazyregexp.New(`^python(\d\.\d+)`)
)

// PythonOf returns the interpreter for the packages of a tree: the one that they were installed with, or another one of the same
// minor version. An upgrade may have removed the first, or have put another version at its path.
func (pm *Manager) PythonOf(ctx context.Context, n TreeNote) (string, error) {
	version := ""
	if tag := pythonTagRE.FindStringSubmatch(n.Platform); tag != nil {
		version = tag[1] + "." + tag[2]
	}

	if n.Python == "" || pm.isPython(ctx, n.Python, version) {
		return n.Python, nil
	}

	for _, path := range pm.Engines.all(toolchain.Python) {
		if version != "" && pm.isPython(ctx, path, version) {
			return path, nil
		}
	}

	return "", runtimeChanged("Python", version)
}

// isPython reports whether a program is a minor version of Python. It only starts one whose name does not tell, which is rare.
func (pm *Manager) isPython(ctx context.Context, path, version string) bool {
	program, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}

	if version == "" {
		return true
	}

	if name := pythonNameRE.FindStringSubmatch(filepath.Base(program)); name != nil {
		return name[1] == version
	}

	python, err := pm.pythonAt(ctx, path)
	if err != nil {
		return false
	}

	return python.Markers["python_version"] == version
}

// oldestNode is the oldest major version of Node.js that the SDK of MCP supports.
const oldestNode = 18

// NodeOf returns the Node.js for the npm packages of a server, or "" if nothing speaks against the one on PATH. rng has the versions
// that the server asks for. Native addons need the major version that compiled them. Other packages get one that is not older than
// at their installation, if there is one, because the PATH of an application often has the old Node.js of the system.
func (pm *Manager) NodeOf(ctx context.Context, e *store.Locked, rng string) (string, error) {
	h, err := pm.Home()
	if err != nil {
		return "", err
	}

	for i := range e.Artifacts {
		art := &e.Artifacts[i]
		if art.Type != model.RegistryTypeNPM || art.Tree == nil || e.RuntimeOf(art.Tree) != nil {
			continue
		}

		t := pm.storedTree(h, art)
		if t == nil {
			continue
		}

		bound, err := pm.boundNodeOf(ctx, t)
		if err != nil {
			return "", err
		}

		if bound == "" {
			return pm.recentNode(ctx, t.Note, rng), nil
		}

		pm.keepSpare(ctx, bound, filepath.Base(t.Dir)) // Earlier releases kept none, and the cache may have been cleaned.

		return bound, nil
	}

	return "", nil
}

// storedTree returns the tree of a package without verifying its files, or nil.
func (pm *Manager) storedTree(h store.Home, art *store.Artifact) *Tree {
	id := pm.treeID(h, art)

	note, err := h.Trees().Note(id)
	if err != nil {
		return nil
	}

	return &Tree{Dir: h.Trees().Path(id), Note: TreeNoteOf(note)}
}

func (pm *Manager) recentNode(ctx context.Context, n TreeNote, rng string) string {
	oldest := max(n.NodeMajor, oldestNode)

	usual := majorNumber(pm.Engines.Version(ctx, toolchain.Node))
	if usual >= oldest {
		return ""
	}

	asked, err := semver.ParseRange(rng)
	anyVersion := rng == "" || err != nil

	return pm.findNode(ctx, n, func(version string) bool {
		return majorNumber(version) >= oldest && (anyVersion || asked.Fits(version, nil))
	})
}

// boundNodeOf returns the Node.js that loads the addons of a tree, or "" if any does.
func (pm *Manager) boundNodeOf(ctx context.Context, t *Tree) (string, error) {
	if t.Note.Type != model.RegistryTypeNPM {
		return "", nil
	}

	major := boundNode(t.Dir, t.Note.NodeMajor)
	if major == 0 {
		return "", nil
	}

	fits := func(version string) bool { return majorNumber(version) == major }

	path := pm.findNode(ctx, t.Note, fits)
	if path != "" {
		return path, nil
	}

	spare := pm.spareNode(filepath.Base(t.Dir))
	if isRegular(spare) && fits(pm.Engines.versionOf(ctx, spare)) {
		return spare, nil
	}

	if downloaded := pm.storedRuntime(need{name: toolchain.Node, fits: fits}); downloaded != nil {
		dir, err := pm.OpenRuntime(downloaded, false)
		if err != nil {
			return "", err
		}

		return toolchain.Program(toolchain.Node, dir), nil
	}

	return "", runtimeChanged("Node.js", strconv.Itoa(major))
}

// findNode returns the first Node.js of this machine with a version that fits, or "".
func (pm *Manager) findNode(ctx context.Context, n TreeNote, fits func(version string) bool) string {
	usual, _ := pm.LookPath("node") // An empty path is skipped.

	for _, path := range slices.Concat([]string{usual, n.Node}, pm.Engines.all(toolchain.Node)) {
		if isRegular(path) && fits(pm.Engines.versionOf(ctx, path)) {
			return path
		}
	}

	return ""
}

func majorNumber(version string) int {
	major, _, _ := strings.Cut(version, ".")
	number, _ := strconv.Atoi(major) // An unknown version is 0.

	return number
}

// noteNode records the Node.js of this machine in the note of a new tree. If the tree's addons need that version, it keeps the
// program, so that the server still starts after an upgrade has removed it.
func (pm *Manager) noteNode(ctx context.Context, note *TreeNote, dir, id string) {
	note.NodeMajor = majorNumber(pm.Engines.Version(ctx, toolchain.Node))

	usual, err := pm.LookPath("node")
	if err != nil {
		return
	}

	note.Node, _ = filepath.EvalSymlinks(usual) // Without it, the other places are searched.

	if boundNode(dir, note.NodeMajor) == 0 {
		return
	}

	pm.replaceSpare(ctx, usual, id)
}

// NeedsOtherRuntime reports whether packages of an installed server have to be installed again, because the Node.js or Python that
// they were built for is gone. kind is the type of the packages, or "" for all.
func (pm *Manager) NeedsOtherRuntime(ctx context.Context, e *store.Locked, kind string) bool {
	h, err := pm.Home()
	if err != nil {
		return false
	}

	return slices.ContainsFunc(e.Artifacts, func(art store.Artifact) bool {
		if art.Tree == nil || (kind != "" && art.Type != kind) {
			return false
		}

		t := pm.storedTree(h, &art)

		return t != nil && pm.checkRuntime(ctx, &art, t) != nil
	})
}

// Unattended returns a manager that asks no questions and runs no builds. It still uses the results of earlier builds.
func (pm *Manager) Unattended() *Manager {
	return &Manager{
		Machine:         pm.Machine,
		Report:          pm.Report,
		HTTP:            pm.HTTP,
		UserAgent:       pm.UserAgent,
		Engines:         pm.Engines,
		NamedRegistries: pm.NamedRegistries,
		ProxyOnly:       pm.ProxyOnly,
		UserAges:        pm.UserAges,
		Trace:           pm.Trace,
		Token:           pm.Token,
		Hub:             pm.Hub,
	}
}
