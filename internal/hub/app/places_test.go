package app_test

import (
	"encoding/base64"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/registry"
)

var (
	menuOfPage  = regexp.MustCompile(`(?s)<nav id="console-nav".*?</nav>`)
	tabsOfPage  = regexp.MustCompile(`(?s)<nav class="tabs.*?</nav>`)
	partsOfPage = regexp.MustCompile(`(?s)<nav class="choices" aria-label="Parts.*?</nav>`)
	linkOfNav   = regexp.MustCompile(`(?s)href="([^"]+)"[^>]*>(?:<svg.*?</svg>)?\s*(?:<span>)?([^<]+)`)
)

// linksIn returns the addresses and the labels of the links in the first navigation of a kind.
func linksIn(nav *regexp.Regexp, page string) (addresses, labels []string) {
	for _, link := range linkOfNav.FindAllStringSubmatch(nav.FindString(page), -1) {
		addresses = append(addresses, link[1])
		labels = append(labels, strings.TrimSpace(link[2]))
	}

	return addresses, labels
}

func TestPlaces(t *testing.T) {
	t.Parallel()

	const menu = "Overview, Inbox, Servers, Stars, Organizations, Keys and publishing, Settings"

	g := newGuarded(t)

	for _, c := range []struct {
		role, page string
		nav        *regexp.Regexp
		want       string
	}{
		{"owner", "/account", menuOfPage, menu},
		{"admin", "/account", menuOfPage, menu + ", Moderation, Administration"},
		{"admin", "/admin", menuOfPage, "Overview, People, Catalog, Rules, Audit log, System, Your account"},
		{"admin", "/account/featured", tabsOfPage, "Namespaces, Featured servers, Removed servers"},
		{"owner", "/account/inbox", tabsOfPage, "Notifications, Following"},
		{"owner", "/account/requests", tabsOfPage, "Notifications, Following, Your requests"},
		{"owner", "/orgs/acme", tabsOfPage, "Servers, People, Rules, Audit log, Settings"},
		{"owner", "/orgs/acme/teams", partsOfPage, "Members, Teams, Credentials"},
		{"reader", "/orgs/acme", tabsOfPage, "Servers, People, Settings"},
		{"approver", "/orgs/acme/rules", partsOfPage, ""},
		{"owner", "/servers/@acme/open", tabsOfPage, "Overview, Tools, Security, Versions, Community"},
	} {
		_, labels := linksIn(c.nav, g.ask(c.role, "GET "+c.page, "", http.StatusOK))
		if got := strings.Join(labels, ", "); got != c.want {
			t.Errorf("%s on %s gets %q, want %q", c.role, c.page, got, c.want)
		}
	}

	g.ask("maintainer", "GET /servers/@acme/open", "", http.StatusOK, `href="/manage/@acme/open"`)
	g.ask("reader", "GET /servers/@acme/open", "", http.StatusOK, "mcpm install", "!/manage/")
}

// TestNavigationOnlyOffersWhatWorks follows every link of the menu and of the tabs with every role.
func TestNavigationOnlyOffersWhatWorks(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("admin", "POST /admin/moderators/appoint", "name=outsider&role=moderator", http.StatusSeeOther)

	for role, count := range map[string]int{"outsider": 14, "reader": 19, "auditor": 23, "maintainer": 23, "owner": 29, "admin": 44} {
		offered := []string{"/account"}
		if role != "outsider" {
			offered = append(offered, "/orgs/acme", "/manage/@acme/open")
		}

		for i := 0; i < len(offered); i++ {
			page := g.ask(role, "GET "+offered[i], "", http.StatusOK, `href="`+offered[i]+`" aria-current="page"`)

			for _, nav := range []*regexp.Regexp{menuOfPage, tabsOfPage, partsOfPage} {
				addresses, _ := linksIn(nav, page)
				offered = append(offered, slices.DeleteFunc(addresses, func(a string) bool { return slices.Contains(offered, a) })...)
			}
		}

		moderates := role == "admin" || role == "outsider"
		if len(offered) < count || slices.Contains(offered, "/admin") != (role == "admin") || slices.Contains(offered, "/account/moderation") != moderates {
			t.Errorf("%s gets %d links: %v", role, len(offered), offered)
		}
	}
}

