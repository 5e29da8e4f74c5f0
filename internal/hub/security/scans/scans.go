// Package scans scans versions before they are published and again every night, keeps the reports, and acts on them.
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
	"github.com/mcphub/mcphub/internal/hub/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/alerts"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Store is what the service reads and writes besides the registry.
type Store interface {
	core.Records
	core.Servers
	core.Versions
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
	Command []string
	Environ []string
	Dir     string // Dir has the files of running scans.
	Workers int    // Workers is the number of scans at once, besides those before publishing.
	Nightly string // Nightly is the local time of the nightly scans, such as "03:00", or "" for none.

	AllowPrivate bool

	// Finished gets the report of each scan that ended, for metrics. It may be nil.
	Finished func(r *findings.Report, full bool, took time.Duration)

	// Options returns the settings of the checks, and whether the advisories in them are outdated.
	Options func(ctx context.Context) (o checks.Options, outdated bool, err error)

	// Started is called with the result of starting a published version in a scan. It may be nil.
	Started func(ctx context.Context, v *core.Version, start findings.Start, at time.Time) error

	// Layers reads an image of this hub, see oci.Service.ReadLayers.
	Layers func(ctx context.Context, image, namespace string, each func(io.Reader) error) (bool, error)
}

// Service is the scanning service.
type Service struct {
	Config
	runner  *jobs.Runner
	stopped context.Context
	stop    context.CancelFunc
}

// New returns a Service, and adds its stage and its condition to the registry.
func New(c Config) *Service {
	s := &Service{Config: c}
	s.stopped, s.stop = context.WithCancel(context.Background())

	stage := registry.Stage{Name: "security", State: core.Scanning, Check: s.beforePublishing}
	if s.full() {
		stage.Time = scanTime + time.Minute
	}

	c.Registry.AddStage(stage)
	c.Registry.AddCondition(c.Moderation.NotBanned)

	return s
}

func (s *Service) full() bool { return len(s.Command) > 0 }

// AddJobs registers the scans, and the follower that requests them and creates alerts.
func (s *Service) AddJobs(r *jobs.Runner) {
	s.runner = r
	retries := jobs.Backoff(time.Minute, 4, 4)

	r.AddQueue(jobs.Queue{Kind: scanKind, Handle: s.scanJob, Retries: retries, Workers: s.Workers, MaxAge: 24 * time.Hour})
	r.AddQueue(jobs.Queue{Kind: attestKind, Handle: s.attestJob, Retries: jobs.Backoff(2*attestPause, 2, 6)})
	r.Follow(jobs.Follower{Name: "security", Handle: s.handleEvents})
	r.Every("score-corrections", 24*time.Hour, s.CorrectScores)

	if s.Nightly != "" {
		r.AddQueue(jobs.Queue{Kind: nightlyKind, Handle: s.nightlyJob, Retries: retries, After: scanKind})
		r.AddTask(jobs.Task{Name: "nightly-scans", Every: 5 * time.Minute, Delay: nightlyDelay, Run: s.startNightly})
	}

	// A shutdown waits for running publishes, so it ends their scans. The next hub repeats them.
	r.OnStop(func(context.Context) { s.stop() })
}
