package ui

import (
	"strings"
	"time"
	"unicode"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
)

// Hues is how many colors monograms have.
const Hues = 10

// Hue returns the color of a server's monogram. It is that of core.Name.Claim.
func Hue(n core.Name) int {
	base := strings.IndexByte(string(n), '/') + 1
	sum := uint32(2166136261) // FNV-1a

	add := func(c byte) { sum = (sum ^ uint32(c)) * 16777619 }
	if base == 0 {
		add('/')
	}

	for i := range len(n) {
		switch c := n[i]; {
		case i >= base && (c == '-' || c == '_' || c == '.'):
		case 'A' <= c && c <= 'Z':
			add(c + 'a' - 'A')
		default:
			add(c)
		}
	}

	return int(sum % Hues)
}

// Letter returns the letter or digit that stands for a server: the first of its title, in any script.
func Letter(srv *core.Server) string {
	for _, text := range []string{DisplayTitle(srv), srv.Name.Base()} {
		for _, r := range text {
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				return string(unicode.ToUpper(r))
			}
		}
	}

	return ""
}

// ServerIcon is the publisher's icon of a server, or else its letter. size is "", "big" or "little".
func (s *Site) ServerIcon(srv *core.Server, size string) templ.Component {
	return Drawn(func(m *Markup) { m.ServerIcon(s, srv, size) })
}

// iconSizes are the widths of icons in the pages, which reserve their place.
var iconSizes = map[string]string{"": "40", "big": "56", "little": "24"}

// ServerIcon adds what ServerIcon draws.
func (m *Markup) ServerIcon(s *Site, srv *core.Server, size string) {
	if s.Icons && srv.Icon != "" || strings.HasPrefix(srv.Icon, "/") { // one in its bundle needs no other host
		m.Raw(`<img class="mono-mark `)
		m.Raw(size)
		m.Raw(`" src="`)
		m.Text(s.Prefix)
		m.Text(ServerPath(srv.Name))
		m.Raw(`/icon" alt="" loading="lazy" decoding="async" width="`)
		m.Raw(iconSizes[size])
		m.Raw(`" height="`)
		m.Raw(iconSizes[size])
		m.Raw(`">`)

		return
	}

	m.Raw(`<svg class="mono-mark `)
	m.Raw(size)
	m.Raw(`" viewBox="0 0 40 40" aria-hidden="true"><rect class="hue-`)
	m.Int(Hue(srv.Name))
	m.Raw(`" width="40" height="40" rx="8"/><text x="20" y="27" text-anchor="middle">`)
	m.Text(Letter(srv))
	m.Raw(`</text></svg>`)
}

// hueColors are the colors of letters where the style of the pages does not reach.
var hueColors = [Hues]string{"#4338ca", "#0f6674", "#9a3412", "#166534", "#86198f", "#1e5a99", "#9f1239", "#5b4a00", "#44507a", "#5b21b6"}

