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

// tab is a tab of an organization or a server. It leads to the first of its pages that the visitor can use.
type tab struct {
	label string
	pages []tabPage
}

type tabPage struct {
	label, below string
	needs        core.Permission
}

var organizationTabs = []tab{
	{"Servers", []tabPage{{"Servers", "", core.MayRead}}},
	{"People", []tabPage{{"Members", "/members", core.MayRead}, {"Teams", "/teams", core.MayRead}, {"Credentials", "/credentials", core.MayManage}}},
	{"Rules", []tabPage{{"Rules", "/rules", core.MayApprove}, {"Machines", "/machines", core.MayAudit}, {"Reports", "/reports", core.MayAudit}}},
	{"Audit log", []tabPage{{"Audit log", "/audit", core.MayAudit}}},
	{"Settings", []tabPage{{"General", "/settings", core.MayRead}, {"Announcements", "/announcements", core.MayMaintain}}},
}

var serverTabs = []tab{
	{"Versions", []tabPage{{"Versions", "", core.MayRead}}},
	{"Analytics", []tabPage{{"Analytics", "/analytics", core.MayRead}}},
	{"Security", []tabPage{{"Advisories", "/advisories", core.MayMaintain}, {"Exceptions", "/exceptions", core.MayMaintain}}},
	{"Settings", []tabPage{{"General", "/settings", core.MayManage}, {"Health check", "/health", core.MayMaintain}}},
}

// heading is the top of a signed-in page.
type heading struct {
	Frame  *ui.Frame
	Parent Choice
	Text   string
	Tabs   []Choice
	Parts  []Choice // Parts are the pages of the current tab, if it has several.
	Below  string   // Below is the title of a page that is below one of the tabs.
}

// heading returns the heading of a page of the menu. If its entry has several pages, they are tabs, which replace the parent.
func (v *AccountView) heading(ctx context.Context, parent Choice) heading {
	h := heading{Frame: v.Frame, Parent: parent, Text: v.Title}

	entry, current := v.current()

	var tabs []Choice

	for _, p := range entry.Parts {
		selected := p.Path == current.Path
		if selected || p.Empty == nil || !p.Empty(ctx) {
			tabs = append(tabs, Choice{Label: p.Label, URL: p.Path, Selected: selected})
		}
	}

	if len(tabs) < 2 {
		return h
	}

	h = heading{Frame: v.Frame, Text: entry.Label, Tabs: tabs}
	if v.Address != current.Path && v.Title != current.Label {
		h.Below = v.Title
	}

	return h
}

func (c *ConsoleRequest) heading(ctx context.Context, parent Choice) heading {
	if org := registry.PlainName(c.PathValue("org")); org != "" && strings.HasPrefix(c.Here, "/orgs/") {
		return c.headingOf(org, "/orgs/"+url.PathEscape(org), organizationTabs, Choice{Label: "Organizations", URL: "/account/organizations"})
	}

	if name := core.Name(c.Target()); strings.HasPrefix(c.Here, "/manage/") && c.PathValue("name") != "" {
		return c.headingOf(string(name), ManagePath(name), serverTabs, Choice{Label: "Servers", URL: "/account/servers"})
	}

	return c.AccountView.heading(ctx, parent)
}

// headingOf returns the heading of an organization or a server, with the tabs that the visitor can use.
func (c *ConsoleRequest) headingOf(target, path string, tabs []tab, parent Choice) heading {
	h := heading{Frame: new(*c.Frame), Parent: parent, Text: target}
	if strings.Contains(target, "/") {
		h.Text = core.Name(target).String()
	}

	h.Frame.Title = cmp.Or(c.Title, tabs[0].label) + " · " + h.Text

	// The request may spell the name differently, so only the parts after it count.
	rest := strings.Split(c.Here, "/")[strings.Count(path, "/")+1:]

	current := path
	if len(rest) > 0 {
		current += "/" + rest[0]
	}

	if len(rest) > 1 {
		h.Below = c.Title
	}

	for _, t := range tabs {
		pages := c.usablePages(t, target, path, current)
		if len(pages) == 0 {
			continue
		}

		selected := slices.ContainsFunc(pages, func(p Choice) bool { return p.Selected })
		h.Tabs = append(h.Tabs, Choice{Label: t.label, URL: pages[0].URL, Selected: selected})

		if selected && len(pages) > 1 {
			h.Parts = pages
		}
	}

	return h
}

func (c *ConsoleRequest) usablePages(t tab, target, path, current string) (pages []Choice) {
	for _, p := range t.pages {
		auditorsRead := p.needs == core.MayApprove && c.May(core.MayAudit, target)
		if c.May(p.needs, target) || auditorsRead {
			pages = append(pages, Choice{Label: p.label, URL: path + p.below, Selected: path+p.below == current})
		}
	}

	return pages
}
