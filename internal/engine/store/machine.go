package store

import (
	"errors"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/mcphub/mcphub/internal/core"
)

// Platform is the name of this platform for packages that differ by platform.
const Platform = runtime.GOOS + "-" + runtime.GOARCH

// ContainerPlatform is the platform of containers on this machine.
const ContainerPlatform = "linux-" + runtime.GOARCH

// Machine is the computer and user account. Settings and Home are read when they are first needed.
type Machine struct {
	Settings func() (*Settings, error)
	Home     func() (Home, error)
	Getenv   func(string) string
	Environ  func() []string
	UserHome string // UserHome is the home directory of the user, or "".
	Dir      string // Dir is the working directory.
	Offline  bool
	Visit    *Visit // Visit is nil unless servers are tried without installing them.
}

// Visit says where the user is while servers are tried. They are locked in a project in MCPM_HOME, which is then Machine.Dir.
type Visit struct{ Dir, Workspace string }

// Cwd returns the directory to which the paths that the user types refer.
func (m Machine) Cwd() string {
	if m.Visit != nil {
		return m.Visit.Dir
	}

	return m.Dir
}

// Workspace returns the value of ${workspace} for the servers of a project.
func (m Machine) Workspace(p Project) string {
	switch {
	case m.Visit != nil:
		return m.Visit.Workspace
	case p.Global:
		return m.Dir
	}

	return p.Dir
}

// Wide reports whether a directory is the home directory or above it, which is too much to give away as a project.
func (m Machine) Wide(dir string) bool {
	toHome, err := filepath.Rel(dir, m.UserHome)
	return filepath.Dir(dir) == dir || (err == nil && filepath.IsLocal(toHome))
}

// LookPath finds a program on PATH. It ignores relative entries, since others may control the working directory.
func (m Machine) LookPath(name string) (string, error) {
	for _, dir := range filepath.SplitList(m.Getenv("PATH")) {
		if !filepath.IsAbs(dir) {
			continue
		}

		if p, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return p, nil
		}
	}

	return "", exec.ErrNotFound
}

// RefusedKind is the kind of errors about actions that the user or a policy forbids.
const RefusedKind core.Kind = "refused"

// Refused returns an error of RefusedKind.
func Refused(format string, args ...any) *core.Error {
	return core.Errorf(RefusedKind, format, args...)
}

// Flag returns " -g" for the project of global servers, for commands in messages.
func (p Project) Flag() string {
	if p.Global {
		return " -g"
	}

	return ""
}

// AsRefused converts Forbidden errors to RefusedKind and returns others unchanged.
func AsRefused(err error) error {
	var e *core.Error
	if core.KindOf(err) != core.Forbidden || !errors.As(err, &e) {
		return err
	}

	return Refused("%s", e.Message).WithHint("%s", e.Hint).WithCause(err)
}
