package sqlstore

import (
	"context"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/backend/sqlstore/engine"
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
		sel.Where("action || ' ' || name || ' ' || actor_name || ' ' || address ? ? ESCAPE '!'", bun.Safe(s.db.Like), "%"+escapeLike(q.Text)+"%")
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
	parts, args := "SELECT seq FROM events WHERE actor = ? UNION ALL SELECT seq FROM events WHERE subject = ?", []any{q.OfAccount, q.OfAccount}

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
