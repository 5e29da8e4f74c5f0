package sqlstore

import (
	"context"
	"encoding/json"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// ratingOf decodes the security column: the score plus 1 for a scanned server, 0 if unknown (as in older backups), and the negated
// score for an unscanned server with severe findings.
func ratingOf(column, complete int) core.Rating {
	return core.Rating{Known: column > 0, Points: max(-column, column-1), Complete: column > 0 && complete != 0}
}

// storedVerdict names its version, so that a new version never shows the verdict of the one before.
type storedVerdict struct {
	core.Verdict
	VersionID string `json:"versionId"`
}

func (r *serverRow) rating() core.Rating {
	rating := ratingOf(r.Security, r.Complete)
	if r.Verdict == "" {
		return rating
	}

	var stored storedVerdict

	err := json.Unmarshal([]byte(r.Verdict), &stored)
	if err == nil && stored.VersionID == r.LatestID {
		rating.Verdict = stored.Verdict
	}

	return rating
}

// SetSecurity implements core.Ratings.
func (s *Store) SetSecurity(ctx context.Context, serverID, versionID string, r core.Rating, ev core.Event) error {
	column := -r.Points
	complete := 0
	if r.Known {
		column = r.Points + 1
	}

	if r.Complete {
		complete = 1
	}

	verdict := ""
	if r.Verdict != (core.Verdict{}) {
		verdict = string(core.JSON(storedVerdict{r.Verdict, versionID}))
	}

	return s.db.Tx(ctx, func(tx bun.Tx) error {
		srv, err := s.lockServer(ctx, tx, serverID)
		if err != nil {
			return err
		}

		if srv == nil || srv.LatestID != versionID || (srv.Security == column && srv.Complete == complete && srv.Verdict == verdict) {
			return nil
		}

		b := engine.NewBatch(tx)
		b.Addf("UPDATE servers SET security = ?, security_complete = ?, verdict = ? WHERE id = ?", column, complete, verdict, serverID)
		s.appendEvents(ctx, b, newEvent(ev, core.ActionServerRated, serverID, core.Name(srv.Name).String(), s.stamp(0)))

		return b.Exec(ctx)
	})
}
