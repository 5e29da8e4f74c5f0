package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"
)

const (
	clockTick   = 10 * time.Millisecond // clockTick is the unit of times in /proc.
	idleWindow  = 2 * time.Second
	idleUse     = idleWindow / 25 // idleUse is the most CPU time that an idle program uses in idleWindow.
	idleTimeout = 15 * time.Minute
)

// processorTime returns the CPU time that the process has used, or 0 on a system without /proc.
func (t *target) processorTime() time.Duration {
	const userField = 11 // Fields are counted from the end of the program's name.

	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", t.process.PID))
	if err != nil {
		return 0
	}

	_, rest, _ := strings.Cut(string(stat), ") ")
	times := strings.Join(strings.Fields(rest)[userField:], " ")

	var user, system int64
	if _, err := fmt.Sscan(times, &user, &system); err != nil {
		return 0
	}

	return time.Duration(user+system) * clockTick
}

// idle waits until the background work of the program has ended. After an import, a hub works for minutes after its indexes
// are complete, and a load would get only a part of the processors.
func (t *target) idle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()

	for {
		before := t.processorTime()

		select {
		case <-ctx.Done():
			return fmt.Errorf("%s is still busy with background work: %w", t.name, ctx.Err())
		case <-time.After(idleWindow):
		}

		if t.processorTime()-before <= idleUse {
			return nil
		}
	}
}

// loadRound runs one round of a load, and records the CPU time that the program used for it.
func (b *bench) loadRound(ctx context.Context, t *target, paths []string) (result, error) {
	before := t.processorTime()

	r, err := load(ctx, t.addr, paths, acceptJSON, b.connections, 0, b.duration/rounds)
	if err != nil {
		return result{}, err
	}

	r.used = t.processorTime() - before

	return r, nil
}
