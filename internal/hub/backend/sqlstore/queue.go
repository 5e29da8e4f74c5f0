package sqlstore

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Queue implements core.Oversight.
func (s *Store) Queue(ctx context.Context, limit int) ([]core.QueuedJob, error) {
	var rows []struct {
		jobRow
		Name, Version string
	}

	err := s.db.Read.NewRaw(`SELECT j.*, coalesce(v.name, '') AS name, coalesce(v.version, '') AS version
		FROM jobs j LEFT JOIN versions v ON v.id = j.subject ORDER BY j.parked, j.created_at, j.id LIMIT ?`, limit).Scan(ctx, &rows)
	if err != nil {
		return nil, s.db.Fail(err)
	}

	jobs := make([]core.QueuedJob, len(rows))
	for i := range rows {
		jobs[i] = core.QueuedJob{Job: *rows[i].hub(), Name: core.Name(rows[i].Name), Version: rows[i].Version}
	}

	return jobs, nil
}

// RetryParked implements core.Oversight.
func (s *Store) RetryParked(ctx context.Context, runAt time.Time) (int64, error) {
	res, err := s.db.Write.NewRaw("UPDATE jobs SET parked = FALSE, attempts = 0, run_at = ? WHERE parked", micros(runAt)).Exec(ctx)
	if err != nil {
		return 0, s.db.Fail(err)
	}

	n, err := res.RowsAffected()

	return n, s.db.Fail(err)
}
