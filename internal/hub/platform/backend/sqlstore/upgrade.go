package sqlstore

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
)

// Up to schema 11, the table records also held lists, queues, and cursors. This file moves them to their own tables. It is
// not a migration, because it also runs after an old backup is loaded, and because a hub of the previous release can still
// write such records during a rolling upgrade.

// tablesSchema is the schema that added the tables.
const tablesSchema = 12

// oldValue has the fields of all moved records that decide where they go.
type oldValue struct {
	Target, Kind, ServerID, Author, State, Namespace, Subscription string

	Malicious, Reuse                    bool
	Since, Due, PublishedAt, ModifiedAt time.Time
	Attempts                            int
	Seq                                 int64
	Alert                               json.RawMessage
	Versions, Released                  map[string]map[string]any
}

// move describes what happens to one kind of records.
type move struct {
	kind   string
	table  string
	orphan string // orphan is a condition for records that are dropped, because a foreign key would refuse them.

	// convert changes a record for its table. Without a table, it stores the content elsewhere.
	convert func(ctx context.Context, tx bun.Tx, r *core.Record, v oldValue) error
}

const (
	noAccount = "NOT EXISTS (SELECT 1 FROM accounts a WHERE a.id = records.owner)"
	noVersion = "NOT EXISTS (SELECT 1 FROM versions v WHERE v.id = records.key)"
)

var moves = []move{
	{kind: "alert subscription", table: "subscriptions", orphan: noAccount, convert: moveSubscription},
	{kind: "alert", table: "alerts", convert: moveAlert},
	{kind: "advisory", table: "advisories", convert: moveAdvisory},
	{kind: "advisory source", table: "advisory_sources"},
	{kind: "recalled version", table: "recalled_versions", orphan: noVersion},
	{kind: "scan report", table: "scan_reports", orphan: noVersion},
	{kind: "case", table: "cases", convert: moveCase},
	{kind: "ban", table: "bans", convert: moveBan},
	{kind: "moderation role", table: "moderation_roles", orphan: noAccount},
	{kind: "review", table: "holds", convert: moveHold},
	{kind: "identity", table: "identities", orphan: noAccount},
	{kind: "sign-up invitation", table: "invitations"},
	{kind: core.KindPublisher, table: core.PublishersTable},
	{kind: "waiting case", convert: moveWaitingCase},
	{kind: "quarantined versions", convert: moveQuarantines},
	{kind: "scan request", convert: moveScanRequest},
	{kind: "alert delivery", convert: moveDelivery},
}

// noticesCursor replaces the setting advisories.announced.
const noticesCursor = "advisories.notices"

// upgradeIfNeeded only reads if there is nothing to move, so that a hub starts without a write. A replica sends no notices, so it
// does not need their cursor. It fails on records that were not moved, because it would miss the bans and recalls among them.
func (s *Store) upgradeIfNeeded(ctx context.Context, replica bool) error {
	var kinds []string
	for _, m := range moves {
		kinds = append(kinds, m.kind)
	}

	var hasOldRecords, lacksCursor bool

	err := s.db.Read.NewRaw(`SELECT EXISTS (SELECT 1 FROM records WHERE kind IN (?)),
		EXISTS (SELECT 1 FROM events) AND NOT EXISTS (SELECT 1 FROM cursors WHERE projector = ?)`,
		bun.List(kinds), noticesCursor).Scan(ctx, &hasOldRecords, &lacksCursor)
	if err != nil {
		return s.db.Fail(err)
	}

	needed := hasOldRecords || (lacksCursor && !replica)
	if !needed {
		return nil
	}

	return s.db.Tx(ctx, func(tx bun.Tx) error { return s.upgrade(ctx, tx) })
}

func (s *Store) upgrade(ctx context.Context, tx bun.Tx) error {
	if s.db.EventLock != "" { // The lock keeps two hubs from upgrading at once.
		if _, err := tx.ExecContext(ctx, s.db.EventLock); err != nil {
			return err
		}
	}

	for _, m := range moves {
		if err := m.run(ctx, tx); err != nil {
			return fmt.Errorf("move the records of the kind %q: %w", m.kind, err)
		}
	}

	if err := moveNoticesCursor(ctx, tx); err != nil {
		return err
	}

	return copyLogPosition(ctx, tx)
}

func (m move) run(ctx context.Context, tx bun.Tx) error {
	if m.orphan != "" {
		if _, err := tx.ExecContext(ctx, "DELETE FROM records WHERE kind = ? AND "+m.orphan, m.kind); err != nil {
			return err
		}
	}

	for {
		var rows []recordRow

		err := tx.NewRaw("DELETE FROM records WHERE kind = ?0 AND key IN (SELECT key FROM records WHERE kind = ?0 LIMIT 200) RETURNING *",
			m.kind).Scan(ctx, &rows)
		if err != nil {
			return err
		}

		if len(rows) == 0 {
			return nil
		}

		for _, row := range rows {
			if err := m.moveRecord(ctx, tx, row.hub(m.table, m.kind)); err != nil {
				return err
			}
		}
	}
}

func (m move) moveRecord(ctx context.Context, tx bun.Tx, r *core.Record) error {
	if m.convert != nil {
		var v oldValue

		// The data of a waiting case is a boolean, not an oldValue. Its key has everything that is needed.
		if err := json.Unmarshal(r.Data, &v); err != nil && m.kind != "waiting case" {
			return err
		}

		if err := m.convert(ctx, tx, r, v); err != nil {
			return err
		}
	}

	if m.table == "" {
		return nil
	}

	return insertMoved(ctx, tx, *r)
}

