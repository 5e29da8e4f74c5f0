package sqlstore

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// Import implements core.Versions. The version's updated_at is the time of the import, since readers of this hub can see
// it from then on. It does not change s or v.
func (s *Store) Import(ctx context.Context, srv *core.Server, v *core.Version, ev core.Event) (core.ImportResult, error) {
	if srv.Origin == "" || !v.State.Visible() {
		return "", core.Errorf(core.Invalid, "%s %s: an import needs an origin and a visible state, not %q", srv.Name, v.Version, v.State)
	}

	row, err := newVersionRow(v)
	if err != nil {
		return "", err
	}

	if done, err := s.alreadyImported(ctx, srv, row); done || err != nil {
		return core.Unchanged, err
	}

	var result core.ImportResult

	err = s.db.Tx(ctx, func(tx bun.Tx) (err error) {
		result, err = s.importInto(ctx, tx, srv, row, ev)
		return err
	})

	return result, err
}

// alreadyImported reports whether the import would change nothing, which is the usual case for repeated imports. It only
// reads.
func (s *Store) alreadyImported(ctx context.Context, srv *core.Server, v *versionRow) (bool, error) {
	n, err := s.db.Number(ctx, `SELECT 1 FROM versions v JOIN servers s ON s.id = v.server_id
		WHERE s.name = ? AND s.origin <> '' AND v.version = ? AND v.manifest_digest = ? AND v.state = ?`,
		string(srv.Name), v.Version, v.ManifestDigest, v.State)

	return n == 1, err
}

// importInto inserts an imported version, or updates the state of the stored one. Its content cannot change, except that an
// incomplete version can be completed. A quarantined version is left as it is.
func (s *Store) importInto(ctx context.Context, tx bun.Tx, srv *core.Server, v *versionRow, ev core.Event) (core.ImportResult, error) {
	row, isNew, err := s.importServer(ctx, tx, srv)
	if err != nil {
		return "", err
	}

	old := new(versionRow)
	err = tx.NewRaw(withTexts+"v.server_id = ? AND v.version = ?", row.ID, v.Version).Scan(ctx, old)

	insert := errors.Is(err, sql.ErrNoRows)
	if err != nil && !insert {
		return "", err
	}

	completed := !insert && completes(v, old)
	if !insert && !completed && old.ManifestDigest != v.ManifestDigest {
		return "", core.Errorf(core.Exists, "%s %s already exists with different content: %s, not %s", core.Name(row.Name), v.Version,
			old.ManifestDigest, v.ManifestDigest).
			WithHint("published versions cannot change; the source catalog must use a new version number")
	}

	kept, err := s.keepDecision(ctx, tx, row, old.ID, v, isNew)
	if err != nil {
		return "", err
	}

	c := &change{tx: tx, b: engine.NewBatch(tx), now: s.stamp(max(row.UpdatedAt, old.UpdatedAt)), srv: row}
	before := core.State(old.State)

	var prior json.RawMessage

	switch {
	case insert:
		v.ServerID = row.ID
		v.Name = row.Name
		v.Latest = false
		for _, at := range []*int64{&v.CreatedAt, &v.PublishedAt, &v.StatusChangedAt} {
			if *at == 0 {
				*at = c.now
			}
		}
	case before == core.Quarantined:
		return core.Kept, nil
	case old.State == v.State && !completed:
		return keptResult(core.Unchanged, kept, v), nil
	default:
		prior = versionEvent{
			VersionID:   old.ID,
			Version:     old.Version,
			State:       before,
			Message:     old.Message,
			Replacement: old.Replacement,
		}.json()
		old.State = v.State
		old.Message = v.Message
		old.Replacement = v.Replacement
		old.StatusChangedAt = c.now

		if completed {
			if err := c.complete(old, v); err != nil {
				return "", err
			}
		}

		v = old
	}

	if err := c.apply(ctx, v, before, insert || !before.Visible(), insert); err != nil {
		return "", err
	}

	c.storeServer(isNew, v.Latest, srv)
	out := importEvent(ev, c, v, prior, kept)
	s.appendEvents(ctx, c.b, out)

	if err := c.b.Exec(ctx); err != nil {
		return "", err
	}

	if isNew {
		return core.Imported, nil
	}

	return keptResult(core.Updated, kept, v), nil
}

