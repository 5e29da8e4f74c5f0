package community

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

const (
	recountKind = "community-recount"
	noticeKind  = "community-notice"
)

// AddJobs registers the background work. It also runs for features that are off, whose data must still be deleted with an account.
func (s *Service) AddJobs(r *jobs.Runner) {
	s.runner = r
	patient := jobs.Backoff(time.Minute, 4, 5)

	r.AddQueue(jobs.Queue{Kind: recountKind, Handle: s.recountJob, Retries: patient})
	r.AddQueue(jobs.Queue{Kind: noticeKind, Handle: s.noticeJob, Retries: patient, MaxAge: time.Hour})
	r.Follow(jobs.Follower{Name: "community", Handle: s.handleEvents})
	r.AddTask(jobs.Task{Name: "community-words", Run: s.reindex, Retry: time.Minute})
	r.Every("community-standing", 10*time.Minute, func(ctx context.Context) error {
		return errors.Join(s.applyFeatures(ctx), s.establishAgedAccounts(ctx))
	})
}

func (s *Service) handleEvents(ctx context.Context, events []core.Event) error {
	for _, ev := range events {
		if err := s.handleEvent(ctx, ev); err != nil {
			return err
		}
	}

	return nil
}

func (s *Service) handleEvent(ctx context.Context, ev core.Event) error {
	switch {
	case ev.Action == "account.deleted":
		return retry(func() error { return s.eraseAccountData(ctx, ev.Subject) })
	case ev.Action == core.ActionServerRenamed:
		// A transfer is logged as a rename. It changes the publishers, whose ratings do not count, so count again.
		return s.Store.WriteRecords(ctx, core.Event{}, s.enqueueRecount(ev.Subject))
	case !strings.HasPrefix(ev.Action, "account."):
		return nil
	}

	row, err := raterTable(s).GetOrNew(ctx, ev.Subject)
	if err != nil {
		return err
	}

	if row.Revision == 0 {
		return nil
	}

	return s.accountChanged(ctx, ev.Subject)
}
