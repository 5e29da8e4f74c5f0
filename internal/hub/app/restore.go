package app

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/governance/restores"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backup"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Restored describes a hub after a restore.
type Restored struct {
	backup.Contents

	Review     *restores.Review
	Uncompared error // Uncompared says why the replaced database could not be used.
}

// Restore fills an empty database and blob store from a backup. Bundles that the backup lacks are no error, but in Missing. replaced
// is the data directory or the database that the hub had before, or "".
func Restore(ctx context.Context, c *config.Config, log *slog.Logger, actor core.Actor, a backup.Archive, replaced string) (*Restored, error) {
	old, closeOld, err := openReplaced(ctx, log, replaced)
	if err != nil {
		return nil, err
	}
	defer closeOld()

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

	restored := &Restored{}

	// The restore is recorded before the bundles are read, because a hub can start even if they fail.
	load := func(ctx context.Context, records io.Reader) error {
		if err := store.Load(ctx, records); err != nil {
			return err
		}

		return restored.record(context.WithoutCancel(ctx), store, actor, old)
	}

	restored.Contents, err = backup.Restore(ctx, a, load, blobs)
	if err != nil {
		return nil, err
	}

	servers := registry.New(registry.Config{Store: store, Blobs: blobs, Log: log, Now: Now})

	check, err := servers.Bundles.CheckAll(ctx, 0)
	if err != nil {
		return nil, err
	}

	restored.Missing = check.Missing

	return restored, nil
}

func (r *Restored) record(ctx context.Context, store *sqlstore.Store, actor core.Actor, replaced restores.Replaced) error {
	since, err := lastChange(ctx, store)
	if err != nil {
		return err
	}

	if replaced != nil {
		r.Review, r.Uncompared = recordRestore(ctx, store, actor, since, replaced)
	}

	if r.Review != nil {
		return nil
	}

	r.Review, err = recordRestore(ctx, store, actor, since, nil)

	return err
}

// Restores returns the service that has the latest restore.
func (h *Hub) Restores() *restores.Service { return &restores.Service{Store: h.Store, Now: Now} }

// UnexplainedStops is Inventory.Unexplained for a hub that was opened for a command.
func (h *Hub) UnexplainedStops(ctx context.Context, actor core.Actor) ([]string, error) {
	signer, err := notary.New(ctx, notary.Config{Store: h.Store, Registry: h.Registry, Log: h.Log, Now: Now})
	if err != nil {
		return nil, err
	}

	known, err := h.NewAdvisories(signer)
	if err != nil {
		return nil, err
	}

	machines := &inventory.Service{
		Store:      h.Store,
		Registry:   h.Registry,
		Notary:     signer,
		Advisories: known,
		Approved:   &approved.Service{Store: h.Store, Registry: h.Registry, Notary: signer, Now: Now},
		Now:        Now,
	}

	return machines.Unexplained(ctx, actor)
}

// RecordRestore says that the database was restored with its own tools. since and replaced are optional.
func (h *Hub) RecordRestore(ctx context.Context, actor core.Actor, since time.Time, replaced string) (*restores.Review, error) {
	old, closeOld, err := openReplaced(ctx, h.Log, replaced)
	if err != nil {
		return nil, err
	}
	defer closeOld()

	return recordRestore(ctx, h.Store, actor, since, old)
}

func recordRestore(ctx context.Context, store *sqlstore.Store, actor core.Actor, since time.Time, replaced restores.Replaced) (*restores.Review, error) {
	// An index outside of the database still has the lost changes.
	if err := search.RequestReindex(ctx, store); err != nil {
		return nil, err
	}

	service := &restores.Service{Store: store, Now: Now}

	review, err := service.Record(ctx, actor, since, replaced)
	if err != nil {
		return nil, err
	}

	return review, nil
}

// openReplaced opens a data directory or a database without changing its schema. For "", it returns nil.
func openReplaced(ctx context.Context, log *slog.Logger, place string) (_ restores.Replaced, closeIt func(), _ error) {
	if place == "" {
		return nil, func() {}, nil
	}

	target, err := replacedDatabase(place)
	if err != nil {
		return nil, nil, err
	}

	store, err := sqlstore.Open(ctx, target, sqlstore.Options{Now: Now, Log: log, Schema: sqlstore.AnySchema})
	if err != nil {
		return nil, nil, core.Errorf(core.Unavailable, "cannot read the replaced database: %v", err).
			WithHint("correct --replaced, or leave it out").WithCause(err)
	}

	return store, func() { _ = store.Close() }, nil // It was only read.
}

// replacedDatabase returns the URL of a database. Its error does not repeat the place, which may have a password.
func replacedDatabase(place string) (string, error) {
	if strings.HasPrefix(place, "postgres://") || strings.HasPrefix(place, "postgresql://") {
		return place, nil
	}

	file, isFile := strings.CutPrefix(place, "sqlite:")
	if !isFile {
		file = filepath.Join(place, config.DatabaseFile)
	}

	if _, err := os.Stat(file); err != nil {
		return "", core.Errorf(core.NotFound, "--replaced names no hub").WithHint("use a data directory, sqlite:PATH, or postgres://USER@HOST/NAME")
	}

	return "sqlite:" + file, nil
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
