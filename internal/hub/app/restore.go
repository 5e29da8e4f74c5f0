package app

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backup"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Restored describes a hub after a restore.
type Restored struct {
	backup.Contents
	LastChange time.Time // LastChange is zero if the backup has no events.
}

// Restore fills an empty database and blob store from a backup. Bundles that the backup lacks are no error, but in Missing.
func Restore(ctx context.Context, c *config.Config, log *slog.Logger, a backup.Archive) (*Restored, error) {
	// The setting migrate does not apply, because no other hub depends on a database without a schema.
	store, err := openStore(ctx, c, sqlstore.Options{Log: log, Schema: sqlstore.CreateSchema})
	if errors.Is(err, sqlstore.ErrEarlierRelease) {
		return nil, core.Errorf(core.Conflict, "the database is not empty: it has the schema of an earlier release").
			WithHint("restore into a new database or data directory")
	}

	if err != nil {
		return nil, err
	}
	defer store.Close()

	blobs, err := OpenBlobs(ctx, c)
	if err != nil {
		return nil, err
	}

	contents, err := backup.Restore(ctx, a, store.Load, blobs)
	if err != nil {
		return nil, err
	}

	servers := registry.New(registry.Config{Store: store, Blobs: blobs, Log: log, Now: Now})

	check, err := servers.Bundles.CheckAll(ctx, 0)
	if err != nil {
		return nil, err
	}

	contents.Missing = check.Missing

	at, err := lastChange(ctx, store)
	if err != nil {
		return nil, err
	}

	return &Restored{Contents: contents, LastChange: at}, nil
}

func lastChange(ctx context.Context, store core.Events) (time.Time, error) {
	last, err := store.LastEvent(ctx)
	if err != nil {
		return time.Time{}, err
	}

	events, err := store.EventsAfter(ctx, last-1, 1) //nolint:forbidigo // It reads one event.
	if err != nil {
		return time.Time{}, err
	}

	if len(events) == 0 {
		return time.Time{}, nil
	}

	return events[0].At, nil
}
