package web

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// tab is one of the five tabs of a server.
type tab struct {
	label, count, hint string
	pages              []string // pages has the keys of its pages. The tab leads to the first.
}

// pageTitles has the pages that ServerPages shows, and those of package social, by the last part of their address.
var pageTitles = map[string]string{
	"capabilities": "Tools", "security": "Security", "files": "Code", "dependencies": "Dependencies", "versions": "Versions",
	"activity": "Health and metrics", "reviews": "Reviews", "discussions": "Discussions",
}

var ownPages = []string{"", "capabilities", "security", "files", "dependencies", "versions", "activity"}

// formerPages has the pages of earlier releases, and the page that now has their content.
var formerPages = map[string]string{"documentation": "", "reference": "capabilities?" + referenceQuery, "changes": "versions", "metrics": "activity"}

var securityPages = []string{"security", "files", "dependencies"}

// tabs returns the tabs that have content, with counts where there are any.
func (v *serverView) tabs() []tab {
	all := []tab{{label: "Overview", pages: []string{"", "activity"}}}

	if len(v.Version.Capabilities) > 0 || v.Tab == "capabilities" {
		all = append(all, toolsTab(v.Version.Facts))
	}

	all = append(all, tab{label: "Security", pages: securityPages}, tab{label: "Versions", count: strconv.Itoa(v.Count), pages: []string{"versions"}})

	if pages := v.communityPages(); len(pages) > 0 {
		all = append(all, tab{label: "Community", pages: pages})
	}

	return all
}

func toolsTab(f core.LatestFacts) tab {
	t := tab{pages: []string{"capabilities"}}

	// A server without tools shows its skills, resources, or prompts first.
	t.label, _, _ = strings.Cut(capabilityHeading(f), " ")
	t.label = strings.TrimSuffix(t.label, ",")

	if f.Capabilities() > 0 {
		t.count = strconv.Itoa(cmp.Or(f.Tools, f.Skills, f.Resources, f.Prompts))
		t.hint = core.Plural(f.Tools, "tool") + ", " + core.Plural(f.Resources, "resource") + ", " + core.Plural(f.Prompts, "prompt")
	}

	if f.Skills > 0 {
		t.hint += ", " + core.Plural(f.Skills, "skill")
	}

	return t
}

func (v *serverView) communityPages() (pages []string) {
	if v.Social.Discussions {
		pages = append(pages, "discussions")
	}

	if v.Social.Reviews {
		pages = append(pages, "reviews")
	}

	return pages
}

// parts returns the pages of the current tab, or nil if it has only one.
func (v *serverView) parts() (parts []view.Choice) {
	pages := v.communityPages()
	if !slices.Contains(pages, v.Tab) {
		pages = v.SecurityPages
	}

	if len(pages) < 2 {
		return nil
	}

	for _, key := range pages {
		label := pageTitles[key]
		if key == "security" {
			label = "Report"
		}

		parts = append(parts, view.Choice{Label: label, URL: v.tabPath(key), Selected: key == v.Tab})
	}

	return parts
}

// securityPagesOf returns the pages of the tab Security that have content, or nil on another tab.
func (s *ServerPages) securityPagesOf(ctx context.Context, v *serverView) ([]string, error) {
	if !slices.Contains(securityPages, v.Tab) {
		return nil, nil
	}

	dependents, _, err := s.Registry.Directory().Dependents(ctx, v.Server.Name)
	if err != nil {
		return nil, err
	}

	hasCode := v.Version.Bundle != nil || len(s.Packages.Of(v.Version)) > 0
	linked := len(v.Manifest.Dependencies) + len(v.Manifest.DevDependencies) + len(v.Profile.Package.Dependencies) + len(dependents)
	hasContent := map[string]bool{"security": true, "files": hasCode, "dependencies": linked > 0}

	if hasCode && linked == 0 { // A scan may have locked packages that nothing else names.
		locked, err := s.Security.Tree(ctx, v.Version)
		if err != nil {
			return nil, err
		}

		hasContent["dependencies"] = len(locked) > 0
	}

	return slices.DeleteFunc(slices.Clone(securityPages), func(key string) bool { return !hasContent[key] && key != v.Tab }), nil
}

func (v *serverView) tabPath(key string) string {
	if key == "" {
		return v.Base
	}

	return v.Base + "/" + key
}
