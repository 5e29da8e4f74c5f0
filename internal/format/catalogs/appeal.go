package catalogs

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// wellKnown are widely used servers of the starter catalog, in the order in which a hub without installs lists them.
var wellKnown = []core.Name{
	"com.microsoft/playwright-mcp",
	"io.github.github/github-mcp-server",
	"io.github.makenotion/notion-mcp-server",
	"io.github.upstash/context7",
	"io.github.getsentry/sentry-mcp",
	"com.stripe/mcp",
	"io.github.modelcontextprotocol/server-filesystem",
	"io.github.ChromeDevTools/chrome-devtools-mcp",
	"com.figma/mcp",
	"com.slack/mcp",
	"com.atlassian/atlassian-mcp-server",
	"app.linear/linear",
	"com.supabase/mcp",
	"io.github.modelcontextprotocol/server-fetch",
	"io.github.modelcontextprotocol/server-memory",
	"io.github.brave/brave-search-mcp-server",
}

// MaxAppeal is more than the appeal of any server.
const MaxAppeal = 1 << 16

// Appeal estimates how many people want a server, for lists in which installs do not decide. Metadata only decides within a
// group, because a publisher can raise it at will.
func Appeal(srv *core.Server) int {
	const groupSize = 101 // Metadata has 0 to 100 points.

	return groupSize*appealGroup(srv) + srv.Described()
}

func appealGroup(srv *core.Server) int {
	starter := srv.Origin == OriginStarter
	place := slices.Index(wellKnown, srv.Name)

	switch {
	case !srv.Latest.Installable():
		return 0
	case !srv.Usable():
		return 1
	case starter && place >= 0:
		return 6 + len(wellKnown) - place
	case Official(srv):
		return 6
	case !srv.Mirrored():
		return 5
	case starter:
		return 4
	case srv.ByMaker() || srv.Verified():
		return 3
	}

	return 2
}
