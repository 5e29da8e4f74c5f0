package launcher

import (
	"os"
	"path"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Files is a package in the store with its dependencies.
type Files struct {
	Dir     string // Dir contains node_modules.
	Program string // Program is the file for node, relative to Dir, with slashes.

	Args    []string // Args holds the arguments for Python.
	Runtime string   // Runtime is the Python and system that it was installed for.
}

// NPMFiles returns the npm package of an entry, after it verified all files. It fails with Invalid if the entry starts
// no npm package, or one without a script for node, and with NotFound if the package is not installed.
func (ln *Launcher) NPMFiles(e *store.Locked, m *manifest.Manifest, spec manifest.ServerSpec) (*Files, error) {
	r, ok, err := manifest.RunnerIn(m, spec)
	if err != nil {
		return nil, err
	}

	if !ok || r.Type != model.RegistryTypeNPM {
		return nil, core.Errorf(core.Invalid, "it is not an npm package")
	}

	tree, doc, err := ln.Packages.Open(e, packages.PackageOf(r), true)
	if err != nil {
		return nil, err
	}

	root := path.Join("node_modules", doc.Name)

	raw, err := os.ReadFile(filepath.Join(tree.Dir, filepath.FromSlash(root), "package.json"))
	if err != nil {
		return nil, err
	}

	program, err := programIn(input.Decoded(raw), doc.Name, r.Command)
	if err != nil {
		return nil, err
	}

	program = path.Join(root, program)
	if !isScript(filepath.Join(tree.Dir, filepath.FromSlash(program))) {
		return nil, core.Errorf(core.Invalid, "its program %s does not run on Node.js", progress.Clean(program))
	}

	return &Files{Dir: tree.Dir, Program: program}, nil
}

// PyPIFiles is like NPMFiles, for a PyPI package. Args starts its program if the packages are at the given path.
// Runtime is what they were installed for, such as "linux-amd64-cpython-311".
func (ln *Launcher) PyPIFiles(e *store.Locked, m *manifest.Manifest, spec manifest.ServerSpec, at string) (*Files, error) {
	r, ok, err := manifest.RunnerIn(m, spec)
	if err != nil {
		return nil, err
	}

	if !ok || r.Type != model.RegistryTypePyPI {
		return nil, core.Errorf(core.Invalid, "it is not a PyPI package")
	}

	tree, _, err := ln.Packages.Open(e, packages.PackageOf(r), true)
	if err != nil {
		return nil, err
	}

	args, err := Python(tree.Dir, at, r)

	return &Files{Dir: tree.Dir, Args: args, Runtime: tree.Note.Platform}, err
}