func TestFormerPagesOfAServerRedirect(t *testing.T) {
	t.Parallel()

	c := newCompany(t)

	for from, to := range map[string]string{
		"/documentation?host=cursor": "?host=cursor",
		"/reference":                 "/capabilities?shown=reference",
		"/changes?page=2":            "/versions?page=2",
		"/v/1.0.0/metrics":           "/v/1.0.0/activity",
		"/v/1.0.0/documentation":     "/v/1.0.0",
	} {
		answer := c.send("", "GET", "/servers/@acme/open"+from, "")
		if got := answer.Header().Get("Location"); answer.Code != http.StatusMovedPermanently || got != "/servers/@acme/open"+to {
			t.Errorf("%s: %d to %s", from, answer.Code, got)
		}
	}
}

var cursorLink = regexp.MustCompile(`href="(cursor:[^"]+)"`)

func TestEachWayToInstallWorksByItself(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)

	const npm = `{"package": {"registryType": "npm", "identifier": "db", "version": "1.2.0", "transport": {"type": "stdio"}`

	for name, entry := range map[string]string{
		"remote":  `{"url": "https://mcp.example.com/db"}`,
		"keyed":   `{"remote": {"type": "sse", "url": "https://mcp.example.com/k", "headers": [{"name": "X-Key", "isRequired": true, "isSecret": true}]}}`,
		"package": npm + `}}`,
		"command": `{"command": "npx", "args": ["-y", "db@1.2.0"]}`,
	} {
		g.publish(registry.Publish{Manifest: []byte(`{"name": "@acme/` + name + `", "version": "1.0.0", "description": "Runs queries.", "license": "MIT",
			"servers": {"default": ` + entry + `}}`)})
	}

	g.settle()

	wantAdded := func(page, want string) {
		t.Helper()

		link, err := url.Parse(html.UnescapeString(cursorLink.FindStringSubmatch(g.ask("reader", "GET "+page, "", http.StatusOK, "cursor:", "less safe"))[1]))
		must(t, err)

		got, err := base64.StdEncoding.DecodeString(link.Query().Get("config"))
		must(t, err)

		if string(got) != want {
			t.Errorf("%s adds %s", page, got)
		}
	}

	wantAdded("/servers/@acme/remote", `{"url":"https://mcp.example.com/db"}`)
	wantAdded("/servers/@acme/package?host=cursor", `{"command":"npx","args":["-y","db@1.2.0"]}`)

	g.ask("reader", "GET /servers/@acme/remote", "", http.StatusOK, "<code>https://mcp.example.com/db</code>", "vscode:mcp/install", "mcpm install")
	g.ask("reader", "GET /servers/@acme/keyed?host=cursor", "", http.StatusOK, "Replace YOUR_X_KEY", "!cursor:")
	g.ask("reader", "GET /servers/@acme/command?host=cursor", "", http.StatusOK, "--host cursor", "!cursor:", "!less safe")

	g.ask("owner", "PUT"+acmeRules, `{"rules":{"requireApproval":true}}`, http.StatusOK)
	g.ask("reader", "GET /servers/@acme/remote", "", http.StatusOK, "Request approval", "!cursor:", "!less safe")
}

func TestChecklistOfANewHub(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("admin", "GET /admin", "", http.StatusOK, "Set up your hub", ">Choose the rules</a>", "!>Invite people</a>")
	g.ask("admin", "GET /docs/email", "", http.StatusOK)
	g.ask("admin", "GET /docs/backup", "", http.StatusOK)

	g.ask("admin", "PUT /api/v1/rules", `{"rules":{"inventory":true}}`, http.StatusOK)
	g.ask("admin", "GET /admin", "", http.StatusOK, "Choose the rules", "!>Choose the rules</a>")
}
