package catalogs

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// makersOwn maps a product to its maker's official server. The server's name cannot show that: many names do not contain the
// product, and anyone can use a product's name in the official registry.
var makersOwn = map[string]string{
	"airtable":        "com.airtable/mcp",
	"amap":            "com.amap/maps",
	"argo-cd":         "io.github.argoproj-labs/mcp-for-argocd",
	"argocd":          "io.github.argoproj-labs/mcp-for-argocd",
	"asana":           "com.asana/mcp",
	"atlassian":       "com.atlassian/atlassian-mcp-server",
	"aws":             "io.github.awslabs/aws-documentation-mcp-server",
	"azure":           "com.microsoft/azure",
	"brave":           "io.github.brave/brave-search-mcp-server",
	"brave-search":    "io.github.brave/brave-search-mcp-server",
	"chrome-devtools": "io.github.ChromeDevTools/chrome-devtools-mcp",
	"circleci":        "io.github.CircleCI-Public/mcp-server-circleci",
	"clickhouse":      "io.github.ClickHouse/mcp-clickhouse",
	"cloudflare":      "com.cloudflare/mcp",
	"confluence":      "com.atlassian/atlassian-mcp-server",
	"context7":        "io.github.upstash/context7",
	"datadog":         "com.datadoghq/mcp",
	"elasticsearch":   "co.elastic/mcp-server-elasticsearch",
	"elevenlabs":      "io.github.elevenlabs/elevenlabs-mcp",
	"eslint":          "org.eslint/mcp",
	"exa":             "io.github.exa-labs/exa-mcp-server",
	"figma":           "com.figma/mcp",
	"firecrawl":       "io.github.firecrawl/firecrawl-mcp-server",
	"github":          "io.github.github/github-mcp-server",
	"gitlab":          "com.gitlab/mcp",
	"grafana":         "io.github.grafana/mcp-grafana",
	"heroku":          "io.github.heroku/heroku-mcp-server",
	"hubspot":         "com.hubspot/mcp-server",
	"jira":            "com.atlassian/atlassian-mcp-server",
	"linear":          "app.linear/linear",
	"mapbox":          "io.github.mapbox/mcp-server",
	"markitdown":      "io.github.microsoft/markitdown",
	"monday":          "com.monday/monday.com",
	"monday-com":      "com.monday/monday.com",
	"mongodb":         "io.github.mongodb-js/mongodb-mcp-server",
	"motherduck":      "io.github.motherduckdb/mcp-server-motherduck",
	"neon":            "com.neon/mcp",
	"notion":          "io.github.makenotion/notion-mcp-server",
	"opensearch":      "io.github.opensearch-project/opensearch-mcp-server-py",
	"paypal":          "com.paypal/mcp",
	"perplexity":      "ai.perplexity/mcp-server",
	"pinecone":        "io.github.pinecone-io/pinecone-mcp",
	"playwright":      "com.microsoft/playwright-mcp",
	"postman":         "com.postman/postman-mcp-server",
	"qdrant":          "io.github.qdrant/mcp-server-qdrant",
	"redis":           "io.github.redis/mcp-redis",
	"sentry":          "io.github.getsentry/sentry-mcp",
	"slack":           "com.slack/mcp",
	"stripe":          "com.stripe/mcp",
	"supabase":        "com.supabase/mcp",
	"tavily":          "io.github.tavily-ai/tavily-mcp",
	"vercel":          "com.vercel/vercel-mcp",
}

// MakersOwn returns the name of the maker's own server for the product that a text names, such as "GitHub MCP server", or "".
func MakersOwn(text string) string {
	if strings.Contains(text, "/") {
		return ""
	}

	return makersOwn[core.Nickname(strings.Join(strings.Fields(text), "-"))]
}

// ProductsOf returns the products for which a server is the maker's own, in alphabetical order.
func ProductsOf(server core.Name) (products []string) {
	for product, own := range makersOwn {
		if own == string(server) {
			products = append(products, product)
		}
	}

	slices.Sort(products)

	return products
}

// Official reports whether the starter catalog has a server as the one from the maker of the product that it connects to.
func Official(srv *core.Server) bool {
	return srv.Origin == OriginStarter && !srv.Archived && len(ProductsOf(srv.Name)) > 0
}
