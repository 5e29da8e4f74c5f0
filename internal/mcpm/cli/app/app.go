package app

import (
	"context"
	"net/http"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/build"
	"github.com/mcphub/mcphub/internal/engine/project"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/mcphub/mcphub/internal/mcpm/valuestore"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

const goos = runtime.GOOS

// App is one run of mcpm: the Env, the global flags, and clients that are created on first use, so that a command
// touches no disk or network that it does not need.
type App struct {
	*Env
	JSON       bool
	Registry   string
	Offline    bool
	NoSandbox  bool // NoSandbox is --sandbox=false.
	DirFlag    string
	Everywhere bool // Everywhere means that the command is about the servers for all projects.
	Quiet      bool
	Verbose    int
	OnHub      func(registry string) // OnHub is called before a request to a hub. It may be nil.

	Settings func() (*store.Settings, error)
	Store    func() (store.Home, error)
	Managed  func() *managed.Manager

	profile         string
	profileOptional bool

	visit      *store.Visit
	advised    sync.Map
	mu         sync.Mutex
	clients    map[string]*wire.Client
	wsl        func() hosts.WSL
	withoutHub func() bool
	probed     func() error
	public     func() *catalog.Public
	engines    packages.Engines
	builds     build.Consent
	packages   *packages.Manager
	trustStore *verify.TrustStore
	around     func(ctx context.Context, ask func() error) error
	asking     sync.Mutex
	yes        bool
}

// NewApp returns an App that has not read anything yet.
func NewApp(env *Env) *App {
	a := &App{Env: env, clients: map[string]*wire.Client{}}
	a.Settings = sync.OnceValues(func() (*store.Settings, error) {
		s, err := a.loadSettings()
		for i := 0; err == nil && i < len(s.Unknown); i++ {
			a.IO.Warnf("%s", progress.Clean(s.Unknown[i]))
		}

		return s, err
	})
	home := sync.OnceValues(func() (store.Home, error) { return store.OpenHome(a.Getenv, a.Env.UserHome) })
	a.Store = func() (store.Home, error) {
		h, err := home()
		if err != nil {
			return h, err
		}

		h.Profile = a.profile
		h.ProfileOptional = a.profileOptional

		return h, nil
	}
	a.Managed = sync.OnceValue(a.newManager)
	a.engines.Installed = func(name string) []string { return env.programs().All(name) }
	a.engines.Cache = func() string {
		if h, err := a.Store(); err == nil {
			return filepath.Join(h.Dir, "cache", "engines")
		}

		return ""
	}
	a.wsl = sync.OnceValue(func() hosts.WSL { return hostconfig.FindWSL(a.Machine()) })
	a.withoutHub = sync.OnceValue(a.findNoHub)
	a.probed = sync.OnceValue(a.probe)
	a.public = sync.OnceValue(a.newPublic)
	a.builds.Home = a.Store
	a.builds.Ask = a.askToBuild

	return a
}

// Begin applies the global flags.
func (a *App) Begin() error {
	a.IO.Verbosity = a.Verbose
	if a.Quiet {
		a.IO.Verbosity = -1
	}

	if a.DirFlag != "" {
		dir := a.DirFlag
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(a.Dir, dir)
		}

		dir, err := a.existingDir(filepath.Clean(dir))
		if err != nil {
			return err
		}

		a.Dir = dir
	}

	if a.Dir == "" {
		return core.Errorf(core.NotFound, "the working directory no longer exists").WithHint("change to another directory, or use -C DIR")
	}

	if h, err := a.Store(); err == nil { // The command reports the error.
		a.Dir = h.Spelling(a.Dir)
	}

	return nil
}

func (a *App) loadSettings() (*store.Settings, error) {
	get := a.Getenv
	if a.Registry != "" {
		if _, err := store.ParseRegistry(a.Registry, "--registry"); err != nil {
			return nil, err
		}

		get = func(key string) string {
			if key == "MCPM_REGISTRY" {
				return a.Registry
			}

			return a.Getenv(key)
		}
	}

	cwd := store.Machine{UserHome: a.Env.UserHome, Dir: a.Machine().Cwd()}

	s, err := store.LoadSettings(a.Env.UserHome, cwd.FindProject().Dir, get)
	if err == nil {
		s.Policies = append(s.Policies, a.Managed().Policies(false)...)
	}

	return s, err
}

// Reload reads .mcpmrc again after a command changed it.
func (a *App) Reload() {
	a.Close()

	a.Settings = sync.OnceValues(a.loadSettings)
	a.trustStore = nil
	a.withoutHub = sync.OnceValue(a.findNoHub)
}

