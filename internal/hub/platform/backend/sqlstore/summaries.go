package sqlstore

import (
	"context"
	"math"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// SetHealth implements core.Healths.
func (s *Store) SetHealth(ctx context.Context, serverID string, h core.Health, ev core.Event, with ...core.RecordChange) error {
	return s.updateWith(ctx, ev, with, "UPDATE servers SET health = ? WHERE id = ?", string(h), serverID)
}

// SetSummary implements core.Summaries.
func (s *Store) SetSummary(ctx context.Context, serverID, versionID string, sum core.Summary, ev core.Event, with ...core.RecordChange) error {
	archived := 0
	if sum.Archived {
		archived = 1
	}

	return s.updateWith(ctx, ev, with, "UPDATE servers SET tokens = ?, released_at = ?, archived = ? WHERE id = ? AND latest_id = ?",
		sum.Tokens, micros(sum.ReleasedAt), archived, serverID, versionID)
}

// SetCapabilities implements core.Summaries.
func (s *Store) SetCapabilities(ctx context.Context, serverID, versionID string, list []core.Capability, ev core.Event) error {
	counts := core.LatestFacts{}.Counting(list)

	return s.db.Tx(ctx, func(tx bun.Tx) error {
		result, err := tx.ExecContext(ctx, "UPDATE servers SET latest_tools = ?, latest_resources = ?, latest_prompts = ?, latest_skills = ? WHERE id = ? AND latest_id = ?",
			counts.Tools, counts.Resources, counts.Prompts, counts.Skills, serverID, versionID)
		if err != nil {
			return err
		}

		updated, err := result.RowsAffected()
		if err != nil {
			return err
		}

		if updated == 0 {
			return nil
		}

		b := engine.NewBatch(tx)
		b.Addf("DELETE FROM capabilities WHERE server_id = ?", serverID)

		if rows := capabilityRows(serverID, list); len(rows) > 0 {
			b.Add(tx.NewInsert().Model(&rows).On("CONFLICT DO NOTHING"))
		}

		return s.finish(ctx, b, ev)
	})
}

func capabilityRows(serverID string, list []core.Capability) []capabilityRow {
	rows := make([]capabilityRow, len(list))
	for i, c := range list {
		rows[i] = capabilityRow{Type: string(c.Type), Name: c.Name, ServerID: serverID}
	}

	return rows
}

// SetReception implements core.Summaries.
func (s *Store) SetReception(ctx context.Context, serverID string, r core.Reception, ev core.Event, with ...core.RecordChange) error {
	return s.updateWith(ctx, ev, with, "UPDATE servers SET stars = ?, ratings = ?, rating = ? WHERE id = ?",
		r.Stars, r.Ratings, int(math.Round(100*r.Average)), serverID)
}

func (s *Store) updateWith(ctx context.Context, ev core.Event, with []core.RecordChange, update string, args ...any) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		if err := s.changeRecords(ctx, tx, with); err != nil {
			return err
		}

		b := engine.NewBatch(tx)
		b.Addf(update, args...)

		return s.finish(ctx, b, ev)
	})
}
