package web

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Menu decides which places the signed-in pages offer.
type Menu struct {
	Registry  *registry.Service
	Security  *scans.Service     // Security may be nil.
	Community *community.Service // Community may be nil.
	Approved  *approved.Service  // Approved may be nil.
	Hosts     bool               // The hub hosts endpoints.
}

// Entries is a view.NavSource.
func (m *Menu) Entries(ctx context.Context, actor core.Actor) ([]view.NavEntry, error) {
	inbox, err := m.inbox(ctx, actor)
	if err != nil {
		return nil, err
	}

	moderation, err := m.moderation(ctx, actor)
	if err != nil {
		return nil, err
	}

	entries := []view.NavEntry{
		view.OnePage("Overview", "layout-dashboard", "/account"),
		inbox,
		m.servers(actor),
		m.endpoints(),
		m.stars(),
		view.OnePage("Organizations", "building-2", ownership.OffersPath, "/orgs"),
		{Label: "Keys and publishing", Icon: "key-round", Parts: []view.NavPart{
			{Label: "API keys", Path: "/account/keys"},
			{Label: "Publishing", Path: "/account/publishing"},
			{Label: "Namespaces", Path: "/account/namespaces"},
		}},
		{Label: "Settings", Icon: "settings", Parts: []view.NavPart{
			{Label: "Profile", Path: "/account/profile"},
			{Label: "Security", Path: "/account/security"},
			{Label: "Connections", Path: "/account/connections"},
		}},
		moderation,
	}

	if actor.Admin() {
		entries = append(entries, administration()...)
	}

	return slices.DeleteFunc(entries, func(e view.NavEntry) bool { return len(e.Parts) == 0 }), nil
}

func (m *Menu) inbox(ctx context.Context, actor core.Actor) (view.NavEntry, error) {
	if m.Security == nil {
		return view.NavEntry{}, nil
	}

	unread, err := m.Security.Alerts.Unread(ctx, actor)
	if err != nil {
		return view.NavEntry{}, err
	}

	entry := view.NavEntry{Label: "Inbox", Icon: "inbox", Count: unread, Parts: []view.NavPart{
		{Label: "Notifications", Path: "/account/inbox"},
		{Label: "Following", Path: "/account/alerts"},
	}}

	if m.Approved != nil {
		entry.Parts = append(entry.Parts, view.NavPart{Label: "Your requests", Path: approved.RequestsPath, Empty: func(ctx context.Context) bool {
			requests, err := m.Approved.Mine(ctx, actor, 0, 1)
			return err == nil && len(requests) == 0
		}})
	}

	return entry, nil
}

func (m *Menu) servers(actor core.Actor) view.NavEntry {
	return view.NavEntry{Label: "Servers", Icon: "server", Parts: []view.NavPart{
		{Label: "Published", Path: "/account/servers", Covers: []string{"/manage"}},
		{Label: "Pending versions", Path: "/account/approvals", Empty: func(ctx context.Context) bool {
			waiting, err := m.Registry.Approvals.Waiting(ctx, actor)
			return err == nil && len(waiting) == 0
		}},
	}}
}

func (m *Menu) endpoints() view.NavEntry {
	if !m.Hosts {
		return view.NavEntry{}
	}

	return view.OnePage("Endpoints", "globe", hosting.Path)
}

func (m *Menu) stars() view.NavEntry {
	var entry view.NavEntry

	if m.Community == nil {
		return entry
	}

	if m.Community.Collections {
		entry = view.OnePage("Collections", "bookmark", "/account/collections")
	}

	if m.Community.Stars {
		stars := view.OnePage("Stars", "star", "/account/stars")
		stars.Parts = append(stars.Parts, entry.Parts...)

		return stars
	}

	return entry
}

func (m *Menu) moderation(ctx context.Context, actor core.Actor) (view.NavEntry, error) {
	if m.Security == nil {
		return view.NavEntry{}, nil
	}

	moderates, err := m.Security.Moderation.Moderates(ctx, actor)
	if err != nil {
		return view.NavEntry{}, err
	}

	if !moderates {
		return view.NavEntry{}, nil
	}

	return view.OnePage("Moderation", "flag", "/account/moderation"), nil
}

func administration() []view.NavEntry {
	entries := []view.NavEntry{
		view.OnePage("Overview", "gauge", "/admin"),
		{Label: "People", Icon: "users", Parts: []view.NavPart{
			{Label: "Accounts", Path: "/admin/people"},
			{Label: "Invitations", Path: "/admin/invitations"},
			{Label: "Moderators", Path: "/admin/moderators"},
			{Label: "Provisioning", Path: "/admin/provisioning"},
		}},
		{Label: "Catalog", Icon: "package", Parts: []view.NavPart{
			{Label: "Namespaces", Path: "/admin/namespaces"},
			{Label: "Featured servers", Path: "/account/featured"},
			{Label: "Removed servers", Path: "/admin/removed"},
		}},
		{Label: "Rules", Icon: "scale", Parts: []view.NavPart{
			{Label: "Rules", Path: "/admin/rules"},
			{Label: "Machines", Path: "/admin/machines"},
			{Label: "Reports", Path: "/admin/reports"},
		}},
		view.OnePage("Audit log", "scroll-text", "/admin/audit"),
		{Label: "System", Icon: "cpu", Parts: []view.NavPart{
			{Label: "Configuration", Path: "/admin/settings"},
			{Label: "Jobs", Path: "/admin/jobs"},
			{Label: "Announcements", Path: "/admin/announcements"},
		}},
	}

	for i := range entries {
		entries[i].Administration = true
	}

	return entries
}
