package packages

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
)

// Python is an installed interpreter.
type Python struct {
	wheel.Python
	Path string
}

// Tag names the interpreter as its cache directories do: "cpython-311".
func (p Python) Tag() string {
	return p.Markers["implementation_name"] + "-" + strings.ReplaceAll(p.Markers["python_version"], ".", "")
}

// Python returns the interpreter for PyPI packages: the first one on PATH with the requested version, or else one that uv
// installed. "" accepts any version.
func (t Tools) Python(ctx context.Context, version string) (Python, error) {
	path, err := t.find("a PyPI package", "python"+cmp.Or(version, "3"), "python")
	if version != "" && (err != nil || filepath.Base(path) == "python") { // Python can have any version.
		path, err = t.managed(ctx, version)
	}

	if err != nil {
		return Python{}, err
	}

	return t.pythonAt(ctx, path)
}

func (t Tools) pythonAt(ctx context.Context, path string) (Python, error) {
	out, err := t.run(ctx, "asking Python for its version", os.TempDir(), t.behindShim(path), "-I", "-S", "-c", wheel.Script+"\nprint(sys.executable)\n")
	if err != nil {
		return Python{}, err
	}

	about, real, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")

	p := Python{Path: path}
	if p.Python, err = wheel.ParsePython([]byte(about)); err != nil {
		return p, err
	}

	if real = strings.TrimSpace(real); filepath.IsAbs(real) {
		p.Path = real // The program may be a wrapper script of pyenv or asdf.
	}

	return p, nil
}

// managed returns an interpreter that uv installed.
func (t Tools) managed(ctx context.Context, version string) (string, error) {
	if uv, err := t.find("", "uv"); err == nil {
		if out, err := t.run(ctx, "looking for Python", os.TempDir(), uv, "python", "find", "--quiet", version); err == nil {
			return strings.TrimSpace(string(out)), nil
		}
	}

	return "", core.Errorf(core.NotFound, "a PyPI package needs Python %s, which is not installed", version).WithHint("%s", HowToGet["python"])
}

// engineFor returns the engine for a PyPI package. If the package does not support the Python on PATH, it uses another
// installed one.
func (pm *Manager) engineFor(ctx context.Context, p Package) (*pypi.Engine, Python, error) {
	e, python, err := pm.pypiEngine(ctx, p.Registry, p.Python)

	needs := "==" + p.Python + ".*"
	if p.Name == "" {
		needs = p.SupportedPython
	} else if p.Python == "" && err == nil {
		needs = e.RequiresPython(ctx, p.Name, p.Version)
	}

	if (err == nil && (p.Python != "" || pypi.Supports(python.Python, needs))) || (err != nil && p.Python == "") {
		return e, python, err
	}

	for _, path := range pm.Engines.all("python") {
		if other, err := pm.tools().pythonAt(ctx, path); err == nil && pypi.Supports(other.Python, needs) {
			return pm.engineWith(p.Registry, other)
		}
	}

	return e, python, err // Locking explains what is missing.
}
