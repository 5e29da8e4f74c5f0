package main

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	heartbeatsKey  = "heartbeats" // the setting with the hubs that run
	heartbeatEvery = 5 * time.Second
	heartbeatLife  = 30 * time.Second // also allows for clocks that differ
	longestQueue   = time.Minute      // a publish that waits longer is reported
)

// heartbeat is the last sign of life of a hub.
type heartbeat struct {
	At     time.Time `json:"at"`
	Worker bool      `json:"worker"`
}

// living returns the recent heartbeats in a stored value, by instance.
func living(stored []byte) map[string]heartbeat {
	var all map[string]heartbeat
	if json.Unmarshal(stored, &all) != nil || all == nil {
		return map[string]heartbeat{} // the next heartbeats replace it
	}

	maps.DeleteFunc(all, func(_ string, b heartbeat) bool { return now().Sub(b.At) > heartbeatLife })

	return all
}

// setHeartbeat stores the heartbeat of this hub. The zero value removes it.
func (h *health) setHeartbeat(ctx context.Context, beat heartbeat) error {
	for {
		before, err := h.p.store.SetSettingOnce(ctx, heartbeatsKey, []byte("{}"))
		if err != nil {
			return err
		}

		all := living(before)
		if all[h.p.instance] = beat; beat.At.IsZero() {
			delete(all, h.p.instance)
		}

		after, err := json.Marshal(all)
		if err != nil {
			return err
		}

		if stored, err := h.p.store.SwapSetting(ctx, heartbeatsKey, before, after); stored || err != nil {
			return err
		}
	}
}

// checkDatabase writes the heartbeat, which also shows whether the database accepts writes.
func (h *health) checkDatabase(ctx context.Context) error {
	if err := h.p.store.Ping(ctx); err != nil { // a write would wait for the database to come back
		return err
	}

	err := h.setHeartbeat(ctx, heartbeat{At: now(), Worker: h.p.config.Role != "web"})
	if errors.Is(err, context.DeadlineExceeded) {
		return problem("the database did not complete a write within %s", checkTimeout).WithHint("check its locks, its disk, and its synchronous standbys")
	}

	return err
}

// signOff removes the heartbeat of a hub that stops, so that others know at once.
func (h *health) signOff(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()

	if err := h.setHeartbeat(ctx, heartbeat{}); err != nil {
		h.p.log.Warn("could not remove the heartbeat; other hubs count this one until it expires", "error", err)
	}
}

// checkJobs fails if publishes do not complete, and says why.
func (h *health) checkJobs(ctx context.Context) error {
	waiting, running, failed, err := h.p.store.JobCounts(ctx, now())
	if err != nil {
		return errUnknown
	}

	first, err := h.p.store.Queue(ctx, 1)
	if err != nil {
		return errUnknown
	}

	workers, err := h.countWorkers(ctx)
	if err != nil {
		return errUnknown
	}

	var age time.Duration
	if len(first) > 0 && !first[0].Parked {
		age = now().Sub(first[0].CreatedAt).Round(time.Second)
	}

	h.metrics.jobs.WithLabelValues("waiting").Set(float64(waiting))
	h.metrics.jobs.WithLabelValues("running").Set(float64(running))
	h.metrics.jobs.WithLabelValues("failed").Set(float64(failed))
	h.metrics.oldestJob.Set(age.Seconds())
	h.metrics.workers.Set(float64(workers))

	const startWorker = "start a hub with --role worker or --role all"

	switch queued := core.Count(waiting+running, "publish is", "publishes are"); {
	case workers == 0 && waiting+running > 0:
		return problem("no worker is running; %s waiting, the oldest for %s", queued, age).WithHint(startWorker)
	case workers == 0:
		return problem("no worker is running, so bundles cannot be published").WithHint(startWorker)
	case failed > 0:
		return problem("%s failed too often", core.Plural(failed, "job")).WithHint("see mcphub admin jobs list, then run mcphub admin jobs retry")
	case age > longestQueue:
		return problem("%s waiting, the oldest for %s", queued, age).WithHint("see mcphub admin jobs list")
	}

	return nil
}

func (h *health) countWorkers(ctx context.Context) (int, error) {
	stored, err := h.p.store.Setting(ctx, heartbeatsKey)
	if err != nil && core.KindOf(err) != core.NotFound {
		return 0, err
	}

	all := living(stored)
	all[h.p.instance] = heartbeat{Worker: h.p.config.Role != "web"} // its own may not be stored yet
	maps.DeleteFunc(all, func(_ string, b heartbeat) bool { return !b.Worker })

	return len(all), nil
}

// markRunning leaves a file in the data directory until the returned function is called, and reports one that an earlier
// run left. A process that is killed cannot log that itself.
func markRunning(data string, log *slog.Logger) (stopped func()) {
	path := filepath.Join(data, "running")
	if info, err := os.Stat(path); err == nil {
		log.Warn("the previous run crashed or was killed; its unfinished publishes continue", "started", info.ModTime().UTC().Format(time.RFC3339))
	}

	_ = os.WriteFile(path, nil, 0o600) // a full disk must not keep a hub from answering reads

	return func() { _ = os.Remove(path) }
}