// completes reports whether v only adds a bundle to a stored version. This is the one allowed change to a version: the stored one
// had nothing to start, so no project depends on it.
func completes(v, stored *versionRow) bool {
	return v.BundleDigest != "" && stored.BundleDigest == "" && len(stored.Facts.PackageTypes) == 0 && bytes.Equal(v.ServerJSON, stored.ServerJSON)
}

// complete gives a stored version the manifest and the bundle of v.
func (c *change) complete(stored, v *versionRow) error {
	stored.Format = v.Format
	stored.ManifestDigest = v.ManifestDigest
	stored.Facts = v.Facts
	stored.BundleDigest = v.BundleDigest
	stored.BundleIntegrity = v.BundleIntegrity
	stored.BundleSize = v.BundleSize
	stored.BundleFiles = v.BundleFiles
	stored.FullText = v.FullText
	stored.Manifest = v.Manifest
	stored.Capabilities = v.Capabilities
	stored.Readme = v.Readme

	c.b.Add(c.tx.NewUpdate().Model(stored).Column("format", "manifest_digest", "bundle_digest", "bundle_integrity", "bundle_size", "bundle_files",
		"package_types", "transports", "runtime", "tools", "resources", "prompts", "skills").WherePK())
	c.b.Add(c.tx.NewUpdate().Model(stored.texts()).WherePK())

	if !stored.Latest {
		return nil
	}

	return c.copyLatestFacts(stored, "") // The server had no capabilities before.
}

// keptResult returns Kept for a version that stays removed, or else the result.
func keptResult(result core.ImportResult, kept bool, v *versionRow) core.ImportResult {
	if kept && withdrawn(core.State(v.State)) {
		return core.Kept
	}

	return result
}

// keepDecision sets v to the state that was decided on this hub if that is stricter than the source's, and reports
// whether it did. id is the ID of the stored version, or "" for a new one.
func (s *Store) keepDecision(ctx context.Context, tx bun.Tx, row *serverRow, id string, v *versionRow, isNew bool) (bool, error) {
	offered := core.State(row.LatestState).Resolvable()
	if isNew || (id == "" && offered) {
		return false, nil
	}

	d, err := s.decisionsOn(ctx, tx, row.ID)
	if err != nil {
		return false, err
	}

	made := d.overriding(id, core.State(v.State), offered)
	if made == nil {
		return false, nil
	}

	v.State = string(made.State)
	v.Message = made.Message
	v.Replacement = made.Replacement

	return true, nil
}

// importEvent returns the event of an import. Its subject is the server, or the version if a decision of this hub was
// applied to it.
func importEvent(ev core.Event, c *change, v *versionRow, prior json.RawMessage, kept bool) eventRow {
	state := core.State(v.State)
	if kept {
		ev.Action = core.ActionOf(state)
		ev.Reason = v.Message
	}

	out := newEvent(ev, core.ActionOf(state), c.srv.ID, core.Name(c.srv.Name).String()+" "+v.Version, c.now)

	out.Subject = c.srv.ID // The caller does not know the stored ID.
	if kept {
		out.Subject = v.ID
	}

	if out.After == "" {
		out.Before = string(prior)
		out.After = string(versionEvent{
			VersionID:   v.ID,
			Version:     v.Version,
			State:       state,
			Message:     v.Message,
			Replacement: v.Replacement,
		}.json())
	}

	return out
}

// importServer returns the stored server with the name, or a new row that is not stored yet.
func (s *Store) importServer(ctx context.Context, tx bun.Tx, srv *core.Server) (row *serverRow, isNew bool, err error) {
	row = new(serverRow)

	err = tx.NewRaw("SELECT * FROM servers WHERE name = ?"+s.db.RowLock, srv.Name).Scan(ctx, row)
	if err == nil && row.Origin != "" {
		return row, false, nil
	}

	if err == nil {
		return nil, false, publishedHere(srv.Name)
	}

	if !errors.Is(err, sql.ErrNoRows) {
		return nil, false, err
	}

	fresh := newServerRow(srv, s.stamp(0))

	var holder struct{ Origin string }

	err = tx.NewRaw("SELECT origin FROM servers WHERE claim = ? AND holds_claim", fresh.Claim).Scan(ctx, &holder)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return fresh, true, nil
	case err != nil:
		return nil, false, err
	case holder.Origin == "":
		return nil, false, publishedHere(srv.Name)
	}

	fresh.HoldsClaim = false

	return fresh, true, nil
}

func publishedHere(name core.Name) error {
	return core.Errorf(core.Exists, "%s is already published on this hub", name).
		WithHint("imported servers cannot replace published ones")
}
