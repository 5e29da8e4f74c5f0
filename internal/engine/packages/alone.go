package packages

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/engine/packages/toolchain"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Alone is one package without dependencies: an npm package, or a wheel with a program that needs no Python.
type Alone struct {
	Type, Name, Version string
	Digests             []string // Digests has the "sha512-..." of the archive for npm, and a "sha256:..." for each wheel for PyPI.
}

// Download adds the files of a package to a tree. They come from the registry that the user's settings name.
func (pm *Manager) Download(ctx context.Context, p Alone, b *contentstore.Builder) error {
	defer pm.progress("downloading " + p.Name + " " + p.Version)()

	if p.Type == model.RegistryTypeNPM {
		e, err := pm.npmEngine(ctx, "")
		if err != nil {
			return err
		}

		locked := core.JSON(map[string]string{"version": p.Version, "integrity": p.Digests[0]})

		return e.Install(ctx, p.Name, map[string]json.RawMessage{"node_modules/" + p.Name: locked}, b)
	}

	e, err := pm.downloadEngine(ctx, "")
	if err != nil {
		return err
	}

	return e.Install(ctx, p.Name, map[string]json.RawMessage{p.Name: core.JSON(pypiPackage{Version: p.Version, Hashes: p.Digests})}, b)
}

// DownloadToRead adds the files of one package to a tree, without locking its dependencies. It comes from the same registry as
// the npm or PyPI package of a server. The tree is not fit to run.
func (pm *Manager) DownloadToRead(ctx context.Context, server Package, want fetch.Need, b *contentstore.Builder) (fetch.Single, error) {
	if server.Type == model.RegistryTypeNPM {
		e, err := pm.npmEngine(ctx, server.Registry)
		if err != nil {
			return fetch.Single{}, err
		}

		return e.Alone(ctx, want, b)
	}

	e, err := pm.downloadEngine(ctx, server.Registry)
	if err != nil {
		return fetch.Single{}, err
	}

	return e.Alone(ctx, want, b)
}

// downloadEngine returns an engine that needs no installed Python. An interpreter is only used to choose the wheel for this system.
func (pm *Manager) downloadEngine(ctx context.Context, registry string) (*pypi.Engine, error) {
	e, _, err := pm.engineWith(registry, pm.pythonForWheels(ctx))

	return e, err
}

// pythonForWheels returns the installed Python if servers can use it, and otherwise the usual one for this system.
func (pm *Manager) pythonForWheels(ctx context.Context) Python {
	usual := Python{Python: usualPython()}

	python, err := pm.python(ctx, "")
	if err != nil {
		return usual
	}

	if !pythonFits(sdkPython, python.version()) {
		return usual
	}

	return python
}

// usualPython describes a typical recent interpreter for this platform. It stands in when no suitable Python is installed.
func usualPython() wheel.Python {
	system := map[string]wheel.System{
		"linux-arm64": {OS: "linux", Machine: "aarch64"}, "darwin-amd64": {OS: "darwin", Machine: "x86_64"}, "darwin-arm64": {OS: "darwin", Machine: "arm64"},
		"linux-amd64": {OS: "linux", Machine: "x86_64"}, "windows-amd64": {OS: "win32", Machine: "AMD64"}, "windows-arm64": {OS: "win32", Machine: "ARM64"},
	}[store.Platform]

	p := wheel.CPython(system, 12, 0)
	if runtime.GOOS == "linux" && store.UsesMusl("/bin/sh") {
		p.Glibc = [2]int{}
	} else {
		p.Musl = [2]int{}
	}

	return p
}

// Import is like Download for an archive on this machine. It fails with Integrity if the archive has none of the digests.
func (p Alone) Import(path string, s contentstore.Store, b *contentstore.Builder) error {
	sum := sha256.New()
	if p.Type == model.RegistryTypeNPM {
		sum = sha512.New()
	}

	a, err := fetch.Open(path, sum)
	if err != nil {
		return err
	}
	defer a.Close()

	id := hex.EncodeToString(sum.Sum(nil))
	if !slices.Contains(p.Digests, "sha256:"+id) && !slices.Contains(p.Digests, "sha512-"+base64.StdEncoding.EncodeToString(sum.Sum(nil))) {
		return core.Errorf(core.Integrity, "%s is not the archive of %s %s", filepath.Base(path), p.Name, p.Version)
	}

	pack, err := s.UnpackNew(id[:40], func(to *contentstore.Packer) error {
		if p.Type == model.RegistryTypeNPM {
			return npm.Unpack(a, to)
		}

		return wheel.Unpack(a, a.Size, to)
	})
	if err != nil {
		return err
	}

	if p.Type == model.RegistryTypeNPM {
		return b.Place("node_modules/"+p.Name, pack)
	}

	return wheel.Place(pack, b, false)
}

// Node returns the path of a Node.js in a range of versions: one from this machine or the store, or else a download, if the user
// agrees. of is the name of the program that needs Node.js, for messages.
func (pm *Manager) Node(ctx context.Context, of, versions string) (string, error) {
	n := need{name: toolchain.Node, of: of, versions: versions}
	if !pm.hasRuntime(ctx, &n) {
		_, program, err := pm.obtainRuntime(ctx, n)
		return program, err
	}

	path, _, _ := pm.Engines.Choose(ctx, toolchain.Node, versions)
	if path == "" {
		var err error
		if path, err = pm.tools().find(of, toolchain.Node); err != nil {
			return "", err
		}
	}

	return pm.Interpreter(ctx, path)
}
