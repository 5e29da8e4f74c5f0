package web

import (
	"slices"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// hit is one server in a list.
type hit struct {
	*core.Server
	Why  []core.Reason  // where it matches, none in lists that were not searched for
	Also []*core.Server // entries of other catalogs for the same package
}

// hitList draws servers of a list, of which the first has a number. The first of each page can be linked to.
func hitList(s *ui.Site, list []hit, number int) templ.Component {
	return ui.Drawn(func(m *ui.Markup) {
		for i, h := range list {
			if i%pageSize == 0 {
				m.Raw(`<li id="r`)
				m.Int(number + i)
				m.Raw(`">`)
			} else {
				m.Raw(`<li>`)
			}

			h.draw(m, s)
		}
	})
}

// draw adds a server to a list.
func (h hit) draw(m *ui.Markup, s *ui.Site) {
	name := h.Name.String()

	m.ServerIcon(s, h.Server, "")
	m.Raw(`<div><h2><a href="`)
	m.Text(s.Prefix)
	m.Text(ui.ServerPath(h.Name))
	m.Raw(`">`)
	m.Name(ui.DisplayTitle(h.Server))
	m.Raw(`</a> `)
	m.Verified(h.Server)
	m.Raw(`</h2><div class="name">`)
	m.Name(name)
	m.Raw(`</div><p>`)

	if marked := described(h.Why); marked != nil {
		mark(m, marked)
	} else {
		m.Text(core.Plain(h.Description))
	}

	m.Raw(`</p><div class="facts">`)
	m.ServerFacts(h.Server, s.Now())
	m.Raw(`</div>`)
	matched(m, h.Why)
	h.others(m, s)
	m.Raw(`</div>`)

	if len(h.Latest.PackageTypes) > 0 && !h.Latest.Unstartable() {
		m.Raw(`<details class="get"><summary class="btn btn-sm">Install<span class="sr-only"> `)
		m.Text(ui.DisplayTitle(h.Server))
		m.Raw(`</span>`)
		m.Icon("chevron-down")
		m.Raw(`</summary><div>`)
		m.Command("mcpm install " + name)
		m.Raw(`<a class="small" href="`)
		m.Text(s.Prefix)
		m.Raw(`/start#get-mcpm">Get mcpm</a></div></details>`)
	}

	m.Raw(`</li>`)
}

// others names the catalogs with other entries for the same package.
func (h hit) others(m *ui.Markup, s *ui.Site) {
	for i, srv := range h.Also {
		if i == 0 {
			m.Raw(`<div class="tiny quiet mt-1">Also listed by: `)
		} else {
			m.Raw(`, `)
		}

		m.Raw(`<a href="`)
		m.Text(s.Prefix)
		m.Text(ui.ServerPath(srv.Name))
		m.Raw(`">`)
		m.Text(catalogName(srv))
		m.Raw(`</a>`)
	}

	if len(h.Also) > 0 {
		m.Raw(`</div>`)
	}
}

// described is the description with its matches marked, when that is where a server matches.
func described(why []core.Reason) []core.Fragment {
	for _, r := range why {
		if r.Field == "description" {
			return r.Text
		}
	}

	return nil
}

func mark(m *ui.Markup, list []core.Fragment) {
	for _, f := range list {
		if f.Hit {
			m.Raw(`<mark>`)
			m.Text(f.Text)
			m.Raw(`</mark>`)
		} else {
			m.Text(f.Text)
		}
	}
}

// matched names where a server matches, in words.
func matched(m *ui.Markup, why []core.Reason) {
	for i, r := range why {
		if i == 0 {
			m.Raw(`<div class="tiny quiet mt-1">Matches: `)
		} else if r.Field == why[i-1].Field && r.Value == why[i-1].Value {
			continue
		} else {
			m.Raw(`, `)
		}

		switch r.Field {
		case "tool", "resource", "prompt", "input", "keyword", "category":
			m.Raw(r.Field + ` “`)
			m.Text(core.Plain(r.Value))
			m.Raw(`”`)
		case "meaning":
			m.Raw(`similar meaning`)
		default:
			m.Raw(r.Field)
		}
	}

	if len(why) > 0 {
		m.Raw(`</div>`)
	}
}

// facetGroup is one way to narrow a list.
type facetGroup struct {
	Name, Label string
	Values      []facetValue
}

// facetValue is what a list can be narrowed to.
type facetValue struct {
	Value, Label, URL string
	Count             int64 // -1 when it is not known
	Selected          bool
}

// openFacets is how many filters show their values at first, so that a keyboard reaches the results soon.
const openFacets = 2

// facetList draws what narrows a list.
func facetList(s *ui.Site, list []facetGroup) templ.Component {
	return ui.Drawn(func(m *ui.Markup) {
		for i, f := range list {
			m.Raw(`<details class="facet"`)

			if i < openFacets || slices.ContainsFunc(f.Values, func(v facetValue) bool { return v.Selected }) {
				m.Raw(` open`)
			}

			m.Raw(`><summary>`)
			m.Text(f.Label)
			m.Icon("chevron-down")
			m.Raw(`</summary><ul>`)

			for _, value := range f.Values {
				value.draw(m, s.Prefix)
			}

			m.Raw(`</ul></details>`)
		}
	})
}

func (f facetValue) draw(m *ui.Markup, prefix string) {
	m.Raw(`<li><a href="`)
	m.Text(prefix)
	m.Text(f.URL)
	m.Raw(`" rel="nofollow"`)

	if f.Selected {
		m.Raw(` aria-current="page"`)
	}

	m.Raw(`><span class="box">`)

	if f.Selected {
		m.Icon("check")
	}

	m.Raw(`</span> <span>`)
	m.Text(f.Label)
	m.Raw(`</span>`)

	if f.Selected {
		m.Raw(` <span class="sr-only">: remove filter</span>`)
	}

	if f.Count >= 0 {
		m.Raw(` <span class="n">`)
		m.Raw(core.Thousands(f.Count))
		m.Raw(`</span>`)
	}

	m.Raw(`</a></li>`)
}
