package advisories

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// Deadlines implements core.Deadlines for the advisory database, and for the signed advisories of other hubs.
func (s *Service) Deadlines(ctx context.Context, _ time.Time) (all []core.Deadline, _ error) {
	database, err := mirrorTable(s).GetOrNew(ctx, mirrorKey)
	if err != nil {
		return nil, err
	}

	if date := database.Value.Meta.Date(); !date.IsZero() {
		all = append(all, core.Deadline{At: date.Add(osv.MaxAge), Routine: true, Lasting: true, Reminder: core.Reminder{
			ID:    "advisory-database",
			To:    core.Audience{Admins: true},
			Title: "The hub's advisory database",
			Text:  "Scans miss newer advisories. Run mcphub admin advisories update, or without a network mcphub admin advisories import FILE.",
			Path:  "/admin",
		}})
	}

	sources, err := s.allUpstreams(ctx)
	if err != nil {
		return all, err
	}

	for _, row := range sources {
		all = append(all, core.Deadline{At: row.Value.Expires, Routine: true, Reminder: core.Reminder{
			ID:    "advisories-" + row.Key,
			To:    core.Audience{Admins: true},
			Title: "The last list of advisories from the hub " + row.Key,
			Text:  "Newer recalls of mirrored servers are missing here. Check advisories-from, or import a current file from that hub.",
			Path:  "/admin",
		}})
	}

	return all, nil
}
