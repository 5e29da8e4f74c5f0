package callstats

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const (
	batchRows = 200
	maxRounds = 2000 // maxRounds ends a run while reports keep coming.
)

// combineWaiting computes the figures of each server and day with new reports, oldest day first. Reports wait until their figures
// are stored, so it loses nothing if the hub is killed or the store of the series is gone.
func (s *Service) combineWaiting(ctx context.Context) error {
	for range maxRounds {
		rows, err := reportTable(s).Page(ctx, core.Query{Where: core.Columns{"waiting": 1}, OrderBy: "day", Limit: batchRows})
		if err != nil {
			return err
		}

		if len(rows) == 0 {
			return nil
		}

		done := map[[2]any]bool{}

		for _, row := range rows {
			if key := [2]any{row.Owner, dayNumber(row.Value.Day)}; !done[key] {
				done[key] = true

				if err := s.combine(ctx, row.Owner, row.Value.Day); err != nil {
					return err
				}
			}
		}
	}

	return nil
}

func (s *Service) combine(ctx context.Context, serverID string, day time.Time) error {
	var (
		totals  []wire.Usage
		settled []core.RecordChange
	)

	parts := map[string][]wire.Usage{}

	for row, err := range reportTable(s).All(ctx, core.Query{Owner: serverID, Where: core.Columns{"day": dayNumber(day)}}) {
		if err != nil {
			return err
		}

		totals = append(totals, row.Value.Total)
		for label, u := range row.Value.Parts {
			parts[label] = append(parts[label], u)
		}

		if row.Value.Waiting {
			row.Value.Waiting = false
			settled = append(settled, reportTable(s).Saving(row))
		}
	}

	if len(totals) >= s.MinSenders {
		if err := s.publish(ctx, serverID, day, robustFigures(totals), parts); err != nil {
			return err
		}
	}

	for batch := range slices.Chunk(settled, batchRows) {
		// If a report has changed meanwhile, its batch waits for the next round.
		if err := s.Store.WriteRecords(ctx, core.Event{}, batch...); err != nil && !core.LostRace(err) {
			return err
		}
	}

	return nil
}

func (s *Service) publish(ctx context.Context, serverID string, day time.Time, total wire.Figures, parts map[string][]wire.Usage) error {
	srv, err := s.Registry.Server(ctx, serverID)
	if isMissing(err) {
		return nil
	} else if err != nil {
		return err
	}

	var points []core.Point

	for label, senders := range parts {
		if len(senders) < s.MinSenders {
			continue
		}

		known, err := s.isKnownLabel(ctx, srv, label)
		if err != nil {
			return err
		}

		if known {
			points = append(points, core.Point{Subject: serverID, Label: label, Day: day, Values: Values(robustFigures(senders))})
		}
	}

	if err := s.Series.PutPoints(ctx, PartSeries, points); err != nil {
		return err
	}

	if err := s.Series.PutPoints(ctx, TotalSeries, []core.Point{{Subject: serverID, Day: day, Values: Values(total)}}); err != nil {
		return err
	}

	return s.checkErrorRate(ctx, srv, day, total)
}

func isMissing(err error) bool {
	return core.KindOf(err) == core.NotFound || core.KindOf(err) == core.Gone
}

// isKnownLabel reports whether the hub knows the name in a label, so that senders cannot put their own text on a page.
func (s *Service) isKnownLabel(ctx context.Context, srv *core.Server, label string) (bool, error) {
	kind, name, _ := strings.Cut(label, ":")
	if kind == wire.UsageByApplication {
		return wire.IsApplication(name), nil
	}

	number := srv.Latest.Version
	if kind == wire.UsageByVersion {
		number = name
	}

	v, err := s.Registry.VersionWithTools(ctx, srv.ID, number)

	switch {
	case isMissing(err):
		return false, nil
	case err != nil:
		return false, err
	case kind == wire.UsageByVersion:
		return v.Version == name, nil
	}

	return slices.ContainsFunc(v.Capabilities, func(c core.Capability) bool { return c.Type == core.Tool && c.Name == name }), nil
}
