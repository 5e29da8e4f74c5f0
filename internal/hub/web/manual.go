package web

import (
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/docs"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/hub/web/markdown"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// DocsPages are the manual, the first steps, and the API explorer.
type DocsPages struct {
	*view.Site

	OpenAPI  func() ([]byte, error) // OpenAPI returns the document for the API explorer. It may be nil.
	McpmWays McpmWays

	manualOnce sync.Once
	built      *manual
}

// Routes implements view.Feature.
func (s *DocsPages) Routes(mux view.Router) {
	mux.HandleFunc("GET /start", s.Cached(s.start))
	mux.HandleFunc("GET /start/{host}", s.Cached(s.start))
	mux.HandleFunc("GET /docs", s.Cached(s.docs))
	mux.HandleFunc("GET /docs/api", s.Cached(s.apiIndex))
	mux.HandleFunc("GET /docs/api/{operation}", s.Cached(s.apiOperation))
	mux.HandleFunc("GET /docs/{page}", s.Cached(s.docs))
}

// manual is the pages of the manual, rendered once.
type manual struct {
	pages []manualPage
}

// manualGroup is a folder of the manual, with the pages for one kind of reader.
type manualGroup struct{ Folder, Title string }

// manualGroups are in the same order as in README.md.
var manualGroups = []manualGroup{
	{"start", "Get started"},
	{"use", "Use servers"},
	{"publish", "Publish servers"},
	{"security", "Security"},
	{"operate", "Operate a hub"},
	{"reference", "Reference"},
	{"design", "Design"},
}

type manualPage struct {
	Folder, Slug, Title, Lede string
	markdown.Page
	Sections []manualSection
}

type manualSection struct{ ID, Title, Text string }

// manualFiles are the pages in their order, with a summary of each. The address of a page is its file name in lower
// case, without the folder, so a page can move to another group without breaking links.
var manualFiles = []struct{ name, lede string }{
	{"start/mcpm.md", "Install, run, update, and configure MCP servers."},
	{"start/first-server.md", "From an empty folder to a published server in five minutes."},
	{"start/hub.md", "Start a hub on your machine."},
	{"start/systems.md", "What was tested on Linux, macOS, and Windows, and what was not."},
	{"start/glossary.md", "The terms of this manual."},
	{"use/install.md", "Install from the command or JSON in a README, an archive, or a Git repository."},
	{"use/no-hub.md", "Find, install, and audit servers with the starter catalog, the official registry, and OSV."},
	{"use/hosts.md", "Add servers to Claude, Cursor, VS Code, and other AI applications."},
	{"use/migrate.md", "Import servers that you set up by hand or with other tools."},
	{"use/secrets.md", "Set the values and secrets that servers need."},
	{"use/tools.md", "Try a server, call its tools from a shell, and check that everything works."},
	{"use/running.md", "How mcpm starts servers, and how to sign in to remote servers."},
	{"use/gateway.md", "Use all servers of a project as one MCP server."},
	{"use/endpoints.md", "Use your team's servers at one URL, with your own accounts."},
	{"use/metrics.md", "Find slow, failing, and unused tools, export with OpenTelemetry, and share daily totals."},
	{"use/assistants.md", "Search for and install servers from a conversation."},
	{"use/choosing.md", "The facts about a server, what verified means, and comparisons."},
	{"use/search.md", "Search words, filters, ranking, metadata, and quality."},
	{"use/health.md", "How the hub checks that servers work: states, incidents, status pages, and SLA reports."},
	{"use/versions.md", "Version ranges, conflicts, aliases, and overrides."},
	{"use/changes.md", "Harmless, breaking, and risky changes of servers, and where you see them."},
	{"use/notifications.md", "Follow servers in your inbox, by email, in a feed, or with a webhook."},
	{"use/community.md", "Stars, collections, reviews, and discussions."},
	{"use/projects.md", "Install a server for one project or for all, and which of them a command uses."},
	{"use/lockfile.md", "What mcpm-lock.json records, what mcpm checks, and how to undo changes."},
	{"use/packages.md", "Package types that mcpm installs: npm, PyPI, container images, and archives."},
	{"use/export.md", "Bills of materials, container images, and other formats."},
	{"use/accounts.md", "Sign up, sign in, add a passkey, and recover your account."},
	{"use/troubleshooting.md", "Common error messages, their causes, and what to do."},
	{"use/remove.md", "Remove mcpm, its entries in AI applications, its secrets, and its files."},
	{"publish/publishing.md", "From mcp.json to a published version."},
	{"publish/templates.md", "Start a server in TypeScript, Python, or Go, or from your own template."},
	{"publish/skills.md", "Publish a folder of skills, alone or with a server."},
	{"publish/images.md", "Push and pull container images."},
	{"publish/deploy-endpoint.md", "Let the hub serve a project to a team."},
	{"publish/workspaces.md", "Several servers in one repository."},
	{"publish/ci.md", "The GitHub Action, the GitLab template, trusted publishing, and staged versions."},
	{"publish/namespaces.md", "Verify a namespace, limit API keys, and use mcp-publisher."},
	{"publish/organizations.md", "Roles, teams, private servers, transfers, and the audit log."},
	{"publish/analytics.md", "Downloads, calls, and reported problems of your servers."},
	{"publish/write-advisory.md", "Tell users that versions of your server are vulnerable."},
	{"security/overview.md", "The threat model: what is protected, from whom, and the limits."},
	{"security/sandbox.md", "Allow a folder or a host, and find missing permissions."},
	{"security/guard.md", "Changed tools, secrets in messages, rules, and the log."},
	{"security/scans.md", "The verdict, mcpm scan, the score, reports, and alerts."},
	{"security/behavior.md", "How a scan runs a server with marked values, and what that finds."},
	{"security/analyzers.md", "The programs that scans download, and how to import them without a network."},
	{"security/advisories.md", "mcpm audit, and recalls that stop installed servers."},
	{"security/trust.md", "What mcpm verifies, attestations, and reproducible builds."},
	{"security/company.md", "The five things that a company does: sign-in, rules, approvals, machines, and reports."},
	{"security/approved.md", "Requests, approvals, and settings for AI applications."},
	{"security/exceptions.md", "Accept a finding or an advisory, with a reason and an expiry."},
	{"security/machines.md", "Enroll machines, see their servers, and collect their calls."},
	{"security/compliance.md", "Signed reports with evidence for SOC 2 and ISO 27001."},
	{"operate/deploy.md", "Settings, TLS, downloads of mcpm, and the playground."},
	{"operate/containers.md", "The image, Compose for one container or all services, and a systemd unit."},
	{"operate/kubernetes.md", "Install, upgrade, and roll back with the Helm chart."},
	{"operate/cloud.md", "Modules for OpenTofu and Terraform, and their cost."},
	{"operate/pipelines.md", "Workflows that test, release, deploy, and roll back."},
	{"operate/several-hubs.md", "PostgreSQL, rolling restarts, and database failover."},
	{"operate/cdn.md", "Varnish, CloudFront, purges, and downloads."},
	{"operate/hosting.md", "Turn on hosted endpoints: the key, runners, and limits."},
	{"operate/regions.md", "Hubs on a replica, and the failover of a region."},
	{"operate/storage.md", "S3, search engines, and the image registry."},
	{"operate/tls.md", "Serve HTTPS with a certificate from files or from ACME."},
	{"operate/monitoring.md", "Health checks, metrics, alerts, traces, and the smoke test."},
	{"operate/runbooks.md", "What to do about each alert."},
	{"operate/jobs.md", "Queues, periodic tasks, and retention."},
	{"operate/backup.md", "Back up, restore, and upgrade a hub."},
	{"operate/users.md", "Create accounts, and set up sign-up, second factors, and resets."},
	{"operate/email.md", "Send invitations, resets, and alerts through your mail server."},
	{"operate/branding.md", "Give the hub the name, logo, and terms of your company."},
	{"operate/sso.md", "GitHub, Google, Okta, Entra ID, Keycloak, SAML, and LDAP."},
	{"operate/scim.md", "Create and deactivate accounts and groups from Entra ID or Okta with SCIM."},
	{"operate/audit-log.md", "Streams in OCSF, and retention."},
	{"operate/import.md", "Copy the servers of other registries, and remove servers."},
	{"operate/moderation.md", "Configure scans, and decide about held and reported versions."},
	{"operate/isolated.md", "Carry servers with their packages, images, and advisories to a hub without internet."},
	{"operate/osv.md", "Download or import OSV, and mirror the advisories of other hubs."},
	{"operate/keys.md", "Rotate keys, and set up witnesses, attestations, and rebuilds."},
	{"reference/cli.md", "An overview of all commands, the common flags, and the everyday commands."},
	{"reference/cli-servers.md", "run, ci, gateway, hosts, cache, rollback, and related commands."},
	{"reference/cli-security.md", "allow, accept, audit, scan, trust, and related commands."},
	{"reference/cli-publishing.md", "init, publish, deprecate, yank, and related commands."},
	{"reference/cli-account.md", "login, whoami, upgrade, and related commands."},
	{"reference/hub-commands.md", "Every command of mcphub, including admin."},
	{"reference/settings.md", "Settings files, environment variables, exit codes, and privacy."},
	{"reference/hub-settings.md", "Every setting of mcphub, with its default."},
	{"reference/mcp-json.md", "Every field of mcp.json, with an example."},
	{"reference/install-rules.md", "How mcpm reads a pasted entry, proposes permissions, and starts a new server."},
	{"reference/project-rules.md", "Which servers, hub, and values a command uses, and what it writes to AI applications."},
	{"reference/version-rules.md", "How mcpm selects a version, and how a hub compares versions."},
	{"reference/lockfile-format.md", "What mcpm-lock.json records, and when mcpm checks it."},
	{"reference/package-rules.md", "How mcpm chooses, downloads, and builds the packages of a server."},
	{"reference/gateway-rules.md", "How the gateway names, starts, and translates between servers."},
	{"reference/search-rules.md", "How a hub matches and ranks servers, and where the facts about them come from."},
	{"reference/health-rules.md", "How a hub probes servers, counts incidents, and measures its uptime."},
	{"reference/metrics-rules.md", "What mcpm measures and exports, and how a hub combines the reports of users."},
	{"reference/community-rules.md", "Which ratings count, the limits for posts, and the format of webhooks."},
	{"reference/publishing-rules.md", "What mcpm builds, packs, and locks, and what the hub checks and keeps."},
	{"reference/access-rules.md", "When access ends, what a rename changes, and the limits on accounts and sign-ins."},
	{"reference/guard-rules.md", "Which tools and messages the guard blocks, and what it logs."},
	{"reference/scan-rules.md", "What a scan reads, how the score is computed, and when a hub scans again."},
	{"reference/behavior-rules.md", "The findings of the check behavior, and how it starts a server."},
	{"reference/advisory-rules.md", "What a recall stops, what mcpm downloads, and how entries of OSV count."},
	{"reference/trust-rules.md", "What mcpm verifies, what the log records, and which attestations count."},
	{"reference/machine-rules.md", "How mcpm enforces rules, what an approval covers, and what machines report."},
	{"reference/rules-format.md", "All keys of the rules, and the fields of an exception."},
	{"reference/report-format.md", "The sections, files, and limits of a compliance report."},
	{"reference/hub-metrics.md", "The parts that /readyz reports, and the metrics for Prometheus."},
	{"reference/job-list.md", "All background work of a hub, and how long it keeps data."},
	{"reference/sso-rules.md", "How identities, groups, and factors of a provider map to accounts, and what SCIM supports."},
	{"reference/network-rules.md", "Where a hub connects to, what a CDN stores, and which region answers a request."},
	{"reference/isolated-format.md", "What an export contains, and what an import refuses."},
	{"reference/sandbox-rules.md", "What a server can access: files, logins, and the network."},
	{"reference/sandbox-linux.md", "Requirements, and the limits without namespaces."},
	{"reference/sandbox-containers.md", "Servers in Docker or Podman."},
	{"reference/sandbox-macos-windows.md", "Seatbelt, Docker Desktop, and job objects."},
	{"reference/sandbox-tests.md", "The self-test, and the attacks that the tests try."},
	{"reference/checks.md", "What each check of a scan looks for."},
	{"reference/http-api.md", "Generate a client, publish, and read with the JSON API."},
	{"reference/oauth.md", "Endpoints, clients, and tokens for applications that sign in to a hub."},
	{"ARCHITECTURE.md", "How the programs are built."},
	{"design/how-install-works.md", "The path of mcpm install and mcpm run through the code."},
	{"design/how-publishing-works.md", "The path of a version through checks, scans, the log, and recalls."},
	{"design/how-search-works.md", "The path of a query through the indexes."},
	{"design/how-access-works.md", "How the hub decides who may do and see what."},
}

// movedPages are former addresses of the manual, and the pages that have their content now.
var movedPages = map[string]string{
	"cli-publish": "cli", "formats": "mcp-json", "score": "search#metadata", "security": "scans", "sign-in": "accounts#sign-in", "topics": "mcpm",
	"policies": "company", "managed": "company", "inventory": "machines", "policy-format": "rules-format", "managed-rules": "machine-rules",
}

func slugOf(file string) string { return strings.ToLower(strings.TrimSuffix(path.Base(file), ".md")) }

// folderOf returns the group of a file. ARCHITECTURE.md is at the top, where contributors look for it, and belongs to the design.
func folderOf(file string) string {
	if folder, _, ok := strings.Cut(file, "/"); ok {
		return folder
	}

	return "design"
}

// newManual renders the manual for a hub under a path prefix.
func newManual(prefix string) *manual {
	m := &manual{}

	known := map[string]bool{}
	for _, f := range manualFiles {
		known[slugOf(f.name)] = true
	}

	link := func(target string) string {
		file, fragment, _ := strings.Cut(target, "#")
		switch {
		case strings.HasPrefix(target, "https://") || strings.HasPrefix(target, "http://") || file == "":
			return target
		case strings.HasPrefix(file, "/"):
			return prefix + target
		case strings.HasSuffix(file, ".md") && known[slugOf(file)]:
			if fragment != "" {
				fragment = "#" + fragment
			}

			return prefix + "/docs/" + slugOf(file) + fragment
		}

		return ""
	}

	for _, f := range manualFiles {
		text, err := docs.Files.ReadFile(f.name)
		if err != nil {
			panic("web: " + err.Error()) // The manual is part of the program.
		}

		title, body, _ := strings.Cut(strings.TrimPrefix(string(text), "# "), "\n")
		p := manualPage{Folder: folderOf(f.name), Slug: slugOf(f.name), Title: title, Lede: f.lede}
		p.Page = markdown.Render(body, markdown.Options{Link: link, Trusted: true})
		p.Sections = sectionsOf(p)
		m.pages = append(m.pages, p)
	}

	return m
}

// sectionsOf splits the text of a page at its headings.
func sectionsOf(p manualPage) []manualSection {
	rest := p.Text

	out := []manualSection{{Title: p.Title}}
	for _, h := range p.Headings {
		if before, after, ok := strings.Cut(rest, h.Text+"\n"); ok {
			out[len(out)-1].Text = before
			rest = after
		}

		out = append(out, manualSection{ID: h.ID, Title: h.Text})
	}

	out[len(out)-1].Text = rest

	return out
}

// manualHit is one section that has all the words.
type manualHit struct{ Page, Title, Path, Excerpt string }

// find returns the sections that have all words, those that have them in the title first.
func (m *manual) find(query string) []manualHit {
	words := strings.Fields(strings.ToLower(query))

	var first, second []manualHit

	for _, p := range m.pages {
		for _, s := range p.Sections {
			title := strings.ToLower(p.Title + " " + s.Title)
			text := strings.ToLower(s.Text)

			inTitle := true
			inText := true
			for _, w := range words {
				inTitle = inTitle && strings.Contains(title, w)
				inText = inText && (strings.Contains(text, w) || strings.Contains(title, w))
			}

			if !inText {
				continue
			}

			h := manualHit{Page: p.Title, Title: s.Title, Path: "/docs/" + p.Slug, Excerpt: excerpt(s.Text, words)}
			if s.ID != "" {
				h.Path += "#" + s.ID
			}

			if inTitle {
				first = append(first, h)
			} else {
				second = append(second, h)
			}
		}
	}

	return append(first, second...)
}

func excerpt(text string, words []string) string {
	flat := strings.Join(strings.Fields(text), " ")

	at := 0
	if len(words) > 0 {
		at = max(0, strings.Index(strings.ToLower(flat), words[0])-60)
	}

	for at > 0 && at < len(flat) && flat[at] != ' ' {
		at--
	}

	return view.OneLine(strings.ToValidUTF8(flat[min(at, len(flat)):], ""), 200)
}

type docsView struct {
	*ui.Frame
	Pages  []manualPage
	Page   *manualPage
	Find   string
	Hits   []manualHit
	Paging view.Paging
}

func (v *docsView) in(g manualGroup) []manualPage {
	return slices.DeleteFunc(slices.Clone(v.Pages), func(p manualPage) bool { return p.Folder != g.Folder })
}

func (s *DocsPages) docs(w http.ResponseWriter, r *http.Request) error {
	slug := r.PathValue("page")

	v := &docsView{Pages: s.manual().pages, Find: view.CleanQuery(r.URL.Query().Get("q"))}
	if slug == "" {
		v.Frame = s.Frame(r, "Manual", "How to find, install, publish, and host MCP servers with mcphub and mcpm.", "/docs")
		if v.Find != "" {
			v.Hits, v.Paging = view.Paged(r, s.manual().find(v.Find))
			v.Path = ""
		}

		v.Section = "docs"

		return s.Show(w, r, http.StatusOK, docsIndex(v))
	}

	if page, ok := movedPages[slug]; ok {
		return s.Redirect(w, http.StatusMovedPermanently, "/docs/"+page)
	}

	for i, p := range s.manual().pages {
		if p.Slug == slug {
			v.Page = &s.manual().pages[i]
		}
	}

	if v.Page == nil {
		return core.Errorf(core.NotFound, "The documentation has no page named %s.", view.OneLine(slug, 60))
	}

	v.Frame = s.Frame(r, v.Page.Title, v.Page.Lede, "/docs/"+slug)
	v.Section = "docs"

	return s.Show(w, r, http.StatusOK, docsPage(v))
}

type startView struct {
	*ui.Frame
	Host    hosts.Host
	First   []view.Choice // First has the most popular applications, and the chosen one.
	More    []view.Choice
	Chosen  bool
	Example string
	Ways    []McpmWay
}

// start is getting started, in general or with one host application.
func (s *DocsPages) start(w http.ResponseWriter, r *http.Request) error {
	v := &startView{Frame: s.Frame(r, "Get started", "Install mcpm and add the first MCP server to your AI application.", "/start")}
	if id := r.PathValue("host"); id != "" {
		h, ok := hosts.ByID(id)
		if !ok {
			return core.Errorf(core.NotFound, "Unknown application %s.", view.OneLine(id, 60)).
				WithHint("any application that can run MCP servers from a command works with: mcpm run NAME")
		}

		v.Host = h
		v.Chosen = true
		v.Example = string(hosts.Example(h))
		v.Frame = s.Frame(r, "Get started with "+h.Name, "Add MCP servers to "+h.Name+" with one command.", "/start/"+h.ID)
	}

	v.First, v.More = hostChoices(v.Host.ID, firstHosts, func(h hosts.Host) string { return "/start/" + h.ID })
	v.Section = "docs"
	v.Ways = s.McpmWays.orFromSource(r.Context())

	return s.Show(w, r, http.StatusOK, startPage(v))
}

// manual is built on first use, because that takes half as long as the start of a hub.
func (s *DocsPages) manual() *manual {
	s.manualOnce.Do(func() { s.built = newManual(s.Prefix) })
	return s.built
}