// insertMoved stores a record with its creation time. A row that the table already has wins.
func insertMoved(ctx context.Context, tx bun.Tx, r core.Record) error {
	r.Revision = 0
	_, err := recordQuery(tx, r.Table, core.RecordChange{Record: r}, micros(r.CreatedAt)).Exec(ctx)

	return err
}

func moveSubscription(_ context.Context, _ bun.Tx, r *core.Record, v oldValue) error {
	r.Columns = core.Columns{"target": strings.ToLower(v.Target)}
	if strings.Contains(v.Target, "/") {
		r.Columns["target"] = core.Name(v.Target).Claim()
	}

	return nil
}

func moveAlert(_ context.Context, _ bun.Tx, r *core.Record, v oldValue) error {
	r.Owner = v.ServerID
	r.Columns = core.Columns{"kind": v.Kind}
	return nil
}

func moveAdvisory(_ context.Context, _ bun.Tx, r *core.Record, v oldValue) error {
	r.Owner = v.ServerID
	r.Columns = core.Columns{"author": v.Author, "listed": 1, "recalls": 0, "published_at": v.PublishedAt, "modified_at": v.ModifiedAt}

	if v.State == "draft" {
		r.Columns["listed"] = 0
	}

	if v.State == "published" && v.Malicious {
		r.Columns["recalls"] = 1
	}

	return nil
}

func moveCase(_ context.Context, _ bun.Tx, r *core.Record, v oldValue) error {
	r.Owner = v.ServerID
	r.Columns = core.Columns{"lane": "", "since": v.Since}
	return nil
}

// moveWaitingCase reads a key such as "ID urgent cases".
func moveWaitingCase(ctx context.Context, tx bun.Tx, r *core.Record, _ oldValue) error {
	id, lane, _ := strings.Cut(strings.TrimSuffix(r.Key, " cases"), " ")
	_, err := tx.ExecContext(ctx, "UPDATE cases SET lane = ? WHERE key = ?", lane, id)

	return err
}

func moveBan(_ context.Context, _ bun.Tx, r *core.Record, _ oldValue) error {
	r.Owner = strings.TrimPrefix(r.Owner, "bans of ")
	return nil
}

func moveHold(ctx context.Context, tx bun.Tx, r *core.Record, v oldValue) error {
	r.Columns = core.Columns{"uploaded_to": v.Namespace}

	return tx.NewRaw("SELECT coalesce((SELECT lower(s.scope) FROM versions v JOIN servers s ON s.id = v.server_id WHERE v.id = ?), ?)",
		r.Key, v.Namespace).Scan(ctx, &r.Owner)
}

// moveQuarantines splits the one record that had all quarantines.
func moveQuarantines(ctx context.Context, tx bun.Tx, r *core.Record, v oldValue) error {
	all := map[string]map[string]any{}

	for id, q := range v.Released {
		q["released"] = true
		all[id] = q
	}

	maps.Copy(all, v.Versions)

	for id, q := range all {
		q["seq"] = v.Seq

		if err := insertMoved(ctx, tx, core.Record{Table: "quarantines", Key: id, Data: core.JSON(q), CreatedAt: r.CreatedAt}); err != nil {
			return err
		}
	}

	return nil
}

func moveScanRequest(ctx context.Context, tx bun.Tx, r *core.Record, v oldValue) error {
	job := core.Job{ID: "scan " + r.Key, Kind: "scan", Subject: r.Key, Payload: core.JSON(map[string]bool{"reuse": v.Reuse})}
	return moveJob(ctx, tx, job, r, v)
}

func moveDelivery(ctx context.Context, tx bun.Tx, r *core.Record, v oldValue) error {
	job := core.Job{
		ID:      "alert-delivery " + r.Key,
		Kind:    "alert-delivery",
		Payload: core.JSON(map[string]any{"alert": v.Alert, "subscription": v.Subscription}),
	}
	return moveJob(ctx, tx, job, r, v)
}

func moveJob(ctx context.Context, tx bun.Tx, job core.Job, r *core.Record, v oldValue) error {
	job.Attempts = v.Attempts
	job.RunAt = cmp.Or(v.Due, r.CreatedAt)
	return enqueue(ctx, tx, newJobRow(job, micros(r.CreatedAt)))
}

// moveNoticesCursor keeps notices from being sent again. A hub that never sent any skips its past events.
func moveNoticesCursor(ctx context.Context, tx bun.Tx) error {
	var announced []settingRow
	if err := tx.NewRaw("DELETE FROM settings WHERE key = 'advisories.announced' RETURNING value").Scan(ctx, &announced); err != nil {
		return err
	}

	var seq int64

	err := tx.NewRaw("SELECT coalesce(max(seq), 0) FROM events").Scan(ctx, &seq)
	if err != nil {
		return err
	}

	if seq == 0 {
		return nil
	}

	if len(announced) > 0 {
		if seq, err = strconv.ParseInt(string(announced[0].Value), 10, 64); err != nil {
			return err
		}
	}

	return startCursor(ctx, tx, noticesCursor, seq)
}

// copyLogPosition lets the follower of the transparency log continue where the log ends.
func copyLogPosition(ctx context.Context, tx bun.Tx) error {
	var heads []string
	if err := tx.NewRaw("SELECT data FROM records WHERE kind = 'log head'").Scan(ctx, &heads); err != nil {
		return err
	}

	if len(heads) == 0 {
		return nil
	}

	var head struct{ Event int64 }
	if err := json.Unmarshal([]byte(heads[0]), &head); err != nil {
		return err
	}

	return startCursor(ctx, tx, "transparency-log", head.Event)
}

func startCursor(ctx context.Context, tx bun.Tx, follower string, seq int64) error {
	_, err := tx.ExecContext(ctx, "INSERT INTO cursors (projector, seq) VALUES (?, ?) ON CONFLICT DO NOTHING", follower, seq)
	return err
}
