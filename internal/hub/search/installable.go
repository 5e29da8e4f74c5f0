package search

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

const (
	uninstallablePenalty = 0.5  // uninstallablePenalty is the factor for the score of an entry that has nothing to install.
	replaceablePenalty   = 0.02 // replaceablePenalty takes its place if a usable server names all keywords, too.
)

// demoteUninstallable lowers entries that have nothing to install. Such an entry keeps the advantage of its name only if no usable
// server names all words of the text, so that a search for its own product still finds it first.
func (s *Service) demoteUninstallable(ctx context.Context, text string, hits []core.Hit) error {
	servers, err := s.servers.get(ctx, idsOf(hits))
	if err != nil {
		return err
	}

	if !slices.ContainsFunc(servers, isUninstallable) {
		return nil
	}

	wanted := slices.DeleteFunc(analysis.Tokenize(text, maxWords), analysis.Word.IsStopword)
	replaceable := slices.ContainsFunc(servers, func(srv *core.Server) bool { return isUsable(srv) && mentions(srv, wanted) })

	for i, srv := range servers {
		switch {
		case !isUninstallable(srv):
		case replaceable:
			hits[i].Tier = core.TierWords
			hits[i].Score *= replaceablePenalty
		default:
			hits[i].Score *= uninstallablePenalty
		}
	}

	slices.SortFunc(hits, compareHits)

	return nil
}

func isUninstallable(srv *core.Server) bool { return srv != nil && !srv.Latest.Installable() }

func isUsable(srv *core.Server) bool { return srv != nil && srv.Usable() }
