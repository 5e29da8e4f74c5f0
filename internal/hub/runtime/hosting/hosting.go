// Package hosting serves projects as MCP servers, with each member's own credentials. It decides who may call what, keeps the
// credentials, and passes requests to runners, which start the servers.
package hosting

import (
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/lib/cache"
	"github.com/prometheus/client_golang/prometheus"
)

// Events.
const (
	ActionDeployed     = "endpoint.deployed"
	ActionChanged      = "endpoint.changed"
	ActionDeleted      = "endpoint.deleted"
	ActionHeld         = "endpoint.held"
	ActionAccepted     = "endpoint.accepted"
	ActionConnected    = "endpoint.connected"
	ActionDisconnected = "endpoint.disconnected"
	ActionErased       = "endpoint.erased"
)

// Path is the page with a person's endpoints.
const Path = "/endpoints"

// Store is the part of the store that this package uses.
type Store interface {
	core.Records
	Account(ctx context.Context, nameOrID string) (*core.Account, error)
	MembershipsOf(ctx context.Context, accountID string) ([]core.Member, error)
	LastEvent(ctx context.Context) (int64, error)
}

// Config configures hosting.
type Config struct {
	Store      Store
	Auth       *auth.Service
	OAuth      *oauth.Service
	Registry   *registry.Service
	Ownership  *ownership.Service
	Approved   *approved.Service
	Advisories *advisories.Service
	Limiter    core.Limiter
	Metrics    prometheus.Registerer
	Log        *slog.Logger
	Now        func() time.Time
	Remind     func(context.Context, core.Reminder) error

	Keys      []string // Keys has the setting hosting-key. Without one, hosting is off.
	RunnerKey string
	Settings  hosted.Settings
	Streams   []*auditlog.Stream
	KeepCalls time.Duration

	// Strangers means that anyone can create an account. Only administrators may then create an endpoint.
	Strangers bool

	Runners   *http.Client // Runners reaches runners, and never repeats a request.
	Providers *http.Client // Providers reaches remote servers and their authorization servers.
}

// Service hosts endpoints.
type Service struct {
	Config

	vault     *vault
	callers   cache.Cache[caller]
	passes    cache.Cache[*pass]
	revisions cache.Cache[*hosted.Revision]
	live      atomic.Pointer[runnerList]
	calls     *prometheus.CounterVec

	// Streaming ends when the hub shuts down, and with it the connections that only listen.
	Streaming    context.Context
	EndStreaming context.CancelFunc
}

// recheckAfter bounds how long a change without an event goes unnoticed, such as a new verdict or an expired approval.
const recheckAfter = 3 * time.Second

// New fails if none of the keys is the one with which the stored secrets are encrypted.
func New(ctx context.Context, c Config) (*Service, error) {
	s := &Service{Config: c}
	s.Streaming, s.EndStreaming = context.WithCancel(context.Background())

	if !s.On() {
		return s, nil
	}

	s.callers = cache.New(cache.Options[caller]{Max: 10_000, TTL: func(caller) time.Duration { return recheckAfter }})
	s.passes = cache.New(cache.Options[*pass]{Max: 10_000, TTL: func(*pass) time.Duration { return recheckAfter }})
	s.revisions = cache.New(cache.Options[*hosted.Revision]{
		Max:  64 << 20,
		Size: func(_ string, r *hosted.Revision) uint32 { return uint32(len(core.JSON(r))) },
	})
	s.calls = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "mcphub_hosted_calls_total",
		Help: "Calls of tools at hosted endpoints.",
	}, []string{"decision"})
	c.Metrics.MustRegister(s.calls)

	return s, s.openVault(ctx)
}

// On reports whether the hub hosts endpoints.
func (s *Service) On() bool { return len(s.Keys) > 0 }

func (s *Service) requireOn() error {
	if s.On() {
		return nil
	}

	return core.Errorf(core.NotFound, "this hub does not host endpoints").WithHint("its operator can turn that on with the setting hosting-key")
}

// AddJobs registers the background work.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Every("endpoint-leavers", time.Hour, s.expireSeats)

	// Administrators hear of a task that keeps failing, and /readyz names it.
	r.AddTask(jobs.Task{Name: "runners", Run: s.checkRunners, Every: time.Minute, Delay: time.Minute})

	for _, stream := range s.Streams {
		stream.AddCallJobs(r)
	}
}
