package sqlstore

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/uptrace/bun"
)

// Server implements core.Servers.
func (s *Store) Server(ctx context.Context, ref string) (*core.Server, error) {
	row := new(serverRow)
	find := func(where string, by string) error {
		return s.db.One(ctx, row, "SELECT * FROM servers WHERE "+where, by)
	}

	var err error
	if _, bad := uuid.Parse(ref); bad == nil {
		err = find("id = ?", ref)
	} else if err = find("name = ?", ref); errors.Is(err, sql.ErrNoRows) { // Most callers use the stored spelling.
		err = find("claim = ? AND holds_claim", core.Name(ref).Claim())
		if errors.Is(err, sql.ErrNoRows) {
			err = find("id = (SELECT server_id FROM redirects WHERE claim = ?)", core.Name(ref).Claim())
		}
	}

	switch {
	case err == nil && row.seenBy(core.ViewerOf(ctx)):
		return row.hub(), nil
	case err != nil && !errors.Is(err, sql.ErrNoRows):
		return nil, err
	}

	return nil, core.Errorf(core.NotFound, "server %s not found", human.Quote(ref)).
		WithHint("search for it; names are @scope/name or a reverse domain, such as io.github.acme/db")
}

// List implements core.Servers.
func (s *Store) List(ctx context.Context, q core.ServerQuery) ([]*core.Server, error) {
	if q.Limit < 1 || q.Limit > 101 {
		return nil, core.Errorf(core.Invalid, "invalid limit %d: use 1 to 101 servers", q.Limit)
	}

	if !engine.Storable(q.Scope, q.PackageType, q.Transport, q.Runtime, q.License, q.Category, q.Keyword) {
		return nil, nil
	}

	rows := make([]serverRow, 0, q.Limit)

	sel := s.db.Read.NewSelect().Model(&rows).Where("s.latest_id <> ''").Where("s.latest_state <> ?", string(core.Unpublished)).Limit(int64(q.Limit))
	if err := order(sel, q); err != nil {
		return nil, err
	}

	s.filter(sel, q)
	whereVisible(ctx, sel, "s.name", "name")

	if err := sel.Scan(ctx); err != nil {
		return nil, s.db.Fail(err)
	}

	return serversOf(rows), nil
}

func serversOf(rows []serverRow) []*core.Server {
	out := make([]*core.Server, len(rows))
	for i := range rows {
		out[i] = rows[i].hub()
	}

	return out
}

// ServersByID implements core.Servers.
func (s *Store) ServersByID(ctx context.Context, ids []string) ([]*core.Server, error) {
	if err := atMost100(ids); err != nil {
		return nil, err
	}

	if len(ids) == 0 {
		return nil, nil
	}

	in, args := anyOf(ids)

	return s.servers(ctx, "SELECT * FROM servers WHERE id IN "+in, args)
}

// InRepositories implements core.Matches.
func (s *Store) InRepositories(ctx context.Context, keys []string) ([]*core.Server, error) {
	if err := atMost100(keys); err != nil {
		return nil, err
	}

	if len(keys) == 0 {
		return nil, nil
	}

	in, args := anyOf(keys)

	// The || '' keeps PostgreSQL from walking the index of all names for the ORDER BY.
	return s.servers(ctx, "SELECT * FROM servers WHERE repository <> '' AND lower(repository) IN "+in+" ORDER BY name || '' LIMIT ?",
		append(args, core.MaxInRepositories))
}

