// Package uptime tracks whether servers work. It probes remote servers, records whether packages start in scans, and keeps daily
// figures and incidents.
package uptime

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe"
)

// Scope says which servers a hub probes.
type Scope string

const (
	Off  Scope = "off"
	Used Scope = "used" // Used selects the servers that were published on the hub or installed from it.
	All  Scope = "all"
)

// Retention is how long daily figures, incidents, and announcements are kept.
const Retention = 400 * 24 * time.Hour

// Store is the part of the store that the service uses.
type Store interface {
	core.Records
	core.Servers
	core.Versions
	core.Healths
}

// Sealer encrypts credentials; see auth.Service.Encrypt.
type Sealer interface {
	Encrypt(purpose, text string) string
	Decrypt(purpose, encrypted string) (string, bool)
}

// Config configures a Service.
type Config struct {
	Store    Store
	Series   core.TimeSeries
	Registry *registry.Service
	Sealer   Sealer
	Prober   *probe.Prober
	Log      *slog.Logger
	Now      func() time.Time

	Scope        Scope
	Hosts        []string      // Hosts limits probes to these host names, unless it is empty. "*.example.com" covers all below a domain.
	Interval     time.Duration // Interval is the time between two probes of a working server.
	HostGap      time.Duration // HostGap is the shortest time between the starts of two probes at one host.
	NetworkCheck string        // NetworkCheck is a URL that answers whenever the hub has a network. It may be empty.

	// CheckAddress fails for a URL that the hub would never call. It may be nil.
	CheckAddress func(ctx context.Context, url string) error
}

// Service is the health service.
type Service struct {
	Config

	// Listed is called after each probe that read all tools, prompts, and resources of a server. Lists that were read with the
	// publisher's credential are only passed on for private servers. It may be nil, and may be called concurrently.
	Listed func(ctx context.Context, srv *core.Server, entry string, capabilities []core.Capability) error

	// Maintenance returns the maintenance of a server that is in progress, or else the next one, or nil. It may be nil.
	Maintenance func(ctx context.Context, srv *core.Server) (*wire.Maintenance, error)

	lock    *jobs.Lock
	network networkCheck

	mu     sync.Mutex
	used   map[string]bool      // The servers that mcpm fetched today. The value is true until chooseUsed has handled the server.
	paused map[string]time.Time // paused has the hosts that asked for a pause, with its end.
	last   map[string]time.Time // last has the start of the latest probe by host, on the real clock.
}

func New(c Config) *Service {
	return &Service{Config: c, used: map[string]bool{}, paused: map[string]time.Time{}, last: map[string]time.Time{}}
}

// AddJobs registers the probes, the choice of servers, and the upkeep of daily figures.
func (s *Service) AddJobs(r *jobs.Runner) {
	s.lock = r.Lock("probe-round")

	r.Follow(jobs.Follower{Name: "monitors", Handle: s.handleEvents})
	r.AddTask(jobs.Task{Name: "monitor-choice", Every: time.Hour, EachHub: true, Run: s.chooseAll})
	r.AddTask(jobs.Task{Name: "uptime-days", Every: time.Hour, Retry: 5 * time.Minute, Delay: time.Minute, Run: s.storeDays})

	if s.Scope != Off {
		r.AddTask(jobs.Task{Name: "probes", Every: min(2*time.Second, s.Interval/5), EachHub: true, Run: s.probeDue})
		r.AddTask(jobs.Task{Name: "monitor-installs", Every: 2 * time.Second, EachHub: true, OnWeb: true, Run: s.chooseUsed})
	}
}
