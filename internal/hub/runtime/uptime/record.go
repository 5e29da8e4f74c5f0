package uptime

import (
	"context"
	"hash/fnv"
	"reflect"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe"
)

const (
	confirmations = 2 // confirmations is how many probes in a row must fail, or have no result, before the state changes.

	// relapseConfirmations is how many probes in a row must work to end an incident that began soon after another one.
	relapseConfirmations = 3

	retryFactor = 5  // retryFactor divides the interval while a result is not confirmed.
	rareFactor  = 12 // rareFactor multiplies the interval of servers that were not installed, and limits the back-off.

	// steadyFailures is how many probes fail at the normal interval before the pauses double.
	steadyFailures = 12
)

// probeServer probes one server, and records the result.
func (s *Service) probeServer(ctx context.Context, id string) error {
	row, err := monitorTable(s).Get(ctx, id)
	if err != nil {
		return err
	}

	if !row.Value.isDue(s.Now()) {
		return nil
	}

	e := row.Value.Endpoint

	if !s.allowsHost(e.hostname()) { // The allowed hosts have changed, and chooseAll has not reached this server yet.
		return s.refresh(ctx, id, nil)
	}

	s.mu.Lock()
	resume := s.paused[e.hostKey()]
	s.mu.Unlock()

	if resume.After(s.Now()) {
		return s.postpone(ctx, id, resume)
	}

	target, err := s.targetOf(ctx, id, e)
	if err != nil {
		return err
	}

	r := s.Prober.Probe(ctx, target)
	if r.Silent && r.State.Failing() {
		if r, err = s.confirmFailure(ctx, &row.Value, r); err != nil {
			return err
		}
	}

	if ctx.Err() != nil { // The hub's shutdown interrupted the probe, so discard its result.
		return ctx.Err()
	}

	return s.record(ctx, id, e, target.HasCredential, r)
}

// postpone moves a probe to the server's first turn after a time.
func (s *Service) postpone(ctx context.Context, id string, after time.Time) error {
	return s.refresh(ctx, id, func(c *change) {
		if c.Endpoint != nil {
			c.Due = s.nextProbeTime(id, after, s.Interval)
		}
	})
}

func (s *Service) record(ctx context.Context, id string, e *endpoint, withCredential bool, r probe.Result) error {
	if r.RetryAfter > 0 {
		s.mu.Lock()
		s.paused[e.hostKey()] = s.Now().Add(r.RetryAfter)
		s.mu.Unlock()
	}

	var srv *core.Server

	err := s.update(ctx, id, func(c *change) error {
		srv = nil
		if !reflect.DeepEqual(c.Endpoint, e) { // A new version changed the endpoint during the probe.
			return nil
		}

		srv = c.srv

		return s.apply(ctx, c, r)
	})
	if err != nil {
		return err
	}

	wouldReveal := srv != nil && withCredential && srv.Visibility() != core.Private
	hasListing := srv != nil && r.Complete

	if s.Listed == nil || !hasListing || wouldReveal {
		return nil
	}

	if err := s.Listed(ctx, srv, e.Entry, r.Capabilities); err != nil && ctx.Err() == nil {
		s.Log.WarnContext(ctx, "could not record the tools of a probed server", "server", srv.Name, "error", err)
	}

	return nil
}

// apply advances a monitor by one probe.
func (s *Service) apply(ctx context.Context, c *change, r probe.Result) error {
	if err := s.followRename(ctx, c); err != nil {
		return err
	}

	if err := s.followRestore(ctx, c); err != nil {
		return err
	}

	if c.Open && r.Refusal != "" {
		r.State = core.HealthDown
		r.Cause = probe.HTTP
		r.Reason = r.Refusal + ", although it needed no credential before"
	} else if r.State.Working() {
		c.Open = r.State == core.HealthUp
	}

	// A probe's result counts until the next probe. If that is very late, as when no hub was running, the rest is unobserved time.
	if until := c.CheckedAt.Add(max(2*c.Due.Sub(c.CheckedAt), 2*s.Interval)); c.Last.Working() || c.Last.Failing() {
		if c.now.Before(until) {
			until = c.now
		}

		c.Days.Span(c.CheckedAt, until, c.Last.Working())
		c.Hours.span(c.CheckedAt, until, c.Last.Working())
	}

	c.Days.count(c.now, r.State, r.Took)

	if c.Streak == 0 || r.State.Working() != c.Last.Working() || r.State.Failing() != c.Last.Failing() {
		c.Streak = 0
		c.StreakFrom = c.now
	}

	c.Last = r.State
	c.CheckedAt = c.now
	c.Streak++

	if r.Answered {
		c.AnsweredAt = c.now
		c.Private = r.Private
	}

	if r.Protocol != "" {
		c.Protocol = r.Protocol
	}

	if !s.confirmed(c) {
		c.Due = c.now.Add(s.Interval / retryFactor)
		return nil
	}

	if c.State.Working() == r.State.Working() && c.State.Failing() == r.State.Failing() {
		c.setState(r.State, r.Reason, c.now)
	} else {
		c.setState(r.State, r.Reason, c.StreakFrom)
	}

	c.Due = s.nextProbeTime(c.srv.ID, c.now.Add(s.pause(c)/2), s.pause(c))

	switch {
	case r.State.Failing():
		return s.noteFailure(ctx, c, r)
	case r.State.Working() && c.Outage != nil:
		return s.noteRecovery(ctx, c, r)
	}

	return nil
}

// confirmed reports whether enough probes in a row agree.
func (s *Service) confirmed(c *change) bool {
	switch {
	case !c.Last.Working():
		return c.Streak >= confirmations
	case c.Outage != nil && c.Outage.Start.Sub(c.RecoveredAt) < s.groupGap():
		return c.Streak >= relapseConfirmations
	}

	return true
}

// pause returns the time between two probes. It grows while a server stays down outside of maintenance.
func (s *Service) pause(c *change) time.Duration {
	pause := s.Interval
	if c.Rarely {
		pause *= rareFactor
	}

	if c.Last.Failing() && c.Streak > steadyFailures && !c.Planned {
		pause *= time.Duration(min(1<<min(c.Streak-steadyFailures, 8), rareFactor))
	}

	return pause
}

// nextProbeTime returns the server's first probe time after a given time. Each server has a fixed offset in the period, from a hash of its
// ID, so that probes stay evenly spread.
func (s *Service) nextProbeTime(id string, after time.Time, period time.Duration) time.Time {
	h := fnv.New64a()
	h.Write([]byte(id))

	at := after.Truncate(period).Add(time.Duration(h.Sum64() % uint64(period)))
	if !at.After(after) {
		at = at.Add(period)
	}

	return at
}
