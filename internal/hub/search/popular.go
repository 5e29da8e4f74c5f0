package search

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
)

// wellKnown lists the repositories of widely used servers, each with one server. A new hub shows the ones that it has until its
// own install counts are high enough.
var wellKnown = []string{
	"https://github.com/microsoft/playwright-mcp", "https://github.com/github/github-mcp-server", "https://github.com/makenotion/notion-mcp-server",
	"https://github.com/upstash/context7", "https://github.com/getsentry/sentry-mcp", "https://github.com/stripe/agent-toolkit",
	"https://github.com/supabase-community/supabase-mcp", "https://github.com/firecrawl/firecrawl-mcp-server",
	"https://github.com/brave/brave-search-mcp-server",
	"https://github.com/mongodb-js/mongodb-mcp-server", "https://github.com/elevenlabs/elevenlabs-mcp", "https://github.com/tavily-ai/tavily-mcp",
}

// minPopular is the number of installs at which a server counts as popular.
const minPopular = 50

func isPopular(srv *core.Server) bool {
	return srv.Installs >= minPopular && (srv.ByMaker() || srv.Verified()) && !srv.Archived && srv.Latest.State == core.Published
}

// popularity is the rank of a server in a list without a text. The installs of a server that no longer works do not count.
func popularity(srv *core.Server) int64 {
	appeal := int64(catalogs.Appeal(srv))
	if !srv.Usable() {
		return appeal
	}

	return srv.Installs*catalogs.MaxAppeal + appeal
}

// NeedsMoreCandidates reports whether Popular would pass over one of the most installed servers, and could take a later one.
func NeedsMoreCandidates(first []*core.Server) bool {
	return first[len(first)-1].Installs >= minPopular && slices.ContainsFunc(first, func(srv *core.Server) bool { return !isPopular(srv) })
}

// Popular returns at most limit servers: those of known makers with many installs, given with the most installed first, and then
// well-known ones.
func (s *Service) Popular(ctx context.Context, installed []*core.Server, limit int) ([]*core.Server, error) {
	var out []*core.Server

	seen := map[string]bool{}

	for _, srv := range installed {
		if len(out) < limit && isPopular(srv) {
			seen[srv.ID] = true

			out = append(out, srv)
		}
	}

	lists, err := s.readRepositories(ctx, wellKnown)
	if err != nil {
		return nil, err
	}

	for _, repository := range wellKnown {
		list := lists[repository]
		if len(list) == 0 || len(out) == limit {
			continue
		}

		groups, err := s.listingsOf(ctx, []string{list[0].ID})
		if err != nil {
			return nil, err
		}

		if best := slices.Concat(groups[0], list)[0]; !seen[best.ID] && !best.Archived {
			out = append(out, best)
		}
	}

	return out, nil
}
