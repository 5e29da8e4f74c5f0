package registry

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	mostInstalled = 100 // mostInstalled is how many servers lead the popular order because of their installs.
	browseBatch   = 100 // browseBatch is the most servers that the store reads by ID at once.
)

// Browse returns a page of servers in an order that the store does not have: core.ByTitle, or else core.ByPopular. Of the query, it
// uses Scope, Limit, and the name in After.
func (d *Directory) Browse(ctx context.Context, sort core.SearchSort, q core.ServerQuery) ([]*core.Server, error) {
	var leading []*core.Server

	if sort != core.ByTitle {
		installed, err := d.s.store.List(ctx, core.ServerQuery{Scope: q.Scope, Sort: core.SortInstalls, Limit: mostInstalled})
		if err != nil {
			return nil, err
		}

		leading = slices.DeleteFunc(installed, func(srv *core.Server) bool { return srv.Installs == 0 || !srv.Usable() })
	}

	ids, err := d.idsAfter(ctx, sort, q, leading)
	if err != nil {
		return nil, err
	}

	var page []*core.Server

	for part := range slices.Chunk(ids, min(q.Limit, browseBatch)) {
		found, err := d.s.byIDs(ctx, part)
		if err != nil {
			return nil, err
		}

		page = append(page, slices.DeleteFunc(found, func(srv *core.Server) bool { return srv.Latest.State == core.Unpublished })...)
		if len(page) >= q.Limit {
			return page[:q.Limit], nil
		}
	}

	return page, nil
}

// idsAfter returns the IDs of the leading servers and then of all others, from the place of a query on. Some may have been removed.
func (d *Directory) idsAfter(ctx context.Context, sort core.SearchSort, q core.ServerQuery, leading []*core.Server) ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if err := d.refresh(ctx); err != nil {
		return nil, err
	}

	var ids []string

	add := func(id string, name core.Name) {
		ids = append(ids, id)

		if q.After != nil && q.After.Name == name {
			ids = ids[:0]
		}
	}

	leads := map[string]bool{}

	for _, srv := range leading {
		leads[srv.ID] = true
		add(srv.ID, srv.Name)
	}

	all := d.byAppeal.list
	if sort == core.ByTitle {
		all = d.byTitle.list
	}

	viewer := core.ViewerOf(ctx)

	for _, l := range all {
		inScope := q.Scope == "" || l.name.Scope() == q.Scope
		if inScope && !leads[l.id] && l.seenBy(viewer) {
			add(l.id, l.name)
		}
	}

	return ids, nil
}
