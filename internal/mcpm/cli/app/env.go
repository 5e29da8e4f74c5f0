// Package app has what all commands of mcpm share: Env, the process's streams, variables, and clock; App, one run with
// its global flags and clients; names of servers as arguments; exit codes; and the output of errors. It
// creates the values of the other packages, which know nothing of it.
package app

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/cli/browser"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/certs"
	"github.com/mcphub/mcphub/internal/lib/checkout"
	"github.com/mcphub/mcphub/internal/lib/idle"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/runtimes"
	"github.com/mcphub/mcphub/internal/mcpm/secret"
)

var version string

// Version of mcpm.
var Version = builtVersion()

func builtVersion() string {
	if version != "" {
		return version
	}

	built, _ := checkout.Version()

	return built
}

// Env is what a command sees of its process: streams, variables, directories, and the clock.
type Env struct {
	IO       *term.IO
	Getenv   func(string) string
	Environ  func() []string
	Dir      string
	UserHome string // UserHome is the user's home directory, "" when there is none.
	OS       string
	Exe      string // Exe is the absolute path of this program.
	Invoked  string // Invoked is the name or path under which it was started, which may be that of a link.
	Now      func() time.Time
	HTTP     *http.Client // HTTP is nil for the default client.
	Files    [3]*os.File  // Files has stdin, stdout, and stderr, for servers that get them directly.
	Assisted bool         // Assisted means that mcpm mcp runs the command, so the user confirms it before seeing any output.

	EnrollmentFile   string // EnrollmentFile is where device management enrolls this machine, or "".
	FormerEnrollment managed.Former

	Browse func(url string) error // Browse opens a URL in the browser.
	// Background starts mcpm with other arguments, and does not wait for it. It is nil if other commands share the process.
	Background func(args ...string) error
	// Keychain opens the system keychain for a service; it calls waiting if the user has to unlock it. It is nil if
	// there is no keychain.
	Keychain func(service string, waiting func()) secret.Store

	setGCPercent func(int) int // setGCPercent is nil if other commands share the process.
}

// CollectLess lets the heap grow by a percentage between garbage collections, until the caller calls restore.
func (e *Env) CollectLess(percent int) (restore func()) {
	if e.setGCPercent == nil {
		return func() {}
	}

	before := e.setGCPercent(percent)

	return func() { e.setGCPercent(before) }
}

// StaySmall returns unused memory to the system whenever a command that serves a client has nothing to do, until ctx ends.
func (e *Env) StaySmall(ctx context.Context) {
	if e.setGCPercent != nil {
		go idle.ReleaseMemory(ctx)
	}
}

// System returns the Env of this process.
func System() *Env {
	env := &Env{
		IO:               term.System(os.Getenv),
		Getenv:           os.Getenv,
		Environ:          programs.Environ,
		OS:               goos,
		Now:              time.Now,
		Files:            [3]*os.File{os.Stdin, os.Stdout, os.Stderr},
		Browse:           browse,
		EnrollmentFile:   managed.SystemFile(),
		FormerEnrollment: managed.FormerPlace(),
	}
	env.setGCPercent = debug.SetGCPercent
	env.Background = env.startDetached
	env.Keychain = func(service string, waiting func()) secret.Store {
		return secret.NewKeychain(service, os.Getenv, waiting)
	}

	env.Dir, _ = os.Getwd() // Dir stays empty for a deleted directory, which the commands that need one report.

	env.UserHome, _ = os.UserHomeDir()
	if exe, err := os.Executable(); err == nil {
		env.Exe = exe
	}

	if len(os.Args) > 0 {
		env.Invoked = os.Args[0]
	}

	if filepath.Base(env.Invoked) != env.Invoked && !filepath.IsAbs(env.Invoked) {
		env.Invoked = filepath.Join(env.Dir, env.Invoked)
	}

	certs.Trust(env.Getenv)

	if path := env.programs().Path(); path != os.Getenv("PATH") {
		_ = os.Setenv("PATH", path) // Servers inherit the variable. If this fails, their start reports what is missing.
	}

	return env
}

// startDetached starts mcpm without a terminal, so that it can outlive this command.
func (env *Env) startDetached(args ...string) error {
	cmd := programs.Command(context.Background(), env.Exe, args...)
	cmd.SysProcAttr = detached()

	if err := cmd.Start(); err != nil {
		return err
	}

	return cmd.Process.Release()
}

func (env *Env) programs() runtimes.Machine {
	m := runtimes.Machine{OS: env.OS, Home: env.UserHome, Getenv: env.Getenv}
	if h, err := store.OpenHome(env.Getenv, env.UserHome); err == nil { // The command reports the error.
		m.Store = h.Dir
	}

	return m
}

// RememberPrograms stores where the programs are that start servers, for AI applications whose PATH lacks them.
func (env *Env) RememberPrograms() error { return env.programs().Remember() }

// browse opens the system's browser without a shell, and discards its output.
func browse(url string) error {
	browser.Stdout = io.Discard
	browser.Stderr = io.Discard
	return browser.OpenURL(url)
}
