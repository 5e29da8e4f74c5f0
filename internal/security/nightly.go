package security

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
)

const (
	nightlyDelay = 10 * time.Minute // after the start, so that a hub that is only tried out downloads nothing
	nightlyAge   = 20 * time.Hour   // younger reports are not repeated
	startWindow  = 3 * time.Hour    // after the time of day in which a round can begin
)

// round is the progress of the nightly scans, which all hubs share.
type round struct {
	Began time.Time `json:"began"`
	After hub.Name  `json:"after,omitempty"` // the last server that a hub took
	Done  bool      `json:"done,omitempty"`
}

func (s *Service) rounds() hub.Table[round] {
	return hub.Table[round]{Store: s.Store, Kind: "nightly scans"}
}

// ScanNightly scans the latest version of the next server, and reports whether there may be more. A round that takes longer
// than a day goes on, so that no server is left out.
func (s *Service) ScanNightly(ctx context.Context) (bool, error) {
	if s.Nightly == "" {
		return false, nil
	}

	r, err := row(ctx, s.rounds(), "round")
	if err != nil {
		return false, err
	}

	if r.Revision == 0 || r.Value.Done {
		if night := s.lastNight(); s.Now().Sub(night) > startWindow || !r.Value.Began.Before(night) {
			return false, nil
		}

		r.Value = round{Began: s.Now()}
	}

	query := hub.ServerQuery{Sort: hub.SortName, Limit: 1}
	if r.Value.After != "" {
		query.After = &hub.ServerAfter{Name: r.Value.After}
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

	if err := s.rounds().Save(ctx, r, hub.Event{}); raced(err) {
		return true, nil
	} else if err != nil || r.Value.Done {
		return false, err
	}

	last, err := row(ctx, s.reports(), next[0].Latest.VersionID)
	if err != nil || s.Now().Sub(last.Value.ScannedAt) < nightlyAge {
		return true, err
	}

	return true, s.enqueue(ctx, last.Key, request{}, hub.Event{})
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
