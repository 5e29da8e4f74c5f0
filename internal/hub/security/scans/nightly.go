package scans

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/jobs"
)

const (
	nightlyKind = "nightly-scan"

	// nightlyDelay is the time after the start in which no round begins, so that a hub that is only tried out downloads nothing.
	nightlyDelay = 10 * time.Minute

	// nightlyAge is the age from which a report is repeated.
	nightlyAge = 20 * time.Hour

	// startWindow is how long after the time of day the first round of a hub can begin.
	startWindow = 3 * time.Hour
)

// round is the state of the nightly scans, which all hubs share.
type round struct {
	Number int       `json:"number,omitempty"`
	Began  time.Time `json:"began"`
	After  core.Name `json:"after,omitempty"` // After is the last server that was queued.
	Queued bool      `json:"queued,omitempty"`
	Done   bool      `json:"done,omitempty"`
}

func (s *Service) rounds() core.Table[round] {
	return core.Table[round]{Store: s.Store, Kind: "nightly scans"}
}

// startNightly queues all servers once a night. A round that takes longer than a day is finished before the next one begins,
// so that no server is left out.
func (s *Service) startNightly(ctx context.Context) error {
	r, err := s.rounds().GetOrNew(ctx, "round")
	if err != nil {
		return err
	}

	if r.Value.Queued && !r.Value.Done {
		if err := s.finishRound(ctx, r); err != nil || !r.Value.Done {
			return err
		}
	}

	switch night := s.lastNight(); {
	case r.Revision == 0 && s.Now().Sub(night) > startWindow:
		// From now on, the hub makes up for a night in which it was off.
		r.Value = round{Began: s.Now(), Done: true}
		return s.rounds().Save(ctx, r, core.Event{})
	case r.Value.Done && !r.Value.Began.Before(night):
		return nil
	case r.Value.Done || r.Revision == 0:
		r.Value = round{Number: r.Value.Number + 1, Began: s.Now()}
	}

	return s.queueRound(ctx, r)
}

// finishRound marks a round as done if none of its jobs is left.
func (s *Service) finishRound(ctx context.Context, r *core.Row[round]) error {
	counts, err := s.Store.JobCounts(ctx, s.Now())
	if left := counts[nightlyKind]; err != nil || left.Waiting+left.Running > 0 {
		return err
	}

	s.Log.InfoContext(ctx, "the nightly scans are done", "took", s.Now().Sub(r.Value.Began).Round(time.Second))
	r.Value.Done = true

	return s.rounds().Save(ctx, r, core.Event{})
}

// queueRound queues the remaining servers of a round. Each page is stored together with the progress.
func (s *Service) queueRound(ctx context.Context, r *core.Row[round]) error {
	for !r.Value.Queued {
		query := core.ServerQuery{Sort: core.SortName, Limit: 100}
		if r.Value.After != "" {
			query.After = &core.ServerAfter{Name: r.Value.After}
		}

		page, err := s.Store.List(ctx, query)
		if err != nil {
			return err
		}

		var changes []core.RecordChange

		for _, srv := range page {
			changes = append(changes, jobs.Enqueue(nightlyKind, srv.ID, srv.ID, r.Value.Number, s.Now()))
			r.Value.After = srv.Name
		}

		r.Value.Queued = len(page) < query.Limit

		if err := s.Store.WriteRecords(ctx, core.Event{}, append(changes, s.rounds().Saving(r))...); err != nil {
			return err
		}

		r.Revision++
	}

	return nil
}

// nightlyJob scans the latest version of a server, and one of its older versions, which lockfiles still name. The older
// versions take turns by the number of the round.
func (s *Service) nightlyJob(ctx context.Context, job *core.Job) error {
	var number int
	if err := json.Unmarshal(job.Payload, &number); err != nil {
		return err
	}

	server, err := s.Store.Server(ctx, job.Subject)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}

	others, err := s.Store.Versions(ctx, server.ID)
	if err != nil {
		return err
	}

	ids := []string{server.Latest.VersionID}

	others = slices.DeleteFunc(others, func(v *core.Version) bool { return v.ID == ids[0] || !v.State.Fetchable() })
	if len(others) > 0 {
		ids = append(ids, others[number%len(others)].ID)
	}

	for _, id := range ids {
		last, err := s.reports().GetOrNew(ctx, id)
		if err == nil && s.Now().Sub(last.Value.ScannedAt) >= nightlyAge {
			err = s.enqueue(ctx, id, request{}, core.Event{})
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// lastNight returns when the time of day was last reached.
func (s *Service) lastNight() time.Time {
	clock, _ := time.Parse("15:04", s.Nightly) // The hub does not start with an invalid time.
	now := s.Now().Local()

	night := time.Date(now.Year(), now.Month(), now.Day(), clock.Hour(), clock.Minute(), 0, 0, now.Location())
	if night.After(now) {
		return night.AddDate(0, 0, -1)
	}

	return night
}
