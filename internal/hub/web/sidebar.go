package web

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// shownOrganizations is how many organizations the sidebar names.
const shownOrganizations = 5

// Sidebar decides which places the signed-in pages offer.
type Sidebar struct {
	Ownership *ownership.Service
	Security  *scans.Service     // Security may be nil.
	Community *community.Service // Community may be nil.
}

// Sources returns the parts of the sidebar, in order.
func (s *Sidebar) Sources() []view.NavSource {
	return []view.NavSource{
		view.ForEveryone(view.NavEntry{Label: "Overview", Path: "/account", Icon: "layout-dashboard"}),
		s.inboxEntry,
		view.ForEveryone(
			view.NavEntry{Label: "Servers", Path: "/account/servers", Icon: "server", Covers: []string{"/manage"}},
			view.NavEntry{Label: "Approvals", Path: "/account/approvals", Icon: "circle-check"},
		),
		view.ForEveryone(s.communityEntries()...),
		s.organizationEntries,
		s.moderationEntry,
		view.ForEveryone(settingsEntries...),
		administrationEntries,
	}
}

var settingsEntries = []view.NavEntry{
	{Group: view.NavSettings, Label: "Profile", Path: "/account/profile", Icon: "user"},
	{Group: view.NavSettings, Label: "Security", Path: "/account/security", Icon: "lock"},
	{Group: view.NavSettings, Label: "API keys", Path: "/account/keys", Icon: "key-round"},
	{Group: view.NavSettings, Label: "Publishing", Path: "/account/publishing", Icon: "git-branch"},
	{Group: view.NavSettings, Label: "Namespaces", Path: "/account/namespaces", Icon: "globe"},
	{Group: view.NavSettings, Label: "Connections", Path: "/account/connections", Icon: "plug"},
	{Group: view.NavSettings, Label: "Alerts", Path: "/account/alerts", Icon: "bell"},
	{Group: view.NavSettings, Label: "Server requests", Path: "/account/requests", Icon: "circle-check"},
}

func (s *Sidebar) moderationEntry(ctx context.Context, actor core.Actor) ([]view.NavEntry, error) {
	if s.Security == nil {
		return nil, nil
	}

	moderates, err := s.Security.Moderation.Moderates(ctx, actor)
	if err != nil {
		return nil, err
	}

	if !moderates {
		return nil, nil
	}

	return []view.NavEntry{{Group: view.NavModeration, Label: "Queue", Path: "/account/moderation", Icon: "flag"}}, nil
}

func (s *Sidebar) inboxEntry(ctx context.Context, actor core.Actor) ([]view.NavEntry, error) {
	if s.Security == nil {
		return nil, nil
	}

	unread, err := s.Security.Alerts.Unread(ctx, actor)

	return []view.NavEntry{{Label: "Inbox", Path: "/account/inbox", Icon: "inbox", Count: unread}}, err
}

func (s *Sidebar) organizationEntries(ctx context.Context, actor core.Actor) (entries []view.NavEntry, _ error) {
	all, err := s.Ownership.Memberships(ctx, actor)
	rest := view.NavEntry{
		Group:  view.NavOrganizations,
		Label:  "All organizations",
		Path:   ownership.OffersPath,
		Icon:   "users",
		Covers: []string{"/orgs"},
	}

	all = slices.DeleteFunc(all, func(m core.Member) bool { return m.Team() != "" })
	if len(all) == 0 {
		rest.Label = "Create or join"
		rest.Icon = "plus"
	}

	shown, _ := core.First(all, shownOrganizations) // The last entry leads to all of them.
	for _, m := range shown {
		entries = append(entries, view.NavEntry{
			Group: view.NavOrganizations,
			Label: m.Organization,
			Path:  "/orgs/" + m.Organization,
			Icon:  "building-2",
		})
	}

	return append(entries, rest), err
}

func administrationEntries(_ context.Context, actor core.Actor) (entries []view.NavEntry, _ error) {
	if !actor.Admin() {
		return nil, nil
	}

	for _, e := range [][3]string{
		{"Hub overview", "/admin", "gauge"}, {"People", "/admin/people", "users"}, {"Invitations", "/admin/invitations", "mail"},
		{"Moderators", "/admin/moderators", "flag"}, {"All namespaces", "/admin/namespaces", "globe"}, {"Featured", "/account/featured", "pin"},
		{"Announcements", "/admin/announcements", "megaphone"}, {"Rules", "/admin/rules", "scale"},
		{"Machines", "/admin/machines", "cpu"}, {"Reports", "/admin/reports", "file-text"},
		{"Jobs", "/admin/jobs", "clock"}, {"Audit log", "/admin/audit", "scroll-text"},
		{"Provisioning", "/admin/provisioning", "network"}, {"Hub settings", "/admin/settings", "settings"},
	} {
		entries = append(entries, view.NavEntry{Group: view.NavAdministration, Label: e[0], Path: e[1], Icon: e[2]})
	}

	return entries, nil
}

func (s *Sidebar) communityEntries() (entries []view.NavEntry) {
	if s.Community != nil && s.Community.Stars {
		entries = append(entries, view.NavEntry{Label: "Stars", Path: "/account/stars", Icon: "star"})
	}

	if s.Community != nil && s.Community.Collections {
		entries = append(entries, view.NavEntry{Label: "Collections", Path: "/account/collections", Icon: "bookmark"})
	}

	return entries
}
