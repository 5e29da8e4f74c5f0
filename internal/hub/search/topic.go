package search

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	topicLimit = 10   // topicLimit is the number of best results that are compared with the topic.
	topicBonus = 1.25 // topicBonus moves a result up by one or two ranks, so that false keywords gain little.
)

// preferTopic puts servers that have the query as a keyword before those that only mention it. Many tools for a database
// do not make a hosting service a database server.
func (s *Service) preferTopic(ctx context.Context, text string, hits []core.Hit) error {
	hits = hits[:min(len(hits), topicLimit)]

	text = strings.TrimSpace(text)
	if len(hits) < 2 || strings.Count(text, " ") > 1 {
		return nil
	}

	servers, err := s.servers.get(ctx, idsOf(hits))
	if err != nil {
		return err
	}

	for i, srv := range servers {
		if srv != nil && slices.ContainsFunc(srv.Keywords, func(k string) bool { return strings.EqualFold(k, text) }) {
			hits[i].Score *= topicBonus
		}
	}

	slices.SortFunc(hits, compareHits)

	return nil
}
