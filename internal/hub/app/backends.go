package app

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/blobstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Now is the hub's clock. It is a variable only so that the tests of released data can build a hub with an earlier time.
var Now = func() time.Time { return time.Now().UTC() }

// OpenStore opens the database for a command. It creates a new one, but never updates the schema of an existing one. With relaxed,
// commits do not wait for the disk, which suits work that can be repeated.
func OpenStore(ctx context.Context, c *config.Config, log *slog.Logger, relaxed bool) (*sqlstore.Store, error) {
	return openStore(ctx, c, sqlstore.Options{Log: log, Relaxed: relaxed, Schema: unlessMigrateIsOff(c, sqlstore.CreateSchema)})
}

func openStore(ctx context.Context, c *config.Config, opts sqlstore.Options) (*sqlstore.Store, error) {
	target, err := databaseOf(c)
	if err != nil {
		return nil, err
	}

	opts.Now = Now
	opts.Connections = c.Connections
	opts.Replica = c.Edge.Primary != ""

	return sqlstore.Open(ctx, target, opts)
}

func unlessMigrateIsOff(c *config.Config, use sqlstore.SchemaUse) sqlstore.SchemaUse {
	if c.Operation.Migrate == "off" {
		return sqlstore.KeepSchema
	}

	return use
}

// databaseOf returns the URL of the database, and creates the directory of an embedded one.
func databaseOf(c *config.Config) (string, error) {
	target := c.Backends().Database
	if c.Database == "" {
		if err := MakeDataDir(c.Data); err != nil {
			return "", err
		}
	}

	scheme, _, _ := strings.Cut(target, ":")
	switch scheme {
	case "sqlite", "postgres", "postgresql":
	default:
		return "", noBackend("database", target, "sqlite:PATH, postgres://USER:PASSWORD@HOST/NAME")
	}

	return target, nil
}

// OpenBlobs opens the storage for bundles and images, for a command that cannot work without it.
func OpenBlobs(ctx context.Context, c *config.Config) (*blobstore.Store, error) {
	target, err := blobsOf(c)
	if err != nil {
		return nil, err
	}

	return blobstore.Open(ctx, target)
}

// openBlobs does not ask the bucket, because sign-in and recalls must work without it. The check "storage" reports its problems.
func (h *Hub) openBlobs(ctx context.Context) error {
	target, err := blobsOf(h.Config)
	if err != nil {
		return err
	}

	h.Blobs, err = blobstore.OpenUnchecked(ctx, target)

	return err
}

// blobsOf returns the URL of the storage.
func blobsOf(c *config.Config) (string, error) {
	target := c.Backends().Blobs
	scheme, _, _ := strings.Cut(target, ":")
	switch scheme {
	case "file", "mem", "s3":
	default:
		return "", noBackend("blobs", target, "file:///DIR, s3://BUCKET?region=REGION, mem://")
	}

	return target, nil
}

func noBackend(setting, value, works string) error {
	scheme, _, _ := strings.Cut(redact.Address(value), ":")
	return core.Errorf(core.Invalid, "%s: %q is not supported", setting, scheme).WithHint("use %s", works)
}
