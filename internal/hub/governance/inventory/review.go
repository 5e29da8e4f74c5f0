package inventory

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// Actions in the event log that say when an advisory first affected a fleet, and when no machine was known to start an
// affected server any more. After is an Open.
const (
	ActionOpened = "exposure.opened"
	ActionClosed = "exposure.closed"
)

// reviewEvery is the time between reviews, and so the precision of the times in these events.
const reviewEvery = 10 * time.Minute

// Open is an Exposure with the time at which the hub first noticed it.
type Open struct {
	ID       string    `json:"advisory"`
	Summary  string    `json:"summary"`
	Severity core.Risk `json:"severity"`
	Recall   bool      `json:"recall,omitempty"`
	Servers  []string  `json:"servers"`
	Since    time.Time `json:"since"`
	Outcome  string    `json:"outcome,omitempty"` // Outcome is "" while it is open.

	FromOSV bool `json:"fromOSV,omitempty"`
	Unseen  bool `json:"unseen,omitempty"` // Unseen means that an affected server has left the hub's sight for good.
}

// Outcomes of an exposure.
const (
	Fixed  = "fixed"
	Early  = "early"  // All machines had stopped or removed the servers when the hub first found the advisory.
	Lapsed = "lapsed" // The advisory no longer applies, as after its withdrawal. Earlier releases also used it if machines left.
	Unseen = Unknown  // No machine is known to start an affected server, but some could not check, or have left the fleet.
)

// fleetTable has the exposures of each fleet by ID. A closed exposure stays while the survey lists it, so that it is logged only
// once.
func fleetTable(s *Service) core.Table[map[string]Open] {
	return core.Table[map[string]Open]{Store: s.Store, Kind: "fleet", Name: "fleets"}
}

// AddJobs registers the task that logs exposures, and removes silent machines.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Every("inventory", reviewEvery, func(ctx context.Context) (failures error) {
		for row, err := range fleetTable(s).All(ctx, core.Query{}) {
			if err != nil {
				return err
			}

			failures = errors.Join(failures, s.maintain(ctx, row))
		}

		return failures
	})
}

func (s *Service) maintain(ctx context.Context, row *core.Row[map[string]Open]) error {
	f, err := s.fleetWith(ctx, row.Key)

	deleted := core.KindOf(err) == core.NotFound
	if err != nil && !deleted {
		return err
	}

	for m, err := range machineTable(s).All(ctx, core.Query{Owner: f.key}) {
		if err == nil && (deleted || s.Now().Sub(m.Value.LastSeen) > Silence) {
			err = s.remove(ctx, core.System(""), f, m)
		}

		if err != nil && !core.LostRace(err) {
			return err
		}
	}

	if deleted {
		return fleetTable(s).Delete(ctx, row, core.Event{})
	}

	_, err = s.Review(ctx, f)

	return err
}

// Opened returns the exposures that were open at the last review, by ID.
func (s *Service) Opened(ctx context.Context, f Fleet) ([]Open, error) {
	row, err := fleetTable(s).GetOrNew(ctx, f.key)
	if err != nil {
		return nil, err
	}

	maps.DeleteFunc(row.Value, func(_ string, o Open) bool { return o.Outcome != "" })

	return slices.SortedFunc(maps.Values(row.Value), func(a, b Open) int { return cmp.Compare(a.ID, b.ID) }), nil
}

// Review logs the exposures of a fleet that began or ended, and returns its survey.
func (s *Service) Review(ctx context.Context, f Fleet) (*Survey, error) {
	row, err := fleetTable(s).GetOrNew(ctx, f.key)
	if err != nil {
		return nil, err
	}

	survey, err := s.Survey(ctx, f, Filter{})
	if err != nil {
		return survey, err
	}

	if row.Revision == 0 {
		return survey, nil
	}

	if err = s.logExposures(core.WithClient(ctx, core.Client{}), f, row, survey); core.LostRace(err) { // A concurrent review is logging the same events.
		err = nil
	}

	return survey, err
}

func (s *Service) announce(ctx context.Context, f Fleet, o Open, running int) error {
	if s.Exposed == nil || !o.Recall || running == 0 {
		return nil
	}

	return s.Exposed(ctx, f, o)
}

func (s *Service) logExposures(ctx context.Context, f Fleet, row *core.Row[map[string]Open], survey *Survey) error {
	now := s.Now().UTC().Truncate(time.Second)
	current := map[string]Exposure{}
	stored := core.JSON(row.Value)
	save := func(action string, o Open) error {
		ev := f.event(action, o.ID)
		ev.At = now
		ev.After = core.JSON(o)
		stored = core.JSON(row.Value)

		return fleetTable(s).Save(ctx, row, ev)
	}

	if row.Value == nil {
		row.Value = map[string]Open{}
	}

	early := map[string]bool{}

	for _, e := range survey.Exposures {
		current[e.ID] = e

		if was, known := row.Value[e.ID]; !known || (was.Outcome != "" && e.Running > 0) {
			row.Value[e.ID] = Open{
				ID:       e.ID,
				Summary:  e.Summary,
				Severity: e.Severity,
				Recall:   e.Recall,
				Servers:  e.Servers,
				Since:    now,
				FromOSV:  e.fromOSV,
			}
			early[e.ID] = e.Running == 0

			if err := s.announce(ctx, f, row.Value[e.ID], e.Running); err != nil {
				return err
			}

			if err := save(ActionOpened, row.Value[e.ID]); err != nil {
				return err
			}
		}
	}

	for _, id := range slices.Sorted(maps.Keys(row.Value)) {
		o := row.Value[id]

		if o.Outcome != "" {
			continue
		}

		o.observe(current[id], early[id], !survey.Checked.IsZero())
		row.Value[id] = o

		if o.Outcome == "" {
			continue
		}

		row.Value[id] = Open{Outcome: o.Outcome}

		if err := save(ActionClosed, o); err != nil {
			return err
		}
	}

	maps.DeleteFunc(row.Value, func(id string, o Open) bool { return o.Outcome != "" && current[id].ID == "" })

	if bytes.Equal(core.JSON(row.Value), stored) {
		return nil
	}

	return fleetTable(s).Save(ctx, row, core.Event{})
}

// observe updates an open exposure, and gives it an outcome if it has ended. e is zero if the survey lacks it.
func (o *Open) observe(e Exposure, early, hasOSV bool) {
	o.FromOSV = o.FromOSV || e.fromOSV
	o.Unseen = o.Unseen || e.longUnknown

	switch {
	case e.Running > 0:
	case o.FromOSV && !hasOSV: // It could not be checked, so it stays open.
	case e.Unknown > 0 || o.Unseen:
		o.Outcome = Unseen
	case early:
		o.Outcome = Early
	case e.Stopped > 0:
		o.Outcome = Fixed
	default:
		o.Outcome = Lapsed
	}
}
