// Package scans scans versions before they are published and again every night, keeps the reports, and acts on them.
// Full scans run in a child process, so that a hostile package cannot crash the hub or fill its memory.
package scans

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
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
	core.Events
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
	Dir     string // for the files of scans
	Workers int    // scans at once, besides those before publishing
	Nightly string // local time of the nightly scans, "03:00"; "" for none

	AllowPrivate bool

	// Options returns the settings of the checks, and whether the advisories in them are outdated.
	Options func(ctx context.Context) (o checks.Options, outdated bool, err error)

	// Layers reads an image of this hub, see oci.Service.ReadLayers.
	Layers func(ctx context.Context, image, namespace string, each func(io.Reader) error) (bool, error)
}

// Service is the scanning service.
type Service struct {
	Config
	wake    chan struct{} // a scan was requested
	stopped context.Context
	stop    context.CancelFunc
}

// New returns a Service, and adds its stage and its condition to the registry.
func New(c Config) *Service {
	s := &Service{Config: c, wake: make(chan struct{}, 1)}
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

// Run follows events, delivers alerts, and scans in the background until ctx ends. Then it also ends the scans of versions
// that are being published, which the next hub repeats.
func (s *Service) Run(ctx context.Context, withJobs bool) {
	defer context.AfterFunc(ctx, s.stop)()

	if !withJobs {
		<-ctx.Done()
		s.stop()

		return
	}

	var wg sync.WaitGroup

	wg.Go(func() { s.repeat(ctx, "correct stored scores", time.Hour, nil, s.CorrectScores) })
	wg.Go(func() { s.repeat(ctx, "follow events", time.Second, nil, s.Follow) })
	wg.Go(func() {
		s.repeat(ctx, "deliver alerts", 5*time.Second, nil, func(ctx context.Context) (bool, error) { return false, s.Alerts.Deliver(ctx) })
	})

	began := s.Now()

	for range max(s.Workers, 1) {
		wg.Go(func() {
			s.repeat(ctx, "scan", 5*time.Second, s.wake, func(ctx context.Context) (bool, error) {
				if more, err := s.ScanRequested(ctx); more || err != nil || s.Now().Sub(began) < nightlyDelay {
					return more, err
				}

				return s.ScanNightly(ctx)
			})
		})
	}

	wg.Wait()
}

// repeat calls step again at once if it has more to do, and otherwise after a pause. It logs an error only once.
func (s *Service) repeat(ctx context.Context, what string, pause time.Duration, wake <-chan struct{}, step func(context.Context) (more bool, err error)) {
	for last := ""; ctx.Err() == nil; {
		more, err := step(ctx)
		if err == nil {
			last = ""
		} else if err.Error() != last && ctx.Err() == nil {
			last = err.Error()
			s.Log.Error("could not "+what, "error", err)
		}

		if more && err == nil {
			continue
		}

		select {
		case <-ctx.Done():
		case <-wake:
		case <-time.After(pause):
		}
	}
}

// row returns a stored row, or a new one with that key.
func row[T any](ctx context.Context, t core.Table[T], key string) (*core.Row[T], error) {
	r, err := t.Get(ctx, key)
	if core.KindOf(err) == core.NotFound {
		return &core.Row[T]{Key: key}, nil
	}

	return r, err
}

// raced reports whether another hub changed a row first.
func raced(err error) bool {
	return core.KindOf(err) == core.Conflict || core.KindOf(err) == core.Exists
}
