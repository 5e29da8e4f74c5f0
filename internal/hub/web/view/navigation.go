package view

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// NavEntry is a link in the menu of the signed-in pages.
type NavEntry struct {
	Label, Icon string
	Count       int       // Count is shown next to the label, unless it is 0.
	Parts       []NavPart // Parts are its pages, at least one. The entry leads to the first, and several become tabs.

	// Administration has a menu of its own, which replaces the person's on its pages.
	Administration bool
}

// NavPart is a page of an entry.
type NavPart struct {
	Label, Path string
	Covers      []string // Covers has the paths of further pages that belong to it.

	// Empty reports whether the page has nothing to show, so that it needs no tab. It may be nil.
	Empty func(context.Context) bool
}

// NavSource returns the entries that a person can use.
type NavSource func(context.Context, core.Actor) ([]NavEntry, error)

// OnePage returns an entry without tabs.
func OnePage(label, icon, path string, covers ...string) NavEntry {
	return NavEntry{Label: label, Icon: icon, Parts: []NavPart{{Label: label, Path: path, Covers: covers}}}
}

func (e NavEntry) path() string { return e.Parts[0].Path }

// current returns the page of the tab, or else the one with the longest path above the address. Both are zero if there is none.
func (v *AccountView) current() (entry NavEntry, part NavPart) {
	longest := 0

	for _, e := range v.nav {
		for _, p := range e.Parts {
			if v.Tab != "" && p.Path == "/account/"+v.Tab {
				return e, p
			}

			for _, path := range append([]string{p.Path}, p.Covers...) {
				if len(path) > longest && strings.HasPrefix(v.Address+"/", path+"/") {
					entry = e
					part = p
					longest = len(path)
				}
			}
		}
	}

	return entry, part
}

// menu is what the sidebar shows.
type menu struct {
	Label   string
	Entries []NavEntry
	Current string   // Current is the label of the current entry.
	Other   NavEntry // Other leads to the other area. It has no label if there is none.
}

func (v *AccountView) menu() menu {
	current, _ := v.current()

	m := menu{Label: "Your account", Current: current.Label}
	m.Entries = slices.DeleteFunc(slices.Clone(v.nav), func(e NavEntry) bool { return e.Administration != current.Administration })

	switch {
	case current.Administration:
		m.Label = "Administration"
		m.Other = OnePage("Your account", "user", "/account")
	case v.Admin:
		m.Other = OnePage("Administration", "gauge", "/admin")
	}

	return m
}
