package packages

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages/archives"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/programs"
)

// Engines knows the installed versions of Node.js and Python.
type Engines struct {
	// Installed returns all programs for "node" or "python". If it is nil, only those on PATH count.
	Installed func(name string) []string

	// Cache returns a directory for the versions of large programs, or "". It may be nil.
	Cache func() string

	mu       sync.Mutex
	versions map[string]string // versions is indexed by command.
}

// installYourself holds the hints for installing another version of "node" or "python". mcpm also finds versions that are not on
// PATH.
var installYourself = map[string]string{
	"node":   "install it from https://nodejs.org, or with nvm, fnm, or mise",
	"python": "install it from https://www.python.org, or with uv, pyenv, or mise",
}

// engineTime is the timeout for a program to print its version.
const engineTime = 2 * time.Second

var engineRE = lazyregexp.New(`\d+\.\d+\.\d+`)

// Version returns the installed version of "node" or "python", or "" if it is unknown.
func (e *Engines) Version(ctx context.Context, name string) string {
	_, version := e.Program(ctx, name)
	return version
}

// Program returns the first command for "node" or "python" that works, with its version, or "" for both.
func (e *Engines) Program(ctx context.Context, name string) (command, version string) {
	first := func(commands []string) (string, string) {
		for _, command := range commands {
			if version := e.versionOf(ctx, command); version != "" && (name == "node" || !strings.HasPrefix(version, "2.")) {
				return command, version
			}
		}

		return "", ""
	}

	names := map[string][]string{"node": {"node"}, "python": pythonNames}[name]
	command, version = first(names)
	if command != "" || names == nil {
		return command, version
	}

	return first(e.all(name))
}

// Choose returns the version of "node" or "python" for a range. That is the one on PATH, unless only another installed one
// fits; path is then its program.
func (e *Engines) Choose(ctx context.Context, name, rng string) (path, version string, fits bool) {
	path, version = e.Program(ctx, name)
	if !filepath.IsAbs(path) {
		path = ""
	}

	r, err := semver.ParseRange(rng)
	if err != nil {
		return path, version, true
	}

	if version == "" || r.Tag() != "" || r.Fits(version, nil) {
		return path, version, true
	}

	for _, path := range e.all(name) {
		if other := e.versionOf(ctx, path); other != "" && r.Fits(other, nil) {
			return path, other, true
		}
	}

	return path, version, false
}

func (e *Engines) all(name string) []string {
	if e == nil || e.Installed == nil {
		return nil
	}

	return e.Installed(name)
}

func (e *Engines) versionOf(ctx context.Context, command string) string {
	e.mu.Lock()
	defer e.mu.Unlock()

	if v, ok := e.versions[command]; ok {
		return v
	}

	ctx, cancel := context.WithTimeout(ctx, engineTime)
	defer cancel()

	if e.versions == nil {
		e.versions = map[string]string{}
	}

	file := e.cacheFile(command)

	out, err := atomicfile.Read(file)
	if err != nil || !engineRE.MatchString(string(out)) {
		if out, err = programs.Command(ctx, command, "--version").Output(); err != nil {
			out = nil
		} else if file != "" {
			_ = atomicfile.WriteCache(file, atomicfile.Bytes(out)) // Without it, the next command asks again.
		}
	}

	e.versions[command] = engineRE.FindString(string(out))

	return e.versions[command]
}

// cacheFile returns the file that caches the version of a program, or "". The cache matters because starting Node.js takes a
// fifth of the time of an installation from warm caches.
func (e *Engines) cacheFile(command string) string {
	const smallestNode = 30 << 20 // Smaller programs are launchers, whose version can depend on the directory.

	path, err := exec.LookPath(command)
	if err != nil {
		return ""
	}

	if e.Cache == nil || isShim(path, "node") {
		return ""
	}

	if strings.Contains(path, spareDir) { // A copy stops working if a library outside of its installation is removed.
		return ""
	}

	info, err := os.Stat(path)
	if err != nil {
		return ""
	}

	if info.Size() < smallestNode || e.Cache() == "" {
		return ""
	}

	return filepath.Join(e.Cache(), fmt.Sprintf("node-%d-%d", info.Size(), info.ModTime().UnixNano()))
}

// Entry returns the entry of a server to start: the named one, or the preferred one for "".
func (pm *Manager) Entry(m *manifest.Manifest, named string) (string, manifest.ServerSpec, error) {
	if named != "" {
		spec, err := m.EntryNamed(named)
		return named, spec.For(runtime.GOOS, runtime.GOARCH), err
	}

	s, err := pm.Settings()
	if err != nil {
		return "", manifest.ServerSpec{}, err
	}

	key, spec, err := archives.Preferred(m, runtime.GOOS).Entry(s.DefaultTransport)

	return key, spec.For(runtime.GOOS, runtime.GOARCH), err
}
