package recalls

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Times of the regular requests for the list of recalls.
const (
	StartWait   = 250 * time.Millisecond // StartWait says how long a start waits for the list; after that, it arrives in the background.
	RequestTime = 30 * time.Second

	daily      = 24 * time.Hour
	retryAfter = 2 * time.Minute  // With the default interval, a recall still arrives within 15 minutes if one request fails.
	retryFirst = 10 * time.Minute // retryFirst applies to an address that has never sent a list.

	// maxJitter is the part of an interval by which a request may be early, so that machines that start together drift apart.
	maxJitter = 0.2
)

// Due reports whether a server that starts or runs should ask the hub.
func (s *State) Due(now time.Time) bool {
	interval := daily
	retry := retryFirst

	if s.HasList() {
		interval = time.Duration(min(max(s.List.Interval, 0), int(daily.Seconds()))) * time.Second
		retry = retryAfter
	}

	if !s.Answered {
		interval = min(interval, retry)
	}

	interval -= time.Duration(float64(interval) * min(max(s.Jitter, 0), maxJitter))

	return now.Sub(s.Asked) >= interval || s.Asked.Sub(now) > time.Minute // The clock may have been set back.
}

// BeginPoll records a request, so that the other processes of this machine make none.
func (s *State) BeginPoll(now time.Time) {
	s.Asked = now
	s.Answered = false
	s.Slow = true
	s.Jitter = rand.Float64() * maxJitter
}

// Poll makes the request that BeginPoll has recorded, and stores its outcome. A shared cache may answer it.
func (r *Remote) Poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, RequestTime)
	defer cancel()

	began := time.Now()
	err := r.refresh(ctx, true)

	_ = r.Change(func(s *State) error { // If the outcome cannot be stored, the hub is just asked again sooner.
		s.Answered = err == nil || core.KindOf(err) == core.NotFound
		s.Slow = ctx.Err() != nil || time.Since(began) > StartWait

		return nil
	})
}
