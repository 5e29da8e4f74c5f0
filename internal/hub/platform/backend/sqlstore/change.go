package sqlstore

import (
	"context"
	"encoding/json"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// change is a visible change of a server's versions, in a transaction that locks the server. It updates the latest
// version, the server's copy of its facts, and the stored _meta of every changed version.
type change struct {
	tx  bun.IDB
	b   *engine.Batch
	now int64
	srv *serverRow
}

// stateColumns are the columns of a version that change after Submit.
var stateColumns = []string{"state", "shown", "latest", "message", "replacement", "published_at", "updated_at",
	"status_changed_at", "meta_json"}

// apply stores v after a change, and updates the server's latest version. fresh means that v was not visible before, so it only
// has to be compared with the latest version. insert means that v is not stored yet.
func (c *change) apply(ctx context.Context, v *versionRow, before core.State, fresh, insert bool) error {
	held := c.srv.LatestID

	old, next, err := c.findLatest(ctx, v, before, fresh)
	if err != nil {
		return err
	}

	v.Latest = next == v

	v.UpdatedAt = c.now
	if err := v.render(c.srv.Origin); err != nil {
		return err
	}
	// Update the old latest version first: there must never be two.
	if old != nil && old != next && old.ID != v.ID {
		if err := c.setLatest(old, false); err != nil {
			return err
		}
	}

	if insert {
		c.b.Insert(v)
		c.b.Insert(v.texts())
	} else {
		c.b.Add(c.tx.NewUpdate().Model(v).Column(stateColumns...).WherePK())
	}

	if next != v && next != nil && next.ID != held {
		if err := c.setLatest(next, true); err != nil {
			return err
		}
	}

	return c.copyLatestFacts(next, held)
}

// findLatest returns the previous and the new latest version, each of which may be nil. A pointer equal to v means v
// itself.
func (c *change) findLatest(ctx context.Context, v *versionRow, before core.State, fresh bool) (old, next *versionRow, err error) {
	if c.srv.LatestID != "" {
		if c.srv.LatestID == v.ID {
			old = v
		} else if old, err = c.load(ctx, c.srv.LatestID); err != nil {
			return nil, nil, err
		}
	}

	if fresh {
		keys := []core.VersionKey{v.key()}
		if old != nil {
			keys = []core.VersionKey{old.key(), v.key()}
		}

		if core.Latest(keys) == v.ID {
			return old, v, nil
		}

		return old, old, nil
	}

	if before.Resolvable() == core.State(v.State).Resolvable() {
		return old, old, nil
	}

	keys, err := c.keys(ctx, v)
	if err != nil {
		return nil, nil, err
	}

	id := core.Latest(keys)
	switch {
	case id == v.ID:
		return old, v, nil
	case old != nil && id == old.ID:
		return old, old, nil
	default:
		next, err = c.load(ctx, id)
		return old, next, err
	}
}

// keys returns the keys of all visible versions, including the new state of v.
func (c *change) keys(ctx context.Context, v *versionRow) ([]core.VersionKey, error) {
	var rows []versionRow

	err := c.tx.NewRaw("SELECT id, version, state, published_at, mirrored FROM versions "+
		"WHERE server_id = ? AND shown >= 1 AND id <> ? ORDER BY published_at, id",
		c.srv.ID, v.ID).Scan(ctx, &rows)
	if err != nil {
		return nil, err
	}

	keys := []core.VersionKey{v.key()}
	for i := range rows {
		keys = append(keys, rows[i].key())
	}

	return keys, nil
}

func (c *change) load(ctx context.Context, id string) (*versionRow, error) {
	row := new(versionRow)
	err := c.tx.NewRaw(withMarks+"v.id = ?", id).Scan(ctx, row)

	return row, err
}

// setLatest sets or clears the latest flag of another version.
func (c *change) setLatest(v *versionRow, latest bool) error {
	v.Latest = latest
	v.UpdatedAt = c.now
	if err := v.render(c.srv.Origin); err != nil {
		return err
	}

	c.b.Add(c.tx.NewUpdate().Model(v).Column("latest", "updated_at", "meta_json").WherePK())

	return nil
}

// copyLatestFacts copies the facts of the latest version into c.srv, which the caller stores. If the latest version changed, it also
// replaces the server's rows in the capabilities table.
func (c *change) copyLatestFacts(next *versionRow, before string) error {
	c.srv.UpdatedAt = c.now

	if next == nil {
		return nil
	}

	c.srv.LatestID = next.ID
	c.srv.LatestVersion = next.Version
	c.srv.LatestState = next.State
	c.srv.Latest = next.Facts
	if next.ID == before {
		return nil
	}

	var declared []core.Capability
	if len(next.Capabilities) > 0 {
		if err := json.Unmarshal(next.Capabilities, &declared); err != nil {
			return err
		}
	}

	v := core.Version{Mirrored: next.Mirrored, CreatedAt: instant(next.CreatedAt), PublishedAt: instant(next.PublishedAt)}
	c.srv.Tokens = core.ToolTokens(declared)
	c.srv.ReleasedAt = micros(v.ReleasedAt(c.srv.Origin))

	if before != "" {
		c.b.Addf("DELETE FROM capabilities WHERE server_id = ?", c.srv.ID)
	}

	if rows := capabilityRows(c.srv.ID, declared); len(rows) > 0 {
		c.b.Add(c.tx.NewInsert().Model(&rows).On("CONFLICT DO NOTHING")) // A name may be declared twice.
	}

	return nil
}

// latestColumns are the columns of a server that facts changes.
var latestColumns = []string{"latest_id", "latest_version", "latest_state", "latest_package_types", "latest_transports",
	"latest_runtime", "latest_tools", "latest_resources", "latest_prompts", "latest_skills", "tokens", "released_at", "updated_at"}

// storeServer stores the server after apply: all columns of a new one, and otherwise the facts of its latest version.
func (c *change) storeServer(isNew, latest bool, display *core.Server) {
	if isNew {
		c.b.InsertFirst(c.srv) // The row of the version refers to the server.
		return
	}

	if !latest {
		display = nil
	}

	c.saveServer(display)
}

func (c *change) saveServer(display *core.Server) {
	up := c.tx.NewUpdate().Model(c.srv).Column(latestColumns...).WherePK()
	if display != nil {
		c.srv.display(display)
		up.Column(displayColumns...)
	}

	c.b.Add(up)
}
