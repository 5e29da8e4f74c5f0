package search

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// candidate is one of the best hits, with what the indexes do not know about it.
type candidate struct {
	core.Hit

	server    *core.Server
	closeness float64
}

func sortCandidates(list []candidate) {
	slices.SortFunc(list, func(a, b candidate) int { return compareHits(a.Hit, b.Hit) })
}

// rerank sorts the best hits again, by the records of their servers. The scores of scored tell how well each hit matches.
func (s *Service) rerank(ctx context.Context, text string, hinted core.Labels, hits, scored []core.Hit) error {
	hits = hits[:min(len(hits), rerankLimit)]

	servers, err := s.servers.get(ctx, idsOf(hits))
	if err != nil {
		return err
	}

	finder := newHitFinder(scored)
	list := make([]candidate, 0, rerankLimit)

	for i, srv := range servers {
		if srv == nil { // It was removed, and fillPage leaves it out.
			srv = &core.Server{}
		}

		list = append(list, candidate{Hit: hits[i], server: srv, closeness: closeness(&finder, hits[i].ID)})
	}

	addQuality(list)
	demoteUninstallable(text, list)
	preferMentions(text, list)
	sortCandidates(list)
	preferTopic(text, list)

	if len(hinted) == 0 { // The new server may not run as the query asks.
		admitNewcomer(list, time.Now())
	}

	for i, c := range list {
		hits[i] = c.Hit
	}

	return s.demoteMismatches(ctx, hinted, hits)
}
