package runner

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
)

const (
	// storedAtOnce is about how many seats with saved files a heartbeat asks.
	storedAtOnce = 50
	// firstRetry is short, because a hub starts its own runner just before it answers.
	firstRetry = 250 * time.Millisecond
	lastTime   = 2 * time.Second
)

// heart reports to the hub, and carries out its orders.
type heart struct {
	runner   *Runner
	address  string
	answered time.Time
	failing  bool
	unasked  []string // unasked has the seats with saved files that are left in this round.
}

func (h *heart) run(ctx context.Context) {
	for {
		h.report(h.beat(ctx))
		h.endUnneeded()

		pause := hosted.HeartbeatEvery
		if h.runner.settings.Load() == nil && time.Since(h.answered) < hosted.Lease {
			pause = firstRetry
		}

		if !h.failing && h.runner.spool.isBehind() {
			pause = 0
		}

		if core.Sleep(ctx, pause) != nil {
			break
		}
	}

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastTime)
	defer cancel()

	h.address = ""
	_ = h.beat(last) // Calls that the hub does not get now stay on the disk for the next start.
}

func (h *heart) report(err error) {
	if err != nil && !h.failing && !errors.Is(err, context.Canceled) {
		h.runner.Report.Warnf("cannot report to %s: %v", h.runner.Hub.URL, cmp.Or(errors.Unwrap(err), err))
	}

	h.failing = err != nil
}

// endUnneeded ends idle gateways. Without the hub, it ends all: they would miss a recall, and another runner may have taken over.
func (h *heart) endUnneeded() {
	for _, p := range h.runner.running() {
		if p.idleFor() > h.runner.settings.Load().Limits.Idle || time.Since(h.answered) > hosted.Lease {
			p.stop()
		}
	}
}

func (h *heart) beat(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, hosted.Lease/3)
	defer cancel()

	r := h.runner
	running := r.running()

	batch, notes, err := r.spool.oldest()
	if err != nil {
		return err
	}

	beat := hosted.Heartbeat{
		Runner:  r.id,
		Address: h.address,
		Secret:  r.secret,
		Running: slices.Collect(maps.Keys(running)),
		Stored:  h.nextStored(),
		Batch:   batch,
		Notes:   notes,
	}

	var orders hosted.Orders
	if err := r.Hub.Ask(ctx, hosted.HeartbeatPath, beat, &orders); err != nil {
		return err
	}

	h.answered = time.Now()
	r.follow(orders, running)

	return r.spool.remove(batch)
}

func (h *heart) nextStored() []string {
	if len(h.unasked) == 0 {
		h.unasked = h.runner.stored()
	}

	next, _ := core.First(h.unasked, storedAtOnce)
	h.unasked = h.unasked[len(next):]

	return next
}

// follow carries out the orders about the gateways that the hub was asked about.
func (r *Runner) follow(orders hosted.Orders, asked map[string]*process) {
	if r.settings.Swap(&orders.Settings) == nil {
		for _, id := range r.stored() { // A crash leaves files open.
			r.encrypt(id)
		}

		close(r.registered)
		r.Report.Notef("Running the hosted endpoints of %s\n", orders.Settings.Hub)
	}

	for id, p := range asked {
		if stamp := orders.Stamps[id]; stamp != "" {
			go p.refresh(stamp)
		} else {
			p.stop()
		}
	}

	for _, id := range orders.Erase {
		if isSeatID(id) && asked[id] == nil {
			r.erase(id)
		}
	}
}