// Close cancels the downloads in progress.
func (a *App) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.packages != nil {
		a.packages.Close()
		a.packages = nil
	}
}

// Machine describes this computer to the packages that install and start servers.
func (a *App) Machine() store.Machine {
	return store.Machine{
		Settings: a.Settings,
		Home:     a.Store,
		Getenv:   a.Getenv,
		Environ:  a.Environ,
		UserHome: a.Env.UserHome,
		Dir:      a.Dir,
		Offline:  a.Offline,
		Visit:    a.visit,
	}
}

// Packages returns the manager of the packages on this machine.
func (a *App) Packages() *packages.Manager {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.packages == nil {
		a.packages = &packages.Manager{
			Machine:   a.Machine(),
			Report:    a.IO,
			HTTP:      a.transport(),
			UserAgent: a.UserAgent(),
			Engines:   &a.engines,
			Builds:    &a.builds,
			Trace:     a.IO.Request,
			Downloads: a,
			ProxyOnly: a.OS == "darwin",
			UserAges:  true,
			Hub:       a.hubForPackages,
			Token:     func(ctx context.Context, registry string) (string, error) { return a.token(ctx, registry, "") },
		}
	}

	return a.packages
}

// Values returns the store of the values for servers.
func (a *App) Values() *valuestore.Store {
	return &valuestore.Store{Machine: a.Machine(), Report: a.IO, Keychain: a.Keychain}
}

// Launcher returns the launcher of this machine.
func (a *App) Launcher() *launcher.Launcher {
	return &launcher.Launcher{
		Machine:  a.Machine(),
		OS:       a.OS,
		Packages: a.Packages(),
		Secrets:  a.Values(),
		Recalls:  a.Recalls(),
		Managed:  a.Managed(),
		Report:   a.IO,
		Browse:   a.Browse,
	}
}

// Versions returns the source of server versions. lock may be nil.
func (a *App) Versions(lock *store.Lockfile) *versions.Source {
	return &versions.Source{
		Machine:    a.Machine(),
		Client:     a.ClientFor,
		Report:     a.IO,
		TrustStore: a.TrustStore(),
		Lock:       lock,
		Unlisted:   a.Trial(a.FindProject(), lock),
		WithoutHub: a.WithoutHub,
		Public:     a.public,
		Excludes:   a.Managed().Excludes,
	}
}

// Trial returns the describer of packages that no hub has. It reuses the descriptions in the project's lockfile, which may be
// nil.
func (a *App) Trial(p store.Project, lock *store.Lockfile) *trial.Trial {
	return &trial.Trial{Launcher: a.Launcher(), Project: p, Version: Version,
		Report: a.IO, BeforeStart: a.beforeTrial, Known: func(name core.Name) *manifest.Manifest {
			if lock == nil {
				return nil
			}

			for id, e := range lock.Servers {
				if e.Of(id) != name || len(e.Described) == 0 {
					continue
				}

				if m, _, err := manifest.Parse(e.Described); err == nil { // A damaged description is created again.
					return m
				}
			}

			return nil
		}}
}

// FindInstalled returns an installed server with its files, which it downloads again if mcpm cache clean removed them.
func FindInstalled(ctx context.Context, a *App, name core.Name, global bool) (*launcher.Installed, error) {
	if err := a.Installer().Refill(ctx, name, global); err != nil {
		return nil, err
	}

	return a.Launcher().Find(name, global)
}

// Installer returns the installer of this machine.
func (a *App) Installer() *installer.Installer {
	return &installer.Installer{Machine: a.Machine(), Packages: a.Packages(), Versions: a.Versions(nil), Report: a.IO}
}

// Packer returns a packer for the project in a directory.
func (a *App) Packer(dir string) *project.Packer {
	k := &project.Packer{Machine: a.Machine(), Packages: a.Packages(), Report: a.IO}
	k.Dir = dir

	return k
}

// transport sends requests to container registries with the same proxies and certificates as those to hubs.
func (a *App) transport() http.RoundTripper {
	if a.HTTP != nil && a.HTTP.Transport != nil {
		return a.HTTP.Transport
	}

	t := http.DefaultTransport.(*http.Transport).Clone()
	t.ResponseHeaderTimeout = 20 * time.Second
	t.MaxResponseHeaderBytes = 256 << 10

	return t
}

