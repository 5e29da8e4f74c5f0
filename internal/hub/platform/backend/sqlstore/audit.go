package sqlstore

import (
	"context"
	"time"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// SearchEvents implements core.Oversight.
func (s *Store) SearchEvents(ctx context.Context, q core.EventQuery) ([]core.Event, error) {
	if q.Limit < 1 || !engine.Storable(q.Text) {
		return nil, nil
	}

	var rows []eventRow

	sel := s.db.Read.NewSelect().Model(&rows).Order("seq DESC").Limit(int64(q.Limit)).Where("at >= ?", micros(q.Since))
	if q.Before > 0 {
		sel.Where("seq < ?", q.Before)
	}

	if !q.Until.IsZero() {
		sel.Where("at < ?", micros(q.Until))
	}

	if q.Text != "" {
		searched := "action || ' ' || name || ' ' || actor_name || ' ' || address"
		if q.InDetails {
			searched += " || ' ' || reason || ' ' || state_before || ' ' || state_after"
		}

		sel.Where(searched+" ? ? ESCAPE '!'", bun.Safe(s.db.Like), "%"+escapeLike(q.Text)+"%")
	}

	if q.OfAccount != "" {
		whereOfAccount(sel, q)
	}

	if err := sel.Scan(ctx); err != nil {
		return nil, s.db.Fail(err)
	}

	out := make([]core.Event, len(rows))
	for i := range rows {
		out[i] = rows[i].hub()
	}

	return out, nil
}

// whereOfAccount finds events by their subjects, and not by their names, which users can choose. Each part of the union has an index.
func whereOfAccount(sel *bun.SelectQuery, q core.EventQuery) {
	parts := "SELECT seq FROM events WHERE actor = ? UNION ALL SELECT seq FROM events WHERE subject = ?"
	args := []any{q.OfAccount, q.OfAccount}

	for _, n := range q.Namespaces {
		parts += ` UNION ALL SELECT seq FROM events WHERE at >= ? AND subject IN (SELECT ? UNION ALL SELECT id FROM servers WHERE lower(scope) = ?
			UNION ALL SELECT v.id FROM servers s JOIN versions v ON v.server_id = s.id WHERE lower(s.scope) = ?)`

		args = append(args, micros(n.CreatedAt), n.Scope, n.Scope, n.Scope)
	}

	sel.Where("seq IN ("+parts+")", args...)
}

// AllNamespaces implements core.Oversight.
func (s *Store) AllNamespaces(ctx context.Context, text string, limit int) ([]core.Namespace, error) {
	if !engine.Storable(text) {
		return nil, nil
	}

	var rows []namespaceRow

	err := s.db.Read.NewSelect().Model(&rows).Where("scope ? ? ESCAPE '!'", bun.Safe(s.db.Like), "%"+escapeLike(text)+"%").
		Order("scope").Limit(int64(limit)).Scan(ctx)
	if err != nil {
		return nil, s.db.Fail(err)
	}

	out := make([]core.Namespace, len(rows))
	for i, r := range rows {
		out[i] = core.Namespace{Scope: r.Scope, AccountID: r.AccountID, ClaimedBy: r.ClaimedBy, CreatedAt: instant(r.CreatedAt)}
	}

	return out, nil
}

// trimBatch is how many events one statement looks at, so that other writes do not wait long.
const trimBatch = 2000

// passing lists the server actions that the hub never reads as state, so their events can be trimmed.
var passing = []string{
	core.ActionServerRated, core.ActionServerSummarized, core.ActionServerDown, core.ActionServerRecovered, core.ActionServerHealth, core.ActionServerFailing,
}

// TrimEvents implements audit.Store.
func (s *Store) TrimEvents(ctx context.Context, before time.Time, upTo int64) (deleted int64, _ error) {
	last, err := s.db.Number(ctx, "SELECT coalesce(max(seq), 0) FROM events WHERE at < ? AND seq <= ? AND seq < (SELECT max(seq) FROM events)",
		micros(before), upTo)

	for from := int64(0); err == nil && from < last; {
		to, failure := s.db.Number(ctx, "SELECT coalesce(max(seq), ?) FROM (SELECT seq FROM events WHERE seq > ? AND seq <= ? ORDER BY seq LIMIT ?) batch",
			last, from, last, trimBatch)
		if failure != nil {
			return deleted, failure
		}

		n, failure := s.trimRange(ctx, from, to, before)
		deleted += n
		from = to
		err = failure
	}

	return deleted, err
}

func (s *Store) trimRange(ctx context.Context, from, to int64, before time.Time) (int64, error) {
	const old = " WHERE seq > ?0 AND seq <= ?1 AND at < ?2 AND "

	result, err := s.db.Write.NewRaw(`DELETE FROM events`+old+`(action IN (?3) OR (
		NOT EXISTS (SELECT 1 FROM servers WHERE id = events.subject) AND NOT EXISTS (SELECT 1 FROM versions WHERE id = events.subject)
		AND (action <> 'account.updated' OR NOT EXISTS (SELECT 1 FROM accounts WHERE id = events.subject AND disabled))
		AND (action <> 'session.started' OR NOT EXISTS (SELECT 1 FROM accounts WHERE id = events.subject)
			OR EXISTS (SELECT 1 FROM events later WHERE later.subject = events.subject AND later.seq > events.seq AND later.action = events.action))))`,
		from, to, micros(before), bun.List(passing)).Exec(ctx)
	if err != nil {
		return 0, s.db.Fail(err)
	}

	deleted, err := result.RowsAffected()
	if err == nil {
		_, err = s.db.Write.NewRaw(`UPDATE events SET address = ''`+old+`address <> ''`, from, to, micros(before)).Exec(ctx)
	}

	return deleted, s.db.Fail(err)
}
