package advisories

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
)

func notFound(id string) error { return core.Errorf(core.NotFound, "there is no advisory %.80q", id) }

// shownTo reports whether an actor who can see a server can see one of its advisories.
func (a *Advisory) shownTo(actor core.Actor) bool {
	return a.State != Draft || actor.May(core.MayMaintain, string(a.Server)) && (!a.Locked || actor.Admin())
}

// row returns an advisory of a server that the actor can see.
func (s *Service) row(ctx context.Context, actor core.Actor, srv *core.Server, id string) (*core.Row[Advisory], error) {
	if !osv.IsID(id) {
		return nil, notFound(id)
	}

	row, err := rowOrNew(ctx, s.advisories(), id)
	if err != nil {
		return nil, err
	}

	if row.Value.Server = srv.Name; row.Value.ServerID != srv.ID || !row.Value.shownTo(actor) {
		return nil, notFound(id)
	}

	return row, nil
}

// Get returns an advisory. It fails with NotFound for one that the actor or the viewer of the context cannot see.
func (s *Service) Get(ctx context.Context, actor core.Actor, id string) (*Advisory, error) {
	if !osv.IsID(id) {
		return nil, notFound(id)
	}

	row, err := s.advisories().Get(ctx, id)
	if core.KindOf(err) == core.NotFound {
		return nil, notFound(id)
	}

	if err != nil {
		return nil, err
	}

	all, err := s.visible(ctx, actor, []*core.Row[Advisory]{row})
	if err != nil || len(all) == 0 {
		return nil, cmp.Or(err, notFound(id))
	}

	return all[0], nil
}

// Of returns the advisories of a server, including withdrawn ones, the newest first. Its maintainers also get drafts; pass
// the zero Actor for none.
func (s *Service) Of(ctx context.Context, actor core.Actor, srv *core.Server) ([]*Advisory, error) {
	rows, err := s.advisories().List(ctx, ownerOf(srv.ID))
	if err != nil {
		return nil, err
	}

	return s.visible(ctx, actor, rows)
}

// Newest returns the published and withdrawn advisories that the viewer of the context can see, the newest first. limit is the
// maximum number, or 0 for all.
func (s *Service) Newest(ctx context.Context, limit int) ([]*Advisory, error) {
	rows, err := s.advisories().List(ctx, "")
	if err != nil {
		return nil, err
	}

	all, err := s.visible(ctx, core.Actor{}, rows)
	if limit > 0 && len(all) > limit {
		all = all[:limit]
	}

	return all, err
}

// visible names the servers of advisories, leaves out the hidden ones, and sorts the rest.
func (s *Service) visible(ctx context.Context, actor core.Actor, rows []*core.Row[Advisory]) ([]*Advisory, error) {
	servers := map[string]*core.Server{}
	for _, r := range rows {
		servers[r.Value.ServerID] = nil
	}

	for ids := range slices.Chunk(slices.Collect(maps.Keys(servers)), 100) {
		found, err := s.Store.ServersByID(core.SeeingAll(ctx), ids)
		if err != nil {
			return nil, err
		}

		for _, srv := range found {
			servers[srv.ID] = srv
		}
	}

	var out []*Advisory

	for _, r := range rows {
		a, srv := &r.Value, servers[r.Value.ServerID]
		if srv == nil || !core.ViewerOf(ctx).Sees(srv.Name, srv.Restriction) {
			continue
		}

		if a.Server = srv.Name; a.shownTo(actor) {
			out = append(out, a)
		}
	}

	slices.Reverse(out) // within one second, the last one written comes first
	slices.SortStableFunc(out, func(a, b *Advisory) int {
		return cmp.Or(b.PublishedAt, b.ModifiedAt).Compare(cmp.Or(a.PublishedAt, a.ModifiedAt))
	})

	return out, nil
}
