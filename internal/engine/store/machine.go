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

// Machine is the computer and user account. Settings and Home are read when they are first needed.
type Machine struct {
	Settings func() (*Settings, error)
	Home     func() (Home, error)
	Getenv   func(string) string
	Environ  func() []string
	UserHome string // UserHome is the home directory of the user, or "".
	Dir      string // Dir is the working directory.
	Offline  bool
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
