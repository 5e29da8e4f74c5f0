package search

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
)

// makersOwn returns the starter catalog's server for the product that a text names, or nil. It is read by name, because hundreds of
// copies can match the words better.
func (s *Service) makersOwn(ctx context.Context, q Query, text string) (*core.Server, error) {
	name := catalogs.MakersOwn(text)
	if name == "" || q.Sort != core.ByRelevance {
		return nil, nil
	}

	srv, err := s.Named(ctx, name)
	if err != nil {
		return nil, err
	}

	if srv == nil || !catalogs.Official(srv) || srv.Latest.State != core.Published {
		return nil, nil
	}

	return srv, nil
}

var withoutGaps = strings.NewReplacer(" ", "", "-", "")

// makersFirst moves an organization's servers to the front if the text is its name or product. A user who searches for "stripe"
// wants Stripe's own server, not another one with that name.
func (s *Service) makersFirst(ctx context.Context, hits []core.Hit, text string) error {
	wanted := withoutGaps.Replace(strings.ToLower(text))
	if wanted == "" {
		return nil
	}

	servers, err := s.servers.get(ctx, idsOf(hits))
	if err != nil {
		return err
	}

	originalsFirst(hits, servers, text)

	product := core.Name(catalogs.MakersOwn(text))
	anyUsable := slices.ContainsFunc(servers, isUsable)
	claims := map[string]claim{}

	for _, srv := range servers {
		if srv == nil || srv.Latest.State != core.Published || (anyUsable && isUninstallable(srv)) {
			continue
		}

		claims[srv.ID] = claimOf(srv, wanted, product)
	}

	slices.SortStableFunc(hits, func(a, b core.Hit) int { return int(claims[b.ID] - claims[a.ID]) })

	return nil
}

// claim says how sure it is that a server is from the organization that a text names.
type claim int

const (
	noClaim claim = iota
	ownNamespace
	ownProduct
)

func claimOf(srv *core.Server, organization string, product core.Name) claim {
	switch {
	case srv.Origin == catalogs.OriginStarter && srv.Name == product:
		return ownProduct
	case srv.Name.Organization() == organization && (srv.ByMaker() || ownsDomain(srv)):
		return ownNamespace
	}

	return noClaim
}

// ownsDomain reports whether a server was published here under a domain or GitHub account, which its publisher had to prove.
// Subdomains do not count, because their owner can choose any name.
func ownsDomain(srv *core.Server) bool {
	scope := srv.Name.Scope()
	return !srv.Mirrored() && (strings.Count(scope, ".") == 1 || (strings.Count(scope, ".") == 2 && strings.HasPrefix(scope, "io.github.")))
}
