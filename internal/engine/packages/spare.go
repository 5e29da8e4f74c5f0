package packages

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/engine/sandbox/executables"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// spareDir is the directory in the cache with copies of Node.js.
const spareDir = "node-spare"

// spareNode returns where the Node.js that compiled the addons of a tree is kept. It is removed with the tree's caches.
func (pm *Manager) spareNode(id string) string {
	h, err := pm.Home()
	if err != nil {
		return ""
	}

	return h.Path("cache", spareDir, id, "bin", "node")
}

// replaceSpare keeps a copy of Node.js for a tree that was built again.
func (pm *Manager) replaceSpare(ctx context.Context, node, id string) {
	h, err := pm.Home()
	if err != nil {
		return
	}

	_ = os.RemoveAll(h.Path("cache", spareDir, id)) // A copy that remains is only used if its version fits.

	pm.keepSpare(ctx, node, id)
}

// keepSpare keeps a copy of Node.js for a tree that has none. The server works without it, so errors are only logged.
func (pm *Manager) keepSpare(ctx context.Context, node, id string) {
	h, err := pm.Home()
	if err != nil {
		return
	}

	spare := pm.spareNode(id)
	if isRegular(spare) || paths.Within(h.Dir, node) {
		return
	}

	program, err := pm.Interpreter(ctx, node)
	if err == nil {
		err = copyNode(program, spare)
	}

	if err != nil {
		pm.Report.Debugf("mcpm: cannot keep a copy of %s: %v\n", node, err)
	}
}

// copyNode copies Node.js with the libraries of its installation, which the builds of conda and Homebrew load from ../lib.
func copyNode(node, spare string) error {
	node, err := filepath.EvalSymlinks(node)
	if err != nil {
		return err
	}

	from := filepath.Join(node, "..", "..", "lib")
	to := filepath.Join(spare, "..", "..", "lib")

	for _, name := range executables.LibrariesIn(from, node) {
		if err := linkOrCopy(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			return err
		}
	}

	return linkOrCopy(node, spare) // The program comes last, because it marks the copy as complete.
}

func linkOrCopy(from, to string) error {
	from, err := filepath.EvalSymlinks(from)
	if err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil { //nolint:gosec // The user of the sandbox may be another one.
		return err
	}

	if os.Link(from, to) == nil {
		return nil
	}

	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()

	return atomicfile.Write(to, 0o755, func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	})
}
