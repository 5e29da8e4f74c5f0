// Package scans scans versions before they are published and again when something has changed, keeps the reports, and acts on them.
// Full scans run in a child process, so that a hostile package cannot crash the hub or fill its memory.
package scans

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Store is what the service reads and writes besides the registry.
type Store interface {
	core.Records
	core.Servers
	core.Versions
	core.Namespaces
	core.Ratings
	core.Jobs
	core.JobOversight
}

// Config configures a Service.
type Config struct {
	Store      Store
	Registry   *registry.Service
	Moderation *moderation.Service
	Alerts     *alerts.Service
	Notary     *notary.Service
	Log        *slog.Logger
	Now        func() time.Time
	BaseURL    string
	Policy     Policy

	// Command starts a scan, see checks.Serve. With nil, there are only quick checks, which download and run nothing.
	Command   []string
	Environ   []string
	Dir       string // Dir has the files of running scans.
	Analyzers string // Analyzers is the directory with the analyzers.
	Workers   int    // Workers is the number of scans at once, besides those before publishing.
	Nightly   string // Nightly is the local time of the nightly scans, such as "03:00", or "" for none.

	Memo string // Memo is the directory that remembers the findings in dependencies, or "".

	// Budget limits the background scans between two nights. OnBattery pauses them, and may be nil.
	Budget    Cost
	OnBattery func() bool

	AllowPrivate bool
	Offline      bool // Scans may be unable to download packages.

	// Finished gets the report of each scan that ended, for metrics. It may be nil.
	Finished func(r *findings.Report, full bool, took time.Duration)

	// Options returns the settings of the checks, and whether the advisories in them are outdated.
	Options func(ctx context.Context) (o checks.Options, outdated bool, err error)

	// Started is called with the result of starting a published version in a scan. It may be nil.
	Started func(ctx context.Context, v *core.Version, start findings.Start, at time.Time) error

	// Listed is called with what a server said about itself in a scan. It may be nil.
	Listed func(ctx context.Context, v *core.Version, listing findings.Listing) error

	// Advisories returns the advisories of this hub about a version. It may be nil.
	Advisories func(ctx context.Context, v *core.Version) ([]findings.Finding, error)

	// Layers reads an image of this hub, see oci.Service.ReadLayers.
	Layers func(ctx context.Context, image, namespace string, each func(io.Reader) error) (bool, error)
}

// Service is the scanning service.
type Service struct {
	Config
	Exceptions *exceptions.Service

	runner  *jobs.Runner
	stores  stores
	rated   ratedServers
	stopped context.Context
	stop    context.CancelFunc
}

// New returns a Service, and adds its stage and its condition to the registry.
func New(c Config) *Service {
	s := &Service{Config: c, Exceptions: &exceptions.Service{Store: c.Store, Registry: c.Registry, Now: c.Now}}
	s.stopped, s.stop = context.WithCancel(context.Background())

	stage := registry.Stage{Name: "security", State: core.Scanning, Check: s.beforePublishing}
	if s.runsFullScans() {
		stage.Time = scanTime + time.Minute
	}

	c.Registry.Publishing.AddStage(stage)
	c.Registry.AddCondition(c.Moderation.NotBanned)

	return s
}

func (s *Service) runsFullScans() bool { return len(s.Command) > 0 }

// AddJobs registers the scans, and the follower that requests them and creates alerts.
func (s *Service) AddJobs(r *jobs.Runner) {
	s.runner = r
	retries := jobs.Backoff(time.Minute, 4, 4)

	r.AddQueue(jobs.Queue{Kind: scanKind, Handle: s.scanJob, Retries: retries, Workers: s.Workers, MaxAge: 24 * time.Hour})
	r.AddQueue(jobs.Queue{Kind: attestKind, Handle: s.attestJob, Retries: jobs.Backoff(2*attestPause, 2, 6)})
	r.Follow(jobs.Follower{Name: "security", Handle: s.handleEvents})
	r.Every("score-corrections", 24*time.Hour, s.CorrectScores)
	r.Every("exception-expiry", time.Hour, s.expireExceptions)

	if s.Nightly != "" {
		r.AddQueue(jobs.Queue{Kind: nightlyKind, Handle: s.nightlyJob, Retries: retries, After: scanKind, Ready: s.mayScan})
		r.AddTask(jobs.Task{Name: "nightly-scans", Every: 5 * time.Minute, Delay: nightlyDelay, Run: s.startNightly})
	}

	// A shutdown waits for running publishes, so their scans are canceled. They are repeated after the next start.
	r.OnStop(func(context.Context) { s.stop() })
}
