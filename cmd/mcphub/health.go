package main

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	checkEvery   = 2 * time.Second
	checkTimeout = 10 * time.Second
	remindEvery  = 10 * time.Minute // of a lasting problem, in the log
)

// errUnknown is the result of a check that could not run. The part that it depends on reports the reason.
var errUnknown = errors.New("not checked")

// check looks at one part of a hub that can fail while reads still work.
type check struct {
	part  string
	every time.Duration
	again time.Duration // while there is a problem
	run   func(context.Context) error
}

// health runs the checks in the background, and reports their problems at /readyz, in metrics, and in the log.
type health struct {
	p       *hubProgram
	checks  []check
	metrics *gauges

	mu       sync.Mutex
	problems map[string]api.Degradation
	logged   map[string]time.Time
}

func newHealth(p *hubProgram, reg *prometheus.Registry) *health {
	h := &health{p: p, problems: map[string]api.Degradation{}, logged: map[string]time.Time{}}
	h.checks = []check{
		{"database", heartbeatEvery, checkEvery, h.checkDatabase},
		{"jobs", checkEvery, checkEvery, h.checkJobs},
		{"disk", checkEvery, checkEvery, h.checkDisks},
		{"storage", 30 * time.Second, checkEvery, p.blobs.Check},
		{"blobs", 10 * time.Minute, time.Minute, h.checkBundles},
	}

	if p.config.CheckCert {
		h.checks = append(h.checks, check{"certificate", time.Minute, 5 * time.Second, h.checkCertificate})
	}

	h.metrics = newGauges(h, reg)

	return h
}

// problem returns the result of a failed check. Its message is public; its cause and hint are only logged.
func problem(format string, args ...any) *core.Error {
	return core.Errorf(core.Unavailable, format, args...)
}

// run checks until ctx ends. Each check has its own loop, since it may hang on the part that it checks.
func (h *health) run(ctx context.Context) {
	var wg sync.WaitGroup
	for _, c := range h.checks {
		wg.Go(func() { h.repeat(ctx, c) })
	}

	wg.Wait()
	h.signOff(ctx)
}

func (h *health) repeat(ctx context.Context, c check) {
	for {
		limited, cancel := context.WithTimeout(ctx, max(checkTimeout, c.again))
		err := c.run(limited)

		cancel()

		if ctx.Err() != nil {
			return
		}

		h.note(c.part, err)

		pause := c.every
		if err != nil {
			pause = c.again
		}

		if core.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// note records the result of a check, and logs the start and the end of a problem.
func (h *health) note(part string, err error) {
	if errors.Is(err, errUnknown) {
		return
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	d, known := h.problems[part]
	if err == nil {
		if known {
			h.p.log.Info("recovered", "part", part, "after", now().Sub(*d.Since).Round(time.Second))
		}

		delete(h.problems, part)

		return
	}

	if !known {
		since := now().Truncate(time.Second)
		d.Since = &since
	}

	// Messages with counts and ages change all the time.
	reason, quiet := api.PublicReason(err), time.Since(h.logged[part])
	if !known || quiet > remindEvery || reason != d.Error && quiet > time.Minute {
		attrs := []any{"part", part, "error", err}
		if e := (*core.Error)(nil); errors.As(err, &e) && e.Hint != "" {
			attrs = append(attrs, "hint", e.Hint)
		}

		h.p.log.Warn("degraded", attrs...)
		h.logged[part] = time.Now()
	}

	d.Error = reason
	h.problems[part] = d
}

// degraded returns the current problems by part.
func (h *health) degraded() map[string]api.Degradation {
	h.mu.Lock()
	defer h.mu.Unlock()

	return maps.Clone(h.problems)
}
