package scans

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// Seed stores the scans that come with the starter catalog, after a new hub has imported its entries.
func Seed(ctx context.Context, store Store, entries []catalogs.Entry) error {
	shipped, err := catalogs.StarterScans(entries)
	if err != nil {
		return err
	}

	s := &Service{Config: Config{Store: store}}

	var changes []core.RecordChange

	for name, scan := range shipped {
		srv, err := store.Server(ctx, string(name))
		if core.KindOf(err) == core.NotFound { // The rules of the hub refused this entry during the import.
			continue
		} else if err != nil {
			return err
		}

		if err := storeRating(ctx, store, srv, scan.Scored(findings.Origin{}).Rating()); err != nil {
			return err
		}

		report := storedReport{Report: scan.Report, Full: true, Count: len(scan.Tree), Tree: scan.Tree, Rules: scan.Rules}
		changes = append(changes, reportTable(s).Saving(&core.Row[storedReport]{Key: srv.Latest.VersionID, Value: report}))
	}

	if err := store.WriteRecords(ctx, core.Event{}, changes...); !core.LostRace(err) { // Another hub may start at the same time.
		return err
	}

	return nil
}
