package selfcheck

import (
	"context"
	"errors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// BundleSample is how many bundles a running hub looks for.
const BundleSample = 200

// checkBundles fails if the storage lacks bundles that the database refers to. That happens when hubs that share a database use
// different --blobs.
func (m *Monitor) checkBundles(ctx context.Context) error {
	check, err := m.Registry.Bundles.CheckAll(ctx, BundleSample)
	if err != nil {
		return ErrUnknown
	}

	if len(check.Missing) == 0 {
		return nil
	}

	return problem("%d of the last %s missing or damaged", len(check.Missing), core.Plural(check.Looked, "bundle")).
		WithCause(errors.New(check.Missing.String() + " in " + redact.Address(m.Settings.Backends().Blobs))).
		WithHint("their versions can't be installed; hubs that share a database need the same --blobs")
}

// checkStorage fails if bundles cannot be read or written. A hub on a replica only reads them.
func (m *Monitor) checkStorage(ctx context.Context) error {
	err := m.Blobs.Ping(ctx)
	m.blobsDown.Store(err != nil)

	if err != nil {
		return err
	}

	if m.Settings.Edge.Primary != "" {
		return nil
	}

	return m.Blobs.Check(ctx)
}

// BlobsUp reports whether the last check could read from the storage. It does not wait for the storage, which may be frozen.
func (m *Monitor) BlobsUp() bool { return !m.blobsDown.Load() }
