// Package seat is the gateway of one member at a hosted endpoint. A runner starts it as a process of its own, which only ever gets
// that member's secrets.
package seat

import (
	"context"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/mcphub/mcphub/internal/mcpm/roster"
)

// Start is what a runner writes to the standard input of the process.
type Start struct {
	Settings hosted.Settings `json:"settings"`
	Hub      string          `json:"hub"` // Hub is where this machine reaches the hub.
	Ticket   string          `json:"ticket"`
	Root     string          `json:"root"` // Root is the directory of the runner.
	Dir      Dir             `json:"dir"`

	Preparation *hosted.Preparation `json:"preparation,omitempty"` // With it, the process serves no member, and writes a Prepared.
}

// Shared returns the MCPM_HOME with the locked files of all seats.
func (s Start) Shared() store.Home { return store.Home{Dir: filepath.Join(s.Root, "shared")} }

// Dir is the directory of a seat.
type Dir string

// Open returns the directory that is encrypted while the seat has no gateway.
func (d Dir) Open() string { return filepath.Join(string(d), "open") }

// Saved returns the directory with all that servers save.
func (d Dir) Saved() string { return filepath.Join(d.Open(), hosted.SavedDir) }

// Lock waits until no other process uses the files.
func (d Dir) Lock() (unlock func(), err error) { return store.Home{Dir: string(d)}.Lock("files") }

// Size returns the bytes that servers have saved, and stops counting above a limit.
func (d Dir) Size(limit int64) (size int64) {
	const perEntry = 1 << 10 // Empty files fill a disk, too.

	count := func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += perEntry + info.Size()
		}

		if size > limit {
			return fs.SkipAll
		}

		return nil
	}

	for _, dir := range []string{d.Saved(), filepath.Join(string(d), "cache")} { // Servers also write their compiled code.
		_ = filepath.Walk(dir, count) // Files come and go while servers run.
	}

	return size
}

// Project returns a project without files. Servers work in another directory, so that they cannot write an .mcpmrc for it.
func (d Dir) Project() store.Project { return store.Project{Dir: filepath.Join(string(d), "project")} }

func (d Dir) workspace() string { return filepath.Join(d.Saved(), "project") }
func (d Dir) userHome() string  { return filepath.Join(string(d), "home") }
func (d Dir) state() store.Home { return store.Home{Dir: filepath.Join(d.Open(), "state")} }

// Parts are the parts of mcpm that a seat uses. They work on Start.Shared, and reach the hub with the ticket.
type Parts struct {
	Version       string
	HTTP          *http.Client // HTTP reaches the hub.
	Launcher      *launcher.Launcher
	Installer     func() *installer.Installer
	UpdateRecalls func(context.Context) error
}

// Seat serves one member.
type Seat struct {
	Start
	Parts

	hub     hosted.Peer
	remote  *http.Client // remote reaches remote servers.
	rules   *managed.Manager
	guards  *relay.Guards
	roster  *roster.Roster
	gateway *gateway.Gateway

	notes  io.Writer
	noting sync.Mutex

	installing sync.Mutex
	planning   sync.Mutex
	plan       atomic.Pointer[hosted.Plan]

	mu       sync.Mutex
	servers  []*server
	replaced []*server // replaced has the servers of earlier plans, which may still work on calls.
	absences []gateway.Absence
	full     bool // The saved files are above their limit.
	handlers map[string]*gateway.Handler
}

// serverVariables are all that a manifest can take from the runner's environment.
var serverVariables = []string{"PATH", "LANG", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR", "NODE_EXTRA_CA_CERTS", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"}

// New returns a seat, which writes one hosted.Note in each line of notes.
func New(start Start, parts Parts, notes io.Writer) (*Seat, error) {
	for _, dir := range []string{start.Dir.workspace(), start.Dir.userHome(), start.Dir.Project().Dir} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, err
		}
	}

	if err := sandbox.HandOver(start.Dir.workspace()); err != nil {
		return nil, err
	}

	s := &Seat{Start: start, Parts: parts, notes: notes, handlers: map[string]*gateway.Handler{}}
	s.hub = hosted.Peer{HTTP: parts.HTTP, URL: start.Settings.Hub, Credential: start.Ticket, Balanced: true}
	s.remote = safehttp.NewClient(safehttp.Options{Except: start.Settings.Networks.Allow, Patient: true, Proxy: http.ProxyFromEnvironment})
	s.gateway = &gateway.Gateway{
		Version:     parts.Version,
		Idle:        start.Settings.Limits.Idle,
		Absences:    s.absent,
		Unreached:   s.noteUnreached,
		FinishCalls: true,
	}

	// Messages about servers can quote a member's data, so they do not go to the runner's log.
	silent := progress.To(io.Discard)

	machine := s.machine(parts.Launcher.Machine)
	own := machine
	own.Home = func() (store.Home, error) { return start.Dir.state(), nil }

	s.rules = &managed.Manager{Home: own.Home, Now: time.Now, Report: silent}
	s.roster = &roster.Roster{Home: start.Dir.state(), Getenv: own.Getenv, Project: start.Dir.Project()}
	s.guards = &relay.Guards{
		Machine: own,
		Managed: func() *managed.Manager { return s.rules },
		Version: parts.Version,
		Report:  silent,
		Output:  io.Discard,
		Hosted:  true,
	}
	s.Launcher = &launcher.Launcher{
		Machine:  machine,
		OS:       parts.Launcher.OS,
		Packages: parts.Launcher.Packages,
		Recalls:  parts.Launcher.Recalls,
		Managed:  s.rules,
		Report:   silent,
	}

	return s, nil
}

// machine returns the runner's machine as the member's servers see it.
func (s *Seat) machine(runner store.Machine) store.Machine {
	variables := map[string]string{}

	var environment []string

	for _, name := range serverVariables {
		if value := runner.Getenv(name); value != "" {
			variables[name] = value
			environment = append(environment, name+"="+value)
		}
	}

	home := s.Shared()
	home.Compiled = string(s.Dir) // Servers write compiled code, so members cannot share it.

	return store.Machine{
		Settings: runner.Settings,
		Home:     func() (store.Home, error) { return home, nil },
		Getenv:   func(name string) string { return variables[name] },
		Environ:  func() []string { return slices.Clone(environment) },
		UserHome: s.Dir.userHome(),
		Dir:      s.Dir.Project().Dir,
		Visit:    &store.Visit{Dir: s.Dir.workspace(), Workspace: s.Dir.workspace()},
	}
}
