package app

import (
	"context"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/runtime/playground"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/mcphub/mcphub/internal/hub/web/account"
	"github.com/mcphub/mcphub/internal/hub/web/admin"
	"github.com/mcphub/mcphub/internal/hub/web/brand"
	"github.com/mcphub/mcphub/internal/hub/web/endpoints"
	"github.com/mcphub/mcphub/internal/hub/web/oversight"
	"github.com/mcphub/mcphub/internal/hub/web/pictures"
	"github.com/mcphub/mcphub/internal/hub/web/signin"
	"github.com/mcphub/mcphub/internal/hub/web/social"
	"github.com/mcphub/mcphub/internal/hub/web/statuspage"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// openPictures returns the store for icons and images in readmes.
func (h *Hub) openPictures() *pictures.Store {
	c := pictures.Config{Dir: filepath.Join(h.Config.Data, "pictures")}
	if h.Config.RemoteImages && !h.Config.Offline {
		c.Client = userClient(h.Config, pictures.FetchTime)
	}

	return pictures.New(c)
}

// openPlayground returns the service with which visitors try tools, or nil if it is off. Without a sandbox, it only runs remote servers.
func (h *Hub) openPlayground(ctx context.Context) (*playground.Service, error) {
	c := h.Config
	if c.Playground == "off" || c.Role == "worker" {
		return nil, nil
	}

	s, err := playground.New(playground.Config{
		Blobs:   h.Blobs,
		Dir:     filepath.Join(c.Data, "playground"),
		Version: c.Version,
		AtOnce:  runtime.GOMAXPROCS(0),
		HTTP:    userClient(c, playground.CallTime),
	})
	if err != nil {
		return nil, err
	}

	if err := playground.Check(); err != nil {
		h.Log.WarnContext(ctx, "the playground can't run servers published as bundles on this machine", "error", err)
	}

	return s, nil
}

// newSite returns the pages. The API explorer reads the OpenAPI document when it is first shown.
func (h *Hub) newSite(ctx context.Context, openAPI func() ([]byte, error)) (*web.Handler, error) {
	c := h.Config

	play, err := h.openPlayground(ctx)
	if err != nil {
		return nil, err
	}

	if c.Role != "worker" {
		h.Jobs.AddTask(jobs.Task{Name: "catalog-preload", Run: h.Registry.Preload, OnWeb: true, Quiet: true})
	}

	if c.McpmProgram != "" && !h.OnReplica() {
		h.Jobs.AddTask(jobs.Task{Name: "own-mcpm", OnWeb: true, Run: h.offerMcpm})
	}

	images := h.openPictures()

	site := view.NewSite(view.Config{
		Registry:  h.Registry,
		Search:    h.Search,
		Auth:      h.Auth,
		Usage:     h.Usage,
		Records:   h.Store,
		Cache:     h.counts.Cache("pages", h.cache),
		Limiter:   h.limiter,
		Rendering: h.rendering,
		Client:    h.clientOf,
		BaseURL:   c.BaseURL,
		Prefix:    c.Prefix,
		Log:       h.Log,
		Now:       Now,
	}, c.Version)
	site.UI.Brand = h.brand.Links(c.Prefix)
	site.UI.Icons = images.Remote()
	site.UI.RequiresSignIn = c.Accounts.RequireSignIn // This only changes what pages offer. The API enforces it.
	site.UI.Discussions = h.Community.Discussions
	site.UI.Hosts = h.Hosting.On()
	site.UI.Collections = h.Community.Collections

	menu := &web.Menu{Registry: h.Registry, Security: h.Scans, Community: h.Community, Approved: h.Approved, Hosts: h.Hosting.On()}
	site.Navigation = menu.Entries

	servers := &web.ServerPages{
		Site:       site,
		Security:   h.Scans,
		Advisories: h.Advisories,
		Approved:   h.Approved,
		Changes:    h.Changes,
		Profiles:   h.Profiles,
		Packages:   h.packages,
		Pictures:   images,
		Playground: play,
		TryAnyone:  c.Playground == "everyone",
	}
	servers.Health = &statuspage.Pages{Site: site, Uptime: h.Uptime, Status: h.Status}
	servers.Social = &social.Pages{Site: site, Community: h.Community, Moderation: h.Scans.Moderation, OpenTab: servers.OpenTab}

	docs := &web.DocsPages{Site: site, OpenAPI: openAPI, McpmWays: h.mcpmWays}
	comparison := &web.ComparisonPages{Site: site, Profiles: h.Profiles, Security: h.Scans}
	discussions := &web.CommunityPages{Site: site, Community: h.Community}

	public := []view.Feature{
		servers,
		servers.Health,
		servers.Social,
		docs,
		comparison,
		discussions,
		&web.CatalogPages{Site: site, Searches: h.counts.Cache("searches", h.searches), McpmWays: h.mcpmWays},
		&web.ReportPages{Site: site, Moderated: true},
		&web.Feeds{Site: site, Changes: h.Changes, Security: h.Scans, Docs: docs},
		&web.StatusPages{Site: site, Status: h.Status},
		&web.SecurityPages{Site: site, Security: h.Scans, Contact: c.Security.Contact},
		&web.AdvisoryPages{Site: site, Advisories: h.Advisories},
		&web.TrustPages{Site: site, Notary: h.Notary},
		&brand.Pages{Site: site, Brand: h.brand},
	}
	signedIn := h.signedInPages(site, servers, comparison, discussions)

	return web.New(site, slices.Concat(public, signedIn)...), nil
}

// signedInPages returns the pages that need an account, and those that lead into one. They show parts of some public pages.
func (h *Hub) signedInPages(site *view.Site, servers *web.ServerPages, comparison *web.ComparisonPages, discussions *web.CommunityPages) []view.Feature {
	signIn := &signin.Pages{Site: site, SSO: h.SSO, OAuth: h.OAuth}
	for _, provider := range h.SSO.Providers {
		signIn.Providers = append(signIn.Providers, signin.Provider{ID: provider.ID, Name: provider.Name})
	}

	approvals := &web.ApprovalPages{Site: site, Security: h.Scans, Packages: h.packages}
	moderation := &web.ModerationPages{Site: site, Security: h.Scans, Approvals: approvals}
	approved := &web.ApprovedPages{Site: site, Approved: h.Approved, Notary: h.Notary, Comparison: comparison}
	inbox := &web.NotificationPages{Site: site, Alerts: h.Scans.Alerts}
	site.Unread = inbox.Bell
	machines := &oversight.Pages{Site: site, Ownership: h.Ownership, Inventory: h.Inventory, Compliance: h.Compliance}
	ownServers := &account.ServerPages{Site: site, Ownership: h.Ownership}
	organizations := &account.OrganizationPages{Site: site, Servers: ownServers, Ownership: h.Ownership, Trusted: h.Federation}

	overview := &account.OverviewPages{
		Site:          site,
		Servers:       ownServers,
		Organizations: organizations,
		Ownership:     h.Ownership,
		Security:      h.Scans,
		Advisories:    h.Advisories,
		Uptime:        h.Uptime,
		Attention:     []account.Source{moderation.StaffWork, approved.PendingRequests, discussions.Questions, inbox.Unread, web.RecalledOnMachines(machines)},
	}

	checklist := &admin.Checklist{
		Site:        site,
		Notary:      h.Notary,
		SendsEmail:  h.Config.Accounts.SMTP != "",
		BacksUp:     h.Config.Backups.To != "",
		HasProvider: len(h.SSO.Providers) > 0,
	}

	administration := &admin.Pages{
		Site:       site,
		Ownership:  h.Ownership,
		People:     h.People(),
		Leavers:    h.Leavers,
		SCIM:       h.SCIM,
		Status:     h.Status,
		Advisories: h.Advisories,
		OpenCases:  moderation.OpenCases,
		Checklist:  checklist,
		Restores:   h.Restores(),
		Inventory:  h.Inventory,
	}
	for _, s := range h.Config.Effective() {
		administration.Settings = append(administration.Settings, admin.Setting(s))
	}

	return []view.Feature{
		signIn,
		approvals,
		moderation,
		approved,
		inbox,
		machines,
		ownServers,
		organizations,
		overview,
		administration,
		&web.RulesPages{Site: site, Rules: h.Rules, Notary: h.Notary, Approved: h.Approved, Exceptions: h.Scans.Exceptions},
		&web.ExceptionPages{Site: site, Exceptions: h.Scans.Exceptions},
		&account.ProfilePages{Site: site, SignIn: signIn},
		&account.KeyPages{Site: site},
		&endpoints.Pages{Site: site, Hosting: h.Hosting, Community: h.Community},
		&account.MemberPages{Site: site, Leavers: h.Leavers},
		&account.PublishingPages{Site: site, Trusted: h.Federation},
		&account.AnalyticsPages{Site: site, Uptime: h.Uptime},
		&account.AuditPages{Site: site},
		&account.FeaturedPages{Site: site},
	}
}

// mcpmWays returns the commands that install mcpm from this hub, if the hub has a release.
func (h *Hub) mcpmWays(ctx context.Context) (ways []web.McpmWay) {
	r, err := h.Releases.Release(ctx)
	if err != nil {
		return nil
	}

	note := ""
	if r.Program != "" {
		note = "This hub only has mcpm for " + r.Platform + ". On other systems, build it with Go."
	}

	has := func(system string) bool {
		return r.Archive(system, "amd64") != nil || r.Archive(system, "arm64") != nil
	}

	if has("linux") || has("darwin") {
		ways = append(ways, web.McpmWay{
			Label:   "Linux and macOS",
			Command: "curl -fsSL " + h.Config.BaseURL + "/install.sh | sh",
			Note:    note,
		})
	}

	if has("windows") {
		ways = append(ways, web.McpmWay{Label: "Windows", Command: "irm " + h.Config.BaseURL + "/install.ps1 | iex", Note: note})
	}

	return ways
}
