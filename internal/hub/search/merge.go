package search

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// mergeBatch is how many hits are compared at once.
const mergeBatch = 40

// merge keeps one hit for each package that several catalogs list, at the rank of the best of those hits. Of the entries that
// match, it takes the first by [core.CompareListings]. An entry whose full name is in the text is kept. Only the
// first need results are merged. also maps the ID of each kept entry to the package's other entries.
func (s *Service) merge(ctx context.Context, hits []core.Hit, text string, need int) (merged []core.Hit, also map[string][]*core.Server, err error) {
	also = map[string][]*core.Server{}
	matches := map[string]int{}

	for i, h := range hits {
		matches[h.ID] = i
	}

	merged = make([]core.Hit, 0, len(hits))
	dropped := map[string]bool{}

	at := 0
	for ; at < len(hits) && len(merged) < need; at += mergeBatch {
		part := hits[at:min(at+mergeBatch, len(hits))]

		groups, err := s.listingsOf(ctx, idsOf(part))
		if err != nil {
			return nil, nil, err
		}

		for i, h := range part {
			if dropped[h.ID] {
				continue
			}

			chosen := h

			for _, srv := range groups[i] {
				if j, ok := matches[srv.ID]; ok && !dropped[srv.ID] && !hasFullName(text, h.ID, groups[i]) {
					chosen.ID = hits[j].ID
					break
				}
			}

			for _, srv := range groups[i] {
				dropped[srv.ID] = true
				if srv.ID != chosen.ID {
					also[chosen.ID] = append(also[chosen.ID], srv)
				}
			}

			merged = append(merged, chosen)
		}
	}

	for _, h := range hits[min(at, len(hits)):] {
		if !dropped[h.ID] {
			merged = append(merged, h)
		}
	}

	return merged, also, s.makersFirst(ctx, merged[:min(mergeBatch, len(merged))], text)
}

// hasFullName reports whether a text has the full name of a server.
func hasFullName(text, id string, group []*core.Server) bool {
	return strings.Contains(text, "/") && slices.ContainsFunc(group, func(srv *core.Server) bool {
		return srv.ID == id && strings.Contains(strings.ToLower(text), strings.ToLower(string(srv.Name)))
	})
}

// listingsOf returns all entries for the package of each server, the maker's own first; none for a server that is the
// only one.
func (s *Service) listingsOf(ctx context.Context, ids []string) ([][]*core.Server, error) {
	servers, err := s.servers.get(ctx, ids)
	if err != nil {
		return nil, err
	}

	groups, err := s.byRepository(ctx, servers)
	if err != nil {
		return nil, err
	}

	return groups, s.addByPackage(ctx, servers, groups)
}

// byRepository is like listingsOf, but only compares repositories.
func (s *Service) byRepository(ctx context.Context, servers []*core.Server) ([][]*core.Server, error) {
	var keys []string

	for _, srv := range servers {
		if srv != nil && srv.Listable() && srv.Repository != "" {
			keys = append(keys, core.RepositoryKey(srv.Repository))
		}
	}

	found, err := s.repositories.get(ctx, keys)
	if err != nil {
		return nil, err
	}

	out := make([][]*core.Server, len(servers))

	for i, srv := range servers {
		if srv == nil || !srv.Listable() || srv.Repository == "" {
			continue
		}

		if len(found[0]) > 1 {
			if group := core.SamePackage(srv, found[0]); len(group) > 1 {
				out[i] = group
			}
		}

		found = found[1:]
	}

	return out, nil
}

// Listings returns the other entries for the package of a server, the maker's own first.
func (s *Service) Listings(ctx context.Context, srv *core.Server) ([]*core.Server, error) {
	groups, err := s.listingsOf(ctx, []string{srv.ID})
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(groups[0], func(other *core.Server) bool { return other.ID == srv.ID }), nil
}

// WithoutCopies returns the servers without those whose package has a better entry on this hub, see [core.SamePackage].
func (s *Service) WithoutCopies(ctx context.Context, list []*core.Server) ([]Result, error) {
	out := make([]Result, 0, len(list))

	for part := range slices.Chunk(list, mergeBatch) {
		ids := make([]string, len(part))
		for i, srv := range part {
			ids[i] = srv.ID
		}

		groups, err := s.listingsOf(ctx, ids)
		if err != nil {
			return nil, err
		}

		for i, srv := range part {
			switch {
			case len(groups[i]) == 0:
				out = append(out, Result{Server: srv})
			case groups[i][0].ID == srv.ID:
				out = append(out, Result{Server: srv, Also: groups[i][1:]})
			}
		}
	}

	return out, nil
}

// readShared is like readRepositories, but omits repositories with a single server. Most have only one, and caching them would
// keep those servers in memory twice.
func (s *Service) readShared(ctx context.Context, keys []string) (map[string][]*core.Server, error) {
	all, err := s.readRepositories(ctx, keys)
	if err != nil {
		return nil, err
	}

	for key, list := range all {
		if len(list) == 1 {
			all[key] = nil
		}
	}

	return all, nil
}

// readRepositories returns the servers of repositories that can be entries for the same package.
func (s *Service) readRepositories(ctx context.Context, keys []string) (map[string][]*core.Server, error) {
	rows, err := s.store.InRepositories(ctx, keys)
	if err != nil {
		return nil, err
	}

	out := make(map[string][]*core.Server, len(keys))

	for _, srv := range rows {
		if key := core.RepositoryKey(srv.Repository); srv.Listable() {
			out[key] = append(out[key], compact(srv))
		}
	}

	return out, nil
}
