// Package selfcheck checks the parts of a hub that can fail while reads still work: database, jobs, disks, storage, and certificate.
package selfcheck

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

const (
	checkEvery   = 2 * time.Second
	checkTimeout = 10 * time.Second
	remindEvery  = 10 * time.Minute // A lasting problem is logged again after this time.
)

// ErrUnknown is the result of a check that could not run. The part that it depends on reports the reason.
var ErrUnknown = errors.New("not checked")

// check looks at one part of a hub that can fail while reads still work.
type check struct {
	part  string
	every time.Duration
	again time.Duration // The interval between checks while there is a problem.
	run   func(context.Context) error
}

// Optional identifies a part that only some hubs have. Each needs an alert and a section in docs/operate/runbooks.md.
type Optional int

const (
	Backup Optional = iota
	Cache
	Certificate
	Replica
	SCIM
	Series
	TLS
)

// OptionalNames has the name of each optional part in /readyz and in the metrics.
var OptionalNames = [...]string{
	Backup:      "backup",
	Cache:       "cache",
	Certificate: "certificate",
	Replica:     "replica",
	SCIM:        "scim",
	Series:      "series",
	TLS:         "tls",
}

// Part is a further part of the hub that can be degraded.
type Part struct {
	Name  Optional
	Every time.Duration
	Check func(context.Context) error // Check fails with a core.Error, whose message is public.
}

// Store is the database of the hub.
type Store interface {
	core.Pinger
	core.Settings
	core.JobOversight
	Connections() sql.DBStats
	CheckSchema(ctx context.Context) error
}

// Blobs is the storage for bundles and images.
type Blobs interface {
	core.Pinger
	Dir() string
	Check(ctx context.Context) error
}

// Config has the parts of the hub that a Monitor checks.
type Config struct {
	Settings *config.Config
	Instance string // Instance identifies this hub among those that share a database.
	Store    Store
	Blobs    Blobs
	Registry *registry.Service
	Search   *search.Service
	Jobs     *jobs.Runner
	Required map[string]core.Pinger // Required has the parts without which the hub cannot answer reads.
	Series   core.Pinger            // Series is nil if the time series are in the database.
	Parts    []Part
	Metrics  *prometheus.Registry
	Log      *slog.Logger
}

// Problem describes a part that works only partly.
type Problem struct {
	Behind int64      `json:"events_behind,omitempty"` // Behind is the lag of a search engine.
	Since  *time.Time `json:"since,omitempty"`
	Error  string     `json:"error,omitempty"`
}

// Monitor runs the checks in the background, and reports their problems at /readyz, in metrics, and in the log.
type Monitor struct {
	Config

	checks    []check
	metrics   *gauges
	blobsDown atomic.Bool

	mu       sync.Mutex
	problems map[string]Problem
	logged   map[string]time.Time
}

// New returns a monitor, and registers its metrics and its tasks.
func New(c Config) *Monitor {
	m := &Monitor{Config: c, problems: map[string]Problem{}, logged: map[string]time.Time{}}
	m.checks = []check{
		{"database", heartbeatEvery, checkEvery, m.checkDatabase},
		{"schema", 30 * time.Second, 5 * time.Second, m.checkSchema},
		{"jobs", checkEvery, checkEvery, m.checkJobs},
		{"tasks", checkEvery, checkEvery, m.checkTasks},
		{"disk", checkEvery, checkEvery, m.checkDisks},
		{"storage", 30 * time.Second, checkEvery, m.checkStorage},
		{"blobs", 10 * time.Minute, time.Minute, m.checkBundles},
	}

	if c.Settings.CheckCert {
		m.checks = append(m.checks, check{OptionalNames[Certificate], time.Minute, 5 * time.Second, m.checkCertificate})
	}

	if c.Series != nil {
		m.checks = append(m.checks, check{OptionalNames[Series], 5 * time.Second, checkEvery, c.Series.Ping})
	}

	for _, p := range c.Parts {
		m.checks = append(m.checks, check{OptionalNames[p.Name], p.Every, p.Every, p.Check})
	}

	m.metrics = newGauges(m, c.Metrics)

	// Each check is a task of its own, since it may hang on the part that it checks.
	for _, check := range m.checks {
		task := jobs.Task{
			Name:    "check-" + check.part,
			Every:   check.every,
			Retry:   check.again,
			EachHub: true,
			OnWeb:   true,
			Quiet:   true,
		}
		task.Run = func(ctx context.Context) error { return m.run(ctx, check) }

		if check.part == "database" {
			task.Stop = m.SignOff
		}

		c.Jobs.AddTask(task)
	}

	return m
}

// problem returns the result of a failed check. Its message is public; its cause and hint are only logged.
func problem(format string, args ...any) *core.Error {
	return core.Errorf(core.Unavailable, format, args...)
}

// Check runs each check once.
func (m *Monitor) Check(ctx context.Context) {
	for _, c := range m.checks {
		m.recordResult(c.part, c.run(ctx))
	}
}

func (m *Monitor) run(ctx context.Context, c check) error {
	limited, cancel := context.WithTimeout(ctx, max(checkTimeout, c.again))
	defer cancel()

	err := c.run(limited)
	if ctx.Err() == nil {
		m.recordResult(c.part, err)
	}

	return err
}

// recordResult records the result of a check, and logs the start and the end of a problem.
func (m *Monitor) recordResult(part string, err error) {
	if errors.Is(err, ErrUnknown) {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	d, known := m.problems[part]
	if err == nil {
		if known {
			m.Log.Info("recovered", "part", part, "after", time.Since(*d.Since).Round(time.Second))
		}

		delete(m.problems, part)

		return
	}

	if !known {
		since := time.Now().UTC().Truncate(time.Second)
		d.Since = &since
	}

	// A changed message is logged at most once a minute, because messages with counts and ages change all the time.
	reason := PublicReason(err)
	quiet := time.Since(m.logged[part])
	if !known || quiet > remindEvery || (reason != d.Error && quiet > time.Minute) {
		attrs := []any{"part", part, "error", err}
		if e := (*core.Error)(nil); errors.As(err, &e) && e.Hint != "" {
			attrs = append(attrs, "hint", e.Hint)
		}

		m.Log.Warn("degraded", attrs...)
		m.logged[part] = time.Now()
	}

	d.Error = reason
	m.problems[part] = d
}

// Degraded returns the current problems by part.
func (m *Monitor) Degraded() map[string]Problem {
	m.mu.Lock()
	defer m.mu.Unlock()

	return maps.Clone(m.problems)
}

// PublicReason returns what /readyz says about an error. Addresses and other details are only logged.
func PublicReason(err error) string {
	if e := (*core.Error)(nil); errors.As(err, &e) {
		return redact.Text(e.Message)
	}

	reason, _ := neterr.Explain(err)

	return cmp.Or(reason, "internal error, see the hub's log")
}
