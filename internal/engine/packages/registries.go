package packages

import (
	"context"
	"debug/elf"
	"io"
	"net/http"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/config"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// npmEngine returns the engine for npm packages with the user's settings of npm. registry is the URL that a manifest
// asks for, or "" for the user's own.
func (pm *Manager) npmEngine(ctx context.Context, registry string) (*npm.Engine, error) {
	pm.mu.Lock()
	defer pm.mu.Unlock()

	if e := pm.npm[registry]; e != nil {
		return e, nil
	}

	h, err := pm.Home()
	if err != nil {
		return nil, err
	}

	s, err := pm.Settings()
	if err != nil {
		return nil, err
	}

	config := npm.ReadConfig(pm.Environ(), pm.UserHome, "")
	if err := config.Err(); err != nil {
		return nil, err
	}

	options := config.Options(pm.Environ())
	options.UserAgent = pm.UserAgent

	client := &fetch.Client{HTTP: &http.Client{}, Dir: Documents(h), Offline: pm.Offline, Trace: pm.Trace}
	if client.HTTP.Transport, err = fetch.NewTransport(options); err != nil {
		return nil, err
	}

	named := config.Named()

	if registry != "" && config.Use(registry) {
		client.HTTP = safehttp.NewClient(safehttp.Options{
			AllowPrivate: s.PrivateDownloads, Proxy: options.Proxy(), UserAgent: pm.UserAgent, Timeout: downloadTime,
		})
	}

	pm.confine(client, named)

	e := &npm.Engine{
		Fetch: client, Config: config, Store: h.Trees(), Host: pm.nodeHost(ctx), Show: pm.line.counter(),
		Before: func(name string) time.Time { return s.NewestRelease("npm", name) },
		Build:  pm.builder(h), Programs: pm.nodePrograms, Avoid: pm.avoids(core.NPMPackage),
	}

	if pm.npm == nil {
		pm.npm = map[string]*npm.Engine{}
	}

	pm.npm[registry] = e

	return e, nil
}

// python returns the interpreter for PyPI packages, and asks for it once.
func (pm *Manager) python(ctx context.Context, version string) (Python, error) {
	pm.mu.Lock()
	defer pm.mu.Unlock()

	if p, ok := pm.pythons[version]; ok {
		return p, nil
	}

	p, err := pm.tools().Python(ctx, version)
	if err != nil {
		return p, err
	}

	if pm.pythons == nil {
		pm.pythons = map[string]Python{}
	}

	pm.pythons[version] = p

	return p, nil
}

// pypiEngine returns the engine for PyPI packages with the user's settings of pip and uv, and the interpreter that will run
// them.
func (pm *Manager) pypiEngine(ctx context.Context, registry, version string) (*pypi.Engine, Python, error) {
	python, err := pm.python(ctx, version)
	if err != nil {
		return nil, python, err
	}

	return pm.engineWith(registry, python)
}

func (pm *Manager) engineWith(registry string, python Python) (*pypi.Engine, Python, error) {
	pm.mu.Lock()
	defer pm.mu.Unlock()

	key := registry + " " + python.Path
	if e := pm.pypi[key]; e != nil {
		return e, python, nil
	}

	h, err := pm.Home()
	if err != nil {
		return nil, python, err
	}

	s, err := pm.Settings()
	if err != nil {
		return nil, python, err
	}

	settings, err := config.Read(config.Machine{
		OS: runtime.GOOS, Home: pm.UserHome, Getenv: pm.Getenv, LookPath: pm.LookPath, Environ: pm.tools().Environ,
	})
	if err != nil {
		return nil, python, err
	}

	options := settings.Options()
	options.UserAgent = pm.UserAgent

	client := &fetch.Client{HTTP: &http.Client{}, Dir: Documents(h), Offline: pm.Offline, Trace: pm.Trace}
	if client.HTTP.Transport, err = fetch.NewTransport(options); err != nil {
		return nil, python, err
	}

	e := &pypi.Engine{
		Fetch: client, Indexes: settings.With(registry), Store: h.Trees(), Python: pm.targetPython(python.Python),
		Before: func(name string) time.Time { return s.NewestRelease("pypi", name) }, Show: pm.line.counter(),
		Build: pm.builder(h), Interpreter: python.Path, Avoid: pm.avoids(core.PyPIPackage),
	}

	if registry != "" && !slices.ContainsFunc(settings.Indexes, func(i pypi.Index) bool {
		return strings.TrimRight(i.URL, "/") == strings.TrimRight(registry, "/")
	}) {
		client.HTTP = safehttp.NewClient(safehttp.Options{AllowPrivate: s.PrivateDownloads, Proxy: options.Proxy(), UserAgent: pm.UserAgent, Timeout: downloadTime})
	}

	var named []string

	for _, index := range settings.Indexes {
		if index.URL != model.RegistryURLPyPI+"/simple" {
			named = append(named, index.URL)
		}
	}

	pm.confine(client, named)

	if pm.pypi == nil {
		pm.pypi = map[string]*pypi.Engine{}
	}

	pm.pypi[key] = e

	return e, python, nil
}

// confine limits a client to the named registries, if the manager may only use those.
func (pm *Manager) confine(client *fetch.Client, named []string) {
	if pm.Offline && pm.NamedRegistries {
		client.Offline, client.HTTP.Transport = false, safehttp.OnlyHosts(client.HTTP.Transport, named...)
	}
}

// downloadTime is the longest time for a file from a registry that a manifest asks for.
const downloadTime = 10 * time.Minute

// Documents returns the directory with the answers of package registries.
func Documents(h store.Home) string { return filepath.Join(h.Dir, "cache", "registries") }

// nodeHost describes this machine in the words of Node.js.
func (pm *Manager) nodeHost(ctx context.Context) npm.Host {
	version := sync.OnceValue(func() string { return pm.Engines.Version(context.WithoutCancel(ctx), "node") })
	go version()

	h := npm.Host{OS: runtime.GOOS, CPU: runtime.GOARCH, Node: version}

	if name := map[string]string{"windows": "win32"}[h.OS]; name != "" {
		h.OS = name
	}

	if name := map[string]string{"amd64": "x64", "386": "ia32"}[h.CPU]; name != "" {
		h.CPU = name
	}

	if h.OS == "linux" {
		h.Libc = "glibc"

		if path, err := pm.LookPath("node"); err == nil && usesMusl(path) {
			h.Libc = "musl"
		}
	}

	return pm.targetHost(h)
}

// usesMusl reports whether a program was built for musl instead of glibc.
func usesMusl(path string) bool {
	f, err := elf.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()

	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			name, err := io.ReadAll(io.LimitReader(p.Open(), 4096))
			return err == nil && strings.Contains(string(name), "ld-musl")
		}
	}

	return false
}
