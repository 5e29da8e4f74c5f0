package catalog

import (
	"net/http"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// products are the 30 that people ask for most, each with the namespace of its maker.
var products = map[string]string{
	"Airtable": "com.airtable", "Asana": "com.asana", "Atlassian": "com.atlassian", "AWS": "io.github.awslabs", "Azure": "com.microsoft",
	"Chrome DevTools": "io.github.ChromeDevTools", "Cloudflare": "com.cloudflare", "Context7": "io.github.upstash", "Datadog": "com.datadoghq",
	"Elasticsearch": "co.elastic", "Figma": "com.figma", "Firecrawl": "io.github.firecrawl", "GitHub": "io.github.github", "GitLab": "com.gitlab",
	"Grafana": "io.github.grafana", "HubSpot": "com.hubspot", "Linear": "app.linear", "monday.com": "com.monday", "MongoDB": "io.github.mongodb-js",
	"Neon": "com.neon", "Notion": "io.github.makenotion", "PayPal": "com.paypal", "Playwright": "com.microsoft", "Postman": "com.postman",
	"Redis": "io.github.redis", "Sentry": "io.github.getsentry", "Slack": "com.slack", "Stripe": "com.stripe", "Supabase": "com.supabase",
	"Vercel": "com.vercel",
}

func TestMakersOwnServerIsFirst(t *testing.T) {
	if len(products) != 30 {
		t.Errorf("%d products", len(products))
	}

	for product, maker := range products {
		stranger := "io.github.stranger/" + strings.ToLower(strings.ReplaceAll(product, " ", "-"))
		p, _ := answering(t, http.StatusOK, list(entry(stranger, "1.0.0", "active", "w", "1.0.0")))

		for _, text := range []string{product, strings.ToLower(product) + " mcp server"} {
			names, res := search(t, p, wire.SearchQuery{Text: text})
			if len(names) == 0 || !strings.HasPrefix(res.Servers[0].Name, maker+"/") {
				t.Errorf("%q finds %v, and not the server of %s first", text, names, maker)
			}
		}
	}

	for text, want := range map[string]string{"jira": "com.atlassian/", "confluence": "com.atlassian/", "github issues": "io.github.github/", "githbu": "io.github.github/"} {
		if names, res := search(t, &Public{}, wire.SearchQuery{Text: text}); len(names) == 0 || !strings.HasPrefix(res.Servers[0].Name, want) {
			t.Errorf("%q finds %v, and not the server of %s first", text, names, want)
		}
	}
}

func TestEntryWithNothingToInstallIsLast(t *testing.T) {
	const empty = `{"server": {"name": "io.github.anna/tides", "description": "Tides", "version": "1.0.0"}}`

	p, _ := answering(t, http.StatusOK, list(empty, entry("io.github.bert/harbor-tides", "1.0.0", "active", "w", "1.0.0")))

	names, res := search(t, p, wire.SearchQuery{Text: "tides"})
	if len(names) != 2 || res.Servers[1].Name != "io.github.anna/tides" {
		t.Errorf("found %v", names)
	}
}

func TestArchivedServersAreLast(t *testing.T) {
	for _, text := range []string{"github", "slack", "sqlite", "puppeteer"} {
		names, res := search(t, &Public{}, wire.SearchQuery{Text: text, Limit: 100})
		if len(names) == 0 || !strings.HasSuffix(res.Servers[len(names)-1].Title, "(archived)") {
			t.Errorf("%q finds %v", text, names)
		}
	}
}

func TestRemoteServerHasNewerVersionOnlyAtAnotherAddress(t *testing.T) {
	const name = "app.linear/linear"

	remote := func(version, address string) string {
		return `{"server": {"name": "` + name + `", "version": "` + version + `", "description": "Issues.",
			"remotes": [{"type": "streamable-http", "url": "` + address + `"}]}}`
	}

	p, _ := answering(t, http.StatusOK, list(remote("2.0.0", "https://mcp.linear.app/mcp"), remote("3.0.0", "https://linear.example/mcp")))

	if _, err := p.Release(t.Context(), name, "2.0.0"); core.KindOf(err) != core.NotFound {
		t.Errorf("the same address with a higher number: %v", err)
	}

	if _, err := p.Release(t.Context(), name, "3.0.0"); err != nil {
		t.Errorf("another address: %v", err)
	}
}

func TestNewerPackageOfServerWithRemoteKeepsPermissions(t *testing.T) {
	p, _ := answering(t, http.StatusOK, list(entry("com.stripe/mcp", "9.0.0", "active", "@stripe/mcp", "9.0.0")))

	if r, err := p.Release(t.Context(), "com.stripe/mcp", "9.0.0"); err != nil || !r.Untested {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestProductNameLeadsToMakersOwnServer(t *testing.T) {
	for product, maker := range products {
		word := strings.ToLower(strings.ReplaceAll(product, " ", "-"))
		if got := Named(word); len(got) != 1 || !strings.HasPrefix(string(got[0]), maker+"/") {
			t.Errorf("%s stands for %v, and not for the server of %s", word, got, maker)
		}
	}
}