// Client returns the client of the configured hub.
func (a *App) Client() (*wire.Client, error) {
	s, err := a.Settings()
	if err != nil {
		return nil, err
	}

	return a.ClientAt(s.Registry)
}

// ClientFor returns the client of the hub that has a server's scope.
func (a *App) ClientFor(name core.Name) (*wire.Client, error) {
	s, err := a.Settings()
	if err != nil {
		return nil, err
	}

	return a.ClientAt(s.RegistryFor(name))
}

// ClientAt returns the client of a hub, always the same one. It fails with Unavailable if --offline is set.
func (a *App) ClientAt(registry string) (*wire.Client, error) {
	if !store.IsHub(registry) {
		return nil, a.errNoHub()
	}

	if a.Offline {
		return nil, core.Errorf(core.Unavailable, "this command needs the hub at %s and cannot run with --offline", registry).
			WithHint("run it again without --offline")
	}

	if err := a.notAHub(registry); err != nil {
		return nil, err
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	if c := a.clients[registry]; c != nil {
		return c, nil
	}

	c, err := wire.NewClient(registry, wire.ClientOptions{
		UserAgent: a.UserAgent(),
		HTTP:      a.HTTP,
		Trace:     a.IO.Request,
		Token:     func(ctx context.Context, rejected string) (string, error) { return a.token(ctx, registry, rejected) },
	})
	if err == nil {
		a.clients[registry] = c
		if a.OnHub != nil {
			a.OnHub(registry)
		}
	}

	return c, err
}

// UserAgent identifies mcpm in requests.
func (a *App) UserAgent() string {
	return "mcpm/" + Version + " (" + goos + "; " + runtime.GOARCH + ")"
}

// token returns the credential for a registry: MCPM_TOKEN or authToken for the configured one, otherwise
// what mcpm login stored.
func (a *App) token(ctx context.Context, registry, rejected string) (string, error) {
	s, err := a.Settings()
	if err != nil {
		return "", err
	}

	if t := s.TokenFor(registry); t != "" {
		return t, nil
	}

	h, err := a.Store()
	if err != nil {
		return "", err
	}

	return h.AccessToken(ctx, registry, rejected, a.Now(), func(ctx context.Context, refresh, key string) (store.Credential, error) {
		c, err := wire.NewClient(registry, wire.ClientOptions{HTTP: a.HTTP, UserAgent: "mcpm/" + Version})
		if err != nil {
			return store.Credential{}, err
		}

		session, err := c.Refresh(ctx, refresh, key)
		if err != nil {
			return store.Credential{}, err
		}

		return CredentialOf(session), nil
	})
}

// CredentialOf returns the part of a session that is stored.
func CredentialOf(s *wire.Session) store.Credential {
	return store.Credential{
		Account: s.Account.Name, AccessToken: s.AccessToken, RefreshToken: s.RefreshToken, ExpiresAt: s.ExpiresAt,
	}
}

// findDir returns the first directory that matches a pattern, or "".
func findDir(pattern string) string {
	found, _ := filepath.Glob(pattern) // A malformed pattern, as from a home directory with special characters, matches nothing.

	for _, path := range found {
		if isDir(path) {
			return path
		}
	}

	return ""
}

// Registrar returns the editor of the configuration files of AI applications.
func (a *App) Registrar(dryRun bool) (*hostconfig.Registrar, error) {
	h, err := a.Store()
	if err != nil {
		return nil, err
	}

	s, err := a.Settings()
	if err != nil {
		return nil, err
	}

	r := &hostconfig.Registrar{
		Home:    h,
		Command: a.program().Command(),
		DryRun:  dryRun,
		Takes:   s.TakesHost,
		Now:     a.Now,
		Env:     hosts.Env{OS: a.OS, Home: a.Env.UserHome, Getenv: a.Getenv, Override: s.HostPaths, Find: findDir},
	}
	r.UseWSL(a.wsl())

	if !dryRun {
		if err := a.program().Provide(); err != nil {
			a.IO.Warnf("cannot keep a copy of mcpm, so the entries of AI applications will need mcpm doctor --fix after an upgrade: %v", err)
			r.Command = a.Exe
		}
	}

	if path, err := a.Machine().LookPath("mcpm"); err == nil {
		r.OnPath = hostconfig.SameFile(path, a.Exe)
	}

	if h.Dir != filepath.Join(a.Env.UserHome, ".mcpm") { // AI applications don't set MCPM_HOME, so their entries must.
		r.EnvVars = map[string]string{"MCPM_HOME": h.Dir}
	}

	return r, nil
}
