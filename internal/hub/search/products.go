package search

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Repositories get renamed, and some entries have none. So entries that start the same package as a starter catalog server also
// count as one product. Other packages are not compared, because many products can share a bridge such as mcp-remote.

// maxTwins is how many entries for one package are looked at.
const maxTwins = 50

// addByPackage extends the groups of entries that share a repository.
func (s *Service) addByPackage(ctx context.Context, servers []*core.Server, groups [][]*core.Server) error {
	for i, srv := range servers {
		// Most servers are the only entry of their maker, and need no lookup.
		if srv == nil || !srv.Listable() || (len(groups[i]) == 0 && srv.ByMaker() && srv.Origin != catalogs.OriginStarter) {
			continue
		}

		found, err := s.products.get(ctx, []string{srv.ID})
		if core.KindOf(err) == core.Unavailable { // Without the index, duplicates just stay unmerged.
			return nil
		} else if err != nil {
			return err
		}

		if len(found[0]) > len(groups[i]) {
			groups[i] = slices.Clone(found[0]) // Callers change their groups, and this one is in the cache.
		}
	}

	return nil
}

// readProducts returns all entries for the product of each server that has several.
func (s *Service) readProducts(ctx context.Context, ids []string) (map[string][]*core.Server, error) {
	servers, err := s.servers.get(ctx, ids)
	out := map[string][]*core.Server{}

	for i, srv := range servers {
		out[ids[i]] = nil
		if srv == nil {
			continue
		}

		all := []*core.Server{srv}

		for next := 0; next < min(len(all), maxTwins); next++ {
			more, err := s.twinsOf(ctx, all[next])
			if err != nil {
				return nil, err
			}

			for _, twin := range more {
				if !slices.ContainsFunc(all, func(known *core.Server) bool { return known.ID == twin.ID }) {
					all = append(all, twin)
				}
			}
		}

		if len(all) > 1 {
			out[srv.ID] = slices.SortedFunc(slices.Values(all), core.CompareListings)
		}
	}

	return out, err
}

// twinsOf returns the entries that have the repository or the package of a server.
func (s *Service) twinsOf(ctx context.Context, srv *core.Server) ([]*core.Server, error) {
	groups, err := s.byRepository(ctx, []*core.Server{srv})
	if err != nil {
		return nil, err
	}

	versions, err := s.store.VersionsByID(ctx, []string{srv.Latest.VersionID})
	if err != nil {
		return groups[0], err
	}

	if len(versions) == 0 {
		return groups[0], nil
	}

	m, _, err := manifest.Parse(versions[srv.Latest.VersionID].Manifest)
	if err != nil || len(analysis.Identifiers(m)) == 0 {
		return groups[0], nil
	}

	found, err := s.index.Search(ctx, core.SearchQuery{
		Filter: core.Labels{core.FacetIdentifier: analysis.Identifiers(m)},
		Sort:   core.ByID,
		Limit:  maxTwins,
	})
	if err != nil {
		return nil, err
	}

	others, err := s.servers.get(ctx, idsOf(found.Hits))
	if err != nil {
		return nil, err
	}

	others = slices.DeleteFunc(others, func(other *core.Server) bool {
		return other == nil || !other.Listable() || (other.Origin == catalogs.OriginStarter) == (srv.Origin == catalogs.OriginStarter) ||
			(other.ByMaker() && srv.ByMaker()) // Anyone can list another's package in their own entry.
	})

	return append(others, groups[0]...), nil
}

// invalidateListings drops the groups that a changed server can be in.
func (s *Service) invalidateListings(srv *core.Server) {
	s.repositories.invalidate(core.RepositoryKey(srv.Repository))

	if srv.Mirrored() || srv.ByMaker() {
		s.products.cache.Clear()
		s.productsChanged.Store(true)
	}
}
