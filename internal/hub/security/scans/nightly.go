package scans

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	nightlyDelay = 10 * time.Minute // after the start, so that a hub that is only tried out downloads nothing
	nightlyAge   = 20 * time.Hour   // younger reports are not repeated
	startWindow  = 3 * time.Hour    // after the time of day in which the first round can begin
)

// round is the progress of the nightly scans, which all hubs share.
type round struct {
	Number int       `json:"number,omitempty"`
	Began  time.Time `json:"began"`
	After  core.Name `json:"after,omitempty"` // the last server that a hub took
	Done   bool      `json:"done,omitempty"`
}

func (s *Service) rounds() core.Table[round] {
	return core.Table[round]{Store: s.Store, Kind: "nightly scans"}
}

// ScanNightly scans the next server, and reports whether there may be more. A round that takes longer than a day goes on, so
// that no server is left out.
func (s *Service) ScanNightly(ctx context.Context) (bool, error) {
	if s.Nightly == "" {
		return false, nil
	}

	r, err := row(ctx, s.rounds(), "round")
	if err != nil {
		return false, err
	}

	if r.Revision == 0 || r.Value.Done {
		night := s.lastNight()
		if r.Revision == 0 && s.Now().Sub(night) > startWindow { // from now on, a night in which the hub is off is made up for
			r.Value = round{Began: s.Now(), Done: true}
			if err := s.rounds().Save(ctx, r, core.Event{}); !raced(err) {
				return false, err
			}

			return false, nil
		}

		if !r.Value.Began.Before(night) {
			return false, nil
		}

		r.Value = round{Number: r.Value.Number + 1, Began: s.Now()}
	}

	query := core.ServerQuery{Sort: core.SortName, Limit: 1}
	if r.Value.After != "" {
		query.After = &core.ServerAfter{Name: r.Value.After}
	}

	next, err := s.Store.List(ctx, query)
	if err != nil {
		return false, err
	}

	if r.Value.Done = len(next) == 0; r.Value.Done {
		s.Log.InfoContext(ctx, "the nightly scans are done", "took", s.Now().Sub(r.Value.Began).Round(time.Second))
	} else {
		r.Value.After = next[0].Name
	}

	if err := s.rounds().Save(ctx, r, core.Event{}); raced(err) {
		return true, nil
	} else if err != nil || r.Value.Done {
		return false, err
	}

	return true, s.scanInRound(ctx, next[0], r.Value.Number)
}

// scanInRound scans the latest version of a server, and one of the others, which lockfiles still name. These take turns.
func (s *Service) scanInRound(ctx context.Context, server *core.Server, number int) error {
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
		last, err := row(ctx, s.reports(), id)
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
	clock, _ := time.Parse("15:04", s.Nightly) // the hub does not start with another form
	now := s.Now().Local()

	night := time.Date(now.Year(), now.Month(), now.Day(), clock.Hour(), clock.Minute(), 0, 0, now.Location())
	if night.After(now) {
		return night.AddDate(0, 0, -1)
	}

	return night
}
