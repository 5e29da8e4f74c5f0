package view

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// Groups of the sidebar. The first group has no name.
const (
	NavOrganizations  = "Organizations"
	NavModeration     = "Moderation"
	NavSettings       = "Settings"
	NavAdministration = "Administration"
)

// NavEntry is a link in the sidebar.
type NavEntry struct {
	Group, Label, Path string
	Icon               string   // Icon is optional.
	Count              int      // Count is shown next to the label, unless it is 0.
	Covers             []string // Covers has the paths of further pages that belong to this entry.
}

// NavSource returns the entries that a person can use.
type NavSource func(context.Context, core.Actor) ([]NavEntry, error)

// ForEveryone returns a source of entries that do not depend on a role.
func ForEveryone(entries ...NavEntry) NavSource {
	return func(context.Context, core.Actor) ([]NavEntry, error) { return entries, nil }
}

func (s *Site) navigation(ctx context.Context, actor core.Actor) (all []NavEntry, err error) {
	for _, source := range s.Navigation {
		entries, err := source(ctx, actor)
		if err != nil {
			return nil, err
		}

		all = append(all, entries...)
	}

	return all, nil
}

type navGroup struct {
	Name    string
	Entries []NavEntry
	Current string // Current is the path of the current entry of all groups.
	Open    bool
}

// currentEntry returns the entry of the tab, or else the one with the longest path above the page.
func (v *AccountView) currentEntry() (current NavEntry) {
	longest := 0

	for _, e := range v.nav {
		if v.Tab != "" && e.Path == "/account/"+v.Tab {
			return e
		}

		for _, path := range append([]string{e.Path}, e.Covers...) {
			if len(path) > longest && strings.HasPrefix(v.Address+"/", path+"/") {
				current = e
				longest = len(path)
			}
		}
	}

	return current
}

// navGroups returns the groups that have entries. Only one of the two long groups is open, so that the sidebar fits on the screen.
func (v *AccountView) navGroups() (groups []navGroup) {
	current := v.currentEntry()
	closed := NavAdministration
	if current.Group == NavAdministration {
		closed = NavSettings
	}

	for _, name := range []string{"", NavOrganizations, NavModeration, NavSettings, NavAdministration} {
		entries := slices.DeleteFunc(slices.Clone(v.nav), func(e NavEntry) bool { return e.Group != name })
		if len(entries) > 0 {
			groups = append(groups, navGroup{Name: name, Entries: entries, Current: current.Path, Open: name != closed})
		}
	}

	return groups
}

// tab is a page of an organization or a server.
type tab struct {
	label, below string
	needs        core.Permission
}

var organizationTabs = []tab{
	{"Overview", "", core.MayRead}, {"Members", "/members", core.MayRead}, {"Teams", "/teams", core.MayRead}, {"Credentials", "/credentials", core.MayManage},
	{"Rules", "/rules", core.MayApprove}, {"Machines", "/machines", core.MayAudit}, {"Reports", "/reports", core.MayAudit},
	{"Announcements", "/announcements", core.MayMaintain}, {"Audit log", "/audit", core.MayAudit}, {"Settings", "/settings", core.MayRead},
}

var serverTabs = []tab{
	{"Versions", "", core.MayRead}, {"Analytics", "/analytics", core.MayRead}, {"Advisories", "/advisories", core.MayMaintain},
	{"Exceptions", "/exceptions", core.MayMaintain}, {"Health check", "/health", core.MayMaintain}, {"Settings", "/settings", core.MayManage},
}

// heading is the top of a console.
type heading struct {
	Frame  *ui.Frame
	Parent Choice
	Text   string
	Tabs   []Choice
	Below  string // Below is the title of a page that is below one of the tabs.
}

func (c *ConsoleRequest) heading(parent, path string, tabs []Choice) heading {
	if org := registry.PlainName(c.PathValue("org")); org != "" {
		return c.headingOf(org, "/orgs/"+url.PathEscape(org), organizationTabs, Choice{Label: "Organizations", URL: "/account/organizations"})
	}

	if name := core.Name(c.Target()); strings.HasPrefix(c.Here, "/manage/") && c.PathValue("name") != "" {
		return c.headingOf(string(name), ManagePath(name), serverTabs, Choice{Label: "Servers", URL: "/account/servers"})
	}

	h := heading{Frame: c.Frame, Parent: Choice{Label: parent, URL: path}, Text: c.Title, Tabs: slices.Clone(tabs)}
	for i, t := range tabs {
		h.Tabs[i].Selected = t.URL == c.Here
	}

	return h
}

// headingOf returns the heading of an organization or a server, with the tabs that the visitor can use.
func (c *ConsoleRequest) headingOf(target, path string, tabs []tab, parent Choice) heading {
	h := heading{Frame: new(*c.Frame), Parent: parent, Text: target}
	if strings.Contains(target, "/") {
		h.Text = core.Name(target).String()
	}

	h.Frame.Title = cmp.Or(c.Title, "Overview") + " · " + h.Text

	// The request may spell the name differently, so only the parts after it count.
	rest := strings.Split(c.Here, "/")[strings.Count(path, "/")+1:]
	if len(rest) > 1 {
		h.Below = c.Title
	}

	for _, t := range tabs {
		auditorsRead := t.needs == core.MayApprove && c.May(core.MayAudit, target)
		if c.May(t.needs, target) || auditorsRead {
			selected := (len(rest) == 0 && t.below == "") || (len(rest) > 0 && t.below == "/"+rest[0])
			h.Tabs = append(h.Tabs, Choice{Label: t.label, URL: path + t.below, Selected: selected})
		}
	}

	return h
}
