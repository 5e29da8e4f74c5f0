package registry

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// How often a worker checks for jobs and events of other processes.
const (
	jobPoll  = time.Second
	newsPoll = 500 * time.Millisecond
)

// Run processes jobs and follows the events of other processes until ctx ends. Then it releases its leases. If withJobs
// is false, it leaves jobs to other processes (role web).
func (s *Service) Run(ctx context.Context, withJobs bool) {
	var wg sync.WaitGroup

	wg.Go(func() { s.follow(ctx) })
	wg.Go(func() { s.flushInstalls(ctx) })

	if withJobs {
		wg.Go(func() { s.work(ctx) })
		wg.Go(func() { s.reportIncomplete(ctx) })
		wg.Go(func() { s.purge(ctx) })
	}

	wg.Wait()

	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()

	if err := s.store.ReleaseJobs(end, s.worker); err != nil {
		s.log.Warn("could not release leases; other workers wait until they expire", "error", err)
	}
}

// Reclaim releases the leases of a process with the same name that died. Call it before Run, and only if no other
// process has that name.
func (s *Service) Reclaim(ctx context.Context) error { return s.store.ReleaseJobs(ctx, s.worker) }

// work runs one job at a time: publishing reads a bundle, and two at once on a small machine would slow each other
// down.
func (s *Service) work(ctx context.Context) {
	tick := time.NewTicker(jobPoll)
	defer tick.Stop()

	var failure repeatedError

	for ctx.Err() == nil {
		if s.holdsLost.Load() && s.store.ReleaseJobs(ctx, s.worker) == nil {
			s.holdsLost.Store(false)
		}

		job, err := s.claim(ctx)
		if err == nil {
			s.runJob(context.WithoutCancel(ctx), job)
			continue
		}

		if core.KindOf(err) != core.NotFound {
			s.holdsLost.Store(true) // the claim may be stored even if the response was lost
		}

		if failure.changed(err) && core.KindOf(err) != core.NotFound && ctx.Err() == nil {
			s.log.Error("could not claim a job", "error", err)
		}

		select {
		case <-ctx.Done():
		case <-tick.C:
		case <-s.wake:
		}
	}
}

// claim leases the next job. A shutdown does not interrupt it, because the database could store an interrupted claim after
// the leases were released, and the job would wait until its lease ends.
func (s *Service) claim(ctx context.Context) (*core.Job, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()

	now := s.now()

	return s.store.ClaimJob(ctx, s.worker, []string{core.JobPublish}, now, now.Add(s.lease()))
}

func (s *Service) runJob(ctx context.Context, job *core.Job) {
	defer func() {
		if p := recover(); p != nil {
			s.log.Error("job panicked", "job", job.ID, "panic", p)
			s.giveBack(ctx, job, core.Errorf(core.Unavailable, "the worker crashed: %v", p))
		}
	}()

	v, err := s.store.VersionByID(ctx, job.Subject)
	if core.KindOf(err) == core.NotFound || (err == nil && !v.State.Pending()) {
		if err := s.store.CompleteJob(ctx, job.ID, s.worker); err != nil {
			s.log.Error("could not complete an empty job", "job", job.ID, "error", err)
		}

		return
	}

	if err != nil {
		s.giveBack(ctx, job, err)
		return
	}

	s.advance(ctx, job, v)
}

// follow watches for new events and invalidates cached responses.
func (s *Service) follow(ctx context.Context) {
	tick := time.NewTicker(newsPoll)
	defer tick.Stop()

	var failure repeatedError

	for {
		last, err := s.store.LastEvent(ctx)
		switch changed := failure.changed(err); {
		case err == nil:
			s.seen.Store(last)
		case changed && ctx.Err() == nil:
			s.log.Error("could not read the event log", "error", err)
		}

		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// repeatedError keeps a loop from logging the same error at every turn.
type repeatedError struct{ last string }

// changed records the result of a turn, and reports whether it differs from the previous one.
func (r *repeatedError) changed(err error) bool {
	before := r.last
	r.last = fmt.Sprint(err)

	return r.last != before
}