// LetterSVG is the letter of a server as a picture of its own.
func LetterSVG(srv *core.Server) []byte {
	var m Markup

	m.Raw(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 40 40"><rect fill="` + hueColors[Hue(srv.Name)] + `" width="40" height="40" rx="8"/><text x="20" y="27" text-anchor="middle" fill="#fff" font-family="system-ui,sans-serif" font-size="19" font-weight="600">`)
	m.Text(Letter(srv))
	m.Raw(`</text></svg>`)

	return m
}

// Verified marks the publisher's own entry; others have no mark.
func Verified(srv *core.Server) templ.Component {
	return Drawn(func(m *Markup) { m.Verified(srv) })
}

// Verified adds what Verified draws.
func (m *Markup) Verified(srv *core.Server) {
	if srv.ByMaker() {
		m.Raw(`<span class="badge badge-accent" title="The maker's own package">`)
		m.Icon("shield-check")
		m.Raw(`verified</span>`)
	}
}

// VersionLabel is a version as people read it. Catalogs without versions get numbers made of a hash.
func VersionLabel(version string) string {
	if strings.HasPrefix(version, "0.0.0+") {
		return "unversioned"
	}

	return version
}

// Name is a name that may wrap behind its separators.
func Name(s string) templ.Component { return Drawn(func(m *Markup) { m.Name(s) }) }

// Name adds what Name draws.
func (m *Markup) Name(s string) { m.Wrapped(s, "/.-_@:") }

// Command is a line for a shell, with a button that copies it. It wraps behind the slashes of names and addresses before it wraps
// anywhere.
func Command(line string) templ.Component { return Drawn(func(m *Markup) { m.Command(line) }) }

// Command adds what Command draws.
func (m *Markup) Command(line string) {
	m.Raw(`<div class="cmd"><code>`)
	m.Wrapped(line, "/")
	m.Raw(`</code><button type="button" class="copy needs-js" aria-label="Copy command"></button></div>`)
}

// Time is a moment: how long ago, and the exact one on pointing.
func Time(t, now time.Time) templ.Component { return Drawn(func(m *Markup) { m.Time(t, now) }) }

// Time adds what Time draws.
func (m *Markup) Time(t, now time.Time) {
	t = t.UTC()

	m.Raw(`<time datetime="`)
	*m = t.AppendFormat(*m, time.RFC3339)
	m.Raw(`" title="`)
	*m = t.AppendFormat(*m, "January 2, 2006, 15:04 UTC")
	m.Raw(`">`)
	m.Raw(Ago(t, now))
	m.Raw(`</time>`)
}

// Date is a day, with the exact moment on pointing.
func Date(t time.Time) templ.Component {
	return Drawn(func(m *Markup) {
		t = t.UTC()
		m.Raw(`<time datetime="` + t.Format(time.RFC3339) + `" title="` + t.Format("January 2, 2006, 15:04 UTC") + `">` + t.Format("Jan 2, 2006") + `</time>`)
	})
}

// ServerFacts are the few facts that lists show.
func ServerFacts(srv *core.Server, now time.Time) templ.Component {
	return Drawn(func(m *Markup) { m.ServerFacts(srv, now) })
}

// ServerFacts adds what ServerFacts draws.
func (m *Markup) ServerFacts(srv *core.Server, now time.Time) {
	if srv.Latest.Tools > 0 {
		m.Raw(`<span>`)
		m.Icon("wrench")
		m.Raw(core.Plural(srv.Latest.Tools, "tool"))
		m.Raw(`</span> `)
	}

	for _, kind := range srv.Latest.PackageTypes {
		m.Raw(`<span>`)
		m.Text(PackageWord(kind))
		m.Raw(`</span> `)
	}

	if srv.License != "" {
		m.Raw(`<span>`)
		m.Text(srv.License)
		m.Raw(`</span> `)
	}

	if srv.Installs > 0 {
		m.Raw(`<span>`)
		m.Icon("download")
		m.Num(srv.Installs)
		m.Raw(`installs</span> `)
	}

	if !srv.Mirrored() { // else it is the time of the import
		m.Raw(`<span>updated `)
		m.Time(srv.UpdatedAt, now)
		m.Raw(`</span>`)
	}

	m.State(srv.Latest.State)
}

// Num is a number written short, with the exact one on pointing.
func Num(n int64) templ.Component { return Drawn(func(m *Markup) { m.Num(n) }) }

// Num adds what Num draws.
func (m *Markup) Num(n int64) {
	m.Raw(`<span class="num"`)

	if n >= 1000 {
		m.Raw(` title="` + core.Thousands(n) + `"`)
	}

	m.Raw(`>` + Number(n) + `</span>`)
}

// StateBadge tells the state of a version; published is the rule and is not told.
func StateBadge(s core.State) templ.Component { return Drawn(func(m *Markup) { m.State(s) }) }

var stateBadges = map[core.State]string{
	core.Deprecated:  `<span class="badge badge-amber">` + icons["triangle-alert"] + `deprecated</span>`,
	core.Yanked:      `<span class="badge badge-amber">` + icons["history"] + `yanked</span>`,
	core.Quarantined: `<span class="badge badge-red">` + icons["shield-alert"] + `quarantined</span>`,
	core.Unpublished: `<span class="badge badge-red">unpublished</span>`,
}

// State adds what StateBadge draws.
func (m *Markup) State(s core.State) { m.Raw(stateBadges[s]) }