func (s *Store) servers(ctx context.Context, query string, args []any) ([]*core.Server, error) {
	found, err := s.db.Query(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer found.Close()

	var rows []serverRow
	if err := s.db.Read.ScanRows(ctx, found, &rows); err != nil {
		return nil, s.db.Fail(err)
	}

	viewer := core.ViewerOf(ctx)

	return serversOf(slices.DeleteFunc(rows, func(r serverRow) bool { return !r.seenBy(viewer) })), nil
}

// anyOf returns the list of an IN condition and its arguments. It only uses a few lengths, so that statements can be
// reused, and repeats the last ID to fill the list.
func anyOf[T ~string](ids []T) (string, []any) {
	n := 1
	for n < len(ids) {
		n = min(100, 4*n)
	}

	args := make([]any, n)
	for i := range args {
		args[i] = string(ids[min(i, len(ids)-1)])
	}

	return "(?" + strings.Repeat(", ?", n-1) + ")", args
}

func atMost100[T ~string](ids []T) error {
	if len(ids) > 100 {
		return core.Errorf(core.Invalid, "%d records; at most 100 are allowed", len(ids))
	}

	return nil
}

// order sorts the list and continues after q.After. Each order has a matching index.
func order(sel *bun.SelectQuery, q core.ServerQuery) error {
	var (
		column string
		after  int64
	)
	if q.After != nil {
		after = q.After.Number
	}

	switch q.Sort {
	case core.SortName, "":
		if q.After != nil {
			sel.Where("s.name > ?", q.After.Name)
		}

		sel.OrderExpr("s.name")

		return nil
	case core.SortUpdated:
		column = "s.updated_at"

		if q.After != nil {
			after = micros(q.After.Time)
		}

		if !q.AsOf.IsZero() {
			sel.Where("s.updated_at <= ?", micros(q.AsOf))
		}
	case core.SortInstalls:
		column = "s.installs"
	case core.SortScore:
		column = "s.score"
	default:
		return core.Errorf(core.Invalid, "unknown sort order %q", q.Sort).WithHint("sort by name, updated, installs or score")
	}

	if q.After != nil {
		// The first condition allows the database to start in the middle of the index.
		sel.Where("? <= ? AND (? < ? OR s.name > ?)", bun.Safe(column), after, bun.Safe(column), after, q.After.Name)
	}

	sel.OrderExpr("? DESC, s.name", bun.Safe(column))

	return nil
}

func (s *Store) filter(sel *bun.SelectQuery, q core.ServerQuery) {
	equal := func(column, value string) {
		if value != "" {
			sel.Where("? = ?", bun.Safe(column), value)
		}
	}
	holds := func(column, value string) {
		if value != "" {
			sel.Where("?(?, ?) > 0", bun.Safe(s.db.Contains), bun.Safe(column), element(value))
		}
	}

	equal("s.scope", q.Scope)
	equal("s.latest_runtime", q.Runtime)
	equal("lower(s.license)", strings.ToLower(q.License))
	holds("s.latest_package_types", q.PackageType)
	holds("s.latest_transports", q.Transport)
	holds("s.categories", q.Category)
	holds("s.keywords", q.Keyword)

	if q.Mirrored != nil {
		if *q.Mirrored {
			sel.Where("s.origin <> ''")
		} else {
			sel.Where("s.origin = ''")
		}
	}
}

// Save implements core.Servers.
func (s *Store) Save(ctx context.Context, srv *core.Server, ev core.Event) error {
	var updated int64

	err := s.db.Tx(ctx, func(tx bun.Tx) error {
		old, err := s.lockServer(ctx, tx, srv.ID)
		if err != nil {
			return err
		}

		b := engine.NewBatch(tx)

		if old == nil {
			row := newServerRow(srv, s.stamp(0))
			updated = row.UpdatedAt
			b.Insert(row)
			s.appendEvents(ctx, b, newEvent(ev, core.ActionServerCreated, srv.ID, srv.Name.String(), updated))
		} else {
			updated = s.stamp(old.UpdatedAt)
			old.display(srv)
			old.UpdatedAt = updated
			b.Add(tx.NewUpdate().Model(old).Column(displayColumns...).Column("updated_at").WherePK())
			s.appendEvents(ctx, b, newEvent(ev, core.ActionServerUpdated, srv.ID, srv.Name.String(), updated))
		}

		if err = b.Exec(ctx); s.db.Duplicate(err) {
			return nameTaken(srv.Name, err)
		}

		return err
	})
	if err == nil {
		srv.UpdatedAt = instant(updated)
	}

	return err
}

// lockServer reads and locks a server for a change. It returns nil if there is none.
func (s *Store) lockServer(ctx context.Context, tx bun.Tx, id string) (*serverRow, error) {
	row := new(serverRow)

	err := tx.NewRaw("SELECT * FROM servers WHERE id = ?"+s.db.RowLock, id).Scan(ctx, row)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}

	return row, err
}

func nameTaken(name core.Name, cause error) error {
	return core.Errorf(core.Exists, "the name %s is taken", name).
		WithHint("names must differ in more than case, '-', '_' or '.'; choose another one").WithCause(cause)
}

// SetTags implements core.Servers.
func (s *Store) SetTags(ctx context.Context, serverID string, set map[string]string, ev core.Event) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		srv, err := s.lockServer(ctx, tx, serverID)
		if err != nil {
			return err
		}

		if srv == nil {
			return core.Errorf(core.NotFound, "no server with the ID %s", human.Quote(serverID))
		}

		var want []string
		for _, v := range set {
			want = append(want, v)
		}

		slices.Sort(want)

		want = slices.Compact(want)
		if len(want) > 0 {
			var have []string

			err := tx.NewRaw("SELECT version FROM versions WHERE server_id = ? AND shown >= 1 AND version IN (?)",
				serverID, bun.List(want)).Scan(ctx, &have)
			if err != nil {
				return err
			}

			for _, v := range want {
				if !slices.Contains(have, v) {
					return versionNotFound(core.Name(srv.Name), v)
				}
			}
		}

		now := s.stamp(srv.UpdatedAt)
		b := engine.NewBatch(tx)
		b.Addf("UPDATE servers SET dist_tags = ?, updated_at = ? WHERE id = ?", tags(set), now, serverID)
		s.appendEvents(ctx, b, newEvent(ev, core.ActionServerUpdated, serverID, core.Name(srv.Name).String(), now))

		return b.Exec(ctx)
	})
}

// countServers counts what the viewer can see among the names that a condition selects.
func (s *Store) countServers(ctx context.Context, among string) (servers, versions int64, err error) {
	cond, args := visibleCondition(ctx, "name", "name")
	cond = among + " AND " + cond

	rows, err := s.db.Query(ctx, "SELECT (SELECT count(*) FROM servers WHERE latest_id <> '' AND latest_state <> ? AND "+cond+
		"), (SELECT count(*) FROM versions WHERE shown >= 1 AND "+cond+")", slices.Concat([]any{string(core.Unpublished)}, args, args)...)
	if err != nil {
		return 0, 0, err
	}
	defer rows.Close()

	if rows.Next() {
		err = rows.Scan(&servers, &versions)
	}

	return servers, versions, s.db.Fail(errors.Join(err, rows.Err()))
}
