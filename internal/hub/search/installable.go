package search

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	uninstallablePenalty = 0.5  // uninstallablePenalty is the factor for the score of an entry that has nothing to install.
	replaceablePenalty   = 0.02 // replaceablePenalty takes its place if a usable server names all keywords, too.
)

// demoteUninstallable lowers entries that have nothing to install. Such an entry keeps the advantage of its name only if no usable
// server names all words of the text, so that a search for its own product still finds it first.
func demoteUninstallable(text string, list []candidate) {
	if !slices.ContainsFunc(list, func(c candidate) bool { return isUninstallable(c.server) }) {
		return
	}

	wanted := keywordsOf(text)
	replaceable := slices.ContainsFunc(list, func(c candidate) bool { return isUsable(c.server) && mentions(c.server, wanted) })

	for i, c := range list {
		switch {
		case !isUninstallable(c.server):
		case replaceable:
			list[i].Tier = core.TierWords
			list[i].Score *= replaceablePenalty
		default:
			list[i].Score *= uninstallablePenalty
		}
	}
}

func isUninstallable(srv *core.Server) bool { return srv != nil && !srv.Latest.Installable() }

func isUsable(srv *core.Server) bool { return srv != nil && srv.Usable() }
