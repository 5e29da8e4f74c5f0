package inventory

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Overviews are opened often, and a survey reads every machine. So the state of a large fleet is used again for a while, but never
// after a new recall.
const (
	largeFleet = 500
	reuseFor   = time.Minute
)

// RecallState says how far a fleet has followed the recalls. It must not be changed.
type RecallState struct {
	Recalls     []Exposure // Recalls has those that a machine of the fleet has not followed, or may not have.
	Unchecked   []Open     // Unchecked has the open recalls from OSV while the hub has no copy of it.
	Unexplained []string   // Unexplained is that of Survey.

	at     time.Time
	serial int64 // serial is that of the list of recalls.
}

// RecallState compares a fleet with the recalls that the hub has now.
func (s *Service) RecallState(ctx context.Context, f Fleet) (*RecallState, error) {
	list, err := s.Advisories.RecallList(core.SeeingAll(ctx))
	if err != nil {
		return nil, err
	}

	kept, _ := s.recallStates.Load(f.key)

	state, isKept := kept.(*RecallState)
	if isKept && state.serial == list.Serial && s.Now().Sub(state.at).Abs() < reuseFor {
		return state, nil
	}

	survey, err := s.Survey(ctx, f, Filter{})
	if err != nil {
		return nil, err
	}

	state = &RecallState{Unexplained: survey.Unexplained, at: s.Now(), serial: list.Serial}
	state.Recalls = slices.DeleteFunc(survey.Exposures, func(e Exposure) bool { return len(e.RunningOn)+len(e.UnknownOn) == 0 })

	if survey.Checked.IsZero() {
		open, err := s.Opened(ctx, f)
		if err != nil {
			return nil, err
		}

		state.Unchecked = slices.DeleteFunc(open, func(o Open) bool { return !o.Recall || !o.FromOSV })
	}

	if survey.Total > largeFleet {
		s.recallStates.Store(f.key, state)
	}

	return state, nil
}
