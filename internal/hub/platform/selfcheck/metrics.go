package selfcheck

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// gauges are the metrics that the checks of health set.
type gauges struct {
	jobs, diskFree, diskSize, certificate *prometheus.GaugeVec
	queueJobs, queueOldest                *prometheus.GaugeVec
	taskFailing, followerLag              *prometheus.GaugeVec
	oldestJob, workers                    prometheus.Gauge
}

// newGauges registers the metrics of everything but requests and search, which internal/hub/api has.
func newGauges(m *Monitor, reg *prometheus.Registry) *gauges {
	vector := func(name, help string, labels ...string) *prometheus.GaugeVec {
		v := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
		reg.MustRegister(v)

		return v
	}

	registerParts(m, reg)
	registerConnections(m.Store, reg)

	return &gauges{
		jobs:        vector("mcphub_jobs", "Unfinished publishes of all hubs.", "state"),
		oldestJob:   vector("mcphub_oldest_job_seconds", "Age of the oldest waiting or running publish.").WithLabelValues(),
		queueJobs:   vector("mcphub_queue_jobs", "Unfinished jobs of all hubs.", "kind", "state"),
		queueOldest: vector("mcphub_queue_oldest_seconds", "Age of the oldest waiting or running job.", "kind"),
		taskFailing: vector("mcphub_task_failing", "1 if the last run of a periodic task or a follower failed.", "task"),
		followerLag: vector("mcphub_follower_lag_events", "Events that a follower has not handled.", "task"),
		workers:     vector("mcphub_workers", "Hubs that run jobs.").WithLabelValues(),
		diskFree:    vector("mcphub_disk_free_bytes", "Available space.", "directory"),
		diskSize:    vector("mcphub_disk_size_bytes", "Size of the file system.", "directory"),
		certificate: vector("mcphub_certificate_expiry_timestamp_seconds", "When the certificate of base-url expires."),
	}
}

// setJobs sets the metrics of the registered queues, also if they are empty.
func (g *gauges) setJobs(counts map[string]core.JobCount, queues []jobs.Queue) {
	for _, q := range queues {
		count := counts[q.Kind]

		for state, n := range map[string]int64{"waiting": count.Waiting, "running": count.Running, "failed": count.Parked} {
			g.queueJobs.WithLabelValues(q.Kind, state).Set(float64(n))

			if q.Kind == core.JobPublish {
				g.jobs.WithLabelValues(state).Set(float64(n))
			}
		}

		g.queueOldest.WithLabelValues(q.Kind).Set(ageOf(count).Seconds())
	}

	g.oldestJob.Set(ageOf(counts[core.JobPublish]).Seconds())
}

// registerParts adds what /readyz says.
func registerParts(m *Monitor, reg *prometheus.Registry) {
	flag := func(name, help, part string, set func() bool) {
		reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        name,
			Help:        help,
			ConstLabels: prometheus.Labels{"part": part},
		}, func() float64 {
			if set() {
				return 1
			}

			return 0
		}))
	}

	const up = "1 if a part that reads need is available."

	for part, pinger := range m.Required {
		flag("mcphub_up", up, part, isUp(pinger))
	}

	flag("mcphub_up", up, "blobs", m.BlobsUp)

	const degraded = "1 if a part has a problem; /readyz has the reason."

	parts := []string{"email"}
	for _, c := range m.checks {
		parts = append(parts, c.part)
	}

	for _, part := range parts {
		flag("mcphub_degraded", degraded, part, func() bool { return m.Degraded()[part].Since != nil })
	}

	for engine := range m.Search.Lag() {
		flag("mcphub_degraded", degraded, engine, func() bool {
			_, is := m.Search.Degraded()[engine]
			return is
		})
	}
}

// isUp returns a check that asks a part at most once a second, because /metrics has no rate limit.
func isUp(part core.Pinger) func() bool {
	var (
		mu    sync.Mutex
		asked time.Time
		up    bool
	)

	return func() bool {
		mu.Lock()
		defer mu.Unlock()

		if time.Since(asked) > time.Second {
			ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
			defer cancel()

			up = part.Ping(ctx) == nil
			asked = time.Now()
		}

		return up
	}
}

func registerConnections(store Store, reg *prometheus.Registry) {
	connections := func(state string, count func() int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "mcphub_database_connections",
			Help:        "Open connections to the database.",
			ConstLabels: prometheus.Labels{"state": state},
		}, func() float64 { return float64(count()) })
	}

	reg.MustRegister(
		connections("busy", func() int { return store.Connections().InUse }),
		connections("idle", func() int { return store.Connections().Idle }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "mcphub_database_wait_seconds_total", Help: "Time that queries waited for a free connection."},
			func() float64 { return store.Connections().WaitDuration.Seconds() }),
	)
}
