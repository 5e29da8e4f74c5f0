package ui

import (
	"fmt"
	"path"
	"strings"
	"time"
	"unicode"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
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
		c := n[i]
		switch {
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

// iconSizes are the widths of icons in the pages, which reserve their place.
var iconSizes = map[string]string{"": "40", "big": "56", "little": "24"}

// hueColors are the colors of letters where the style of the pages does not reach.
var hueColors = [Hues]string{"#4338ca", "#0f6674", "#9a3412", "#166534", "#86198f", "#1e5a99", "#9f1239", "#5b4a00", "#44507a", "#5b21b6"}

// VersionLabel is a version as people read it. Catalogs without versions get numbers made of a hash.
func VersionLabel(version string) string {
	if strings.HasPrefix(version, "0.0.0+") {
		return "unversioned"
	}

	return version
}

// Name shows a name that may wrap after its separators.
func Name(s string) templ.Component { return wrapped(s, "/.-_@:") }

// wrapped shows a text that may wrap after a run of separators.
func wrapped(s, separators string) templ.Component {
	var html strings.Builder

	from := 0
	afterSeparator := false

	for i := range len(s) {
		separator := strings.IndexByte(separators, s[i]) >= 0
		if afterSeparator && !separator && i > from+1 {
			html.WriteString(templ.EscapeString(s[from:i]) + "<wbr>")
			from = i
		}

		afterSeparator = separator
	}

	return templ.Raw(html.String() + templ.EscapeString(s[from:]))
}

// hasIcon reports whether the hub serves an icon for a server. An icon in its bundle needs no other host.
func (s *Site) hasIcon(srv *core.Server) bool {
	return (s.Icons && srv.Icon != "") || strings.HasPrefix(srv.Icon, "/")
}

// logoOf returns the asset with the logo of a server's maker, or "". Anyone can import an entry under a company's name, so the name
// alone is not enough.
func logoOf(srv *core.Server) string {
	if srv.Origin != catalogs.OriginStarter && !srv.Verified() {
		return ""
	}

	// The most specific name wins: com.acme.docs/mcp, com.acme.docs, com.acme.
	name := strings.ToLower(string(srv.Name))
	if logo := logos[name]; logo != "" {
		return logo
	}

	for scope := strings.ToLower(srv.Name.Scope()); strings.Contains(scope, "."); scope = strings.TrimSuffix(scope, path.Ext(scope)) {
		if logo := logos[scope]; logo != "" {
			return logo
		}
	}

	return ""
}

// Time shows how long ago a moment was, with the exact time as a tooltip.
func Time(t, now time.Time) templ.Component { return moment(t.UTC(), Ago(t.UTC(), now)) }

// Date shows a day, with the exact time as a tooltip.
func Date(t time.Time) templ.Component { return moment(t.UTC(), t.UTC().Format("Jan 2, 2006")) }

// LetterSVG returns the first letter of a server as a picture.
func LetterSVG(srv *core.Server) []byte {
	return fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 40 40"><rect fill="%s" width="40" height="40" rx="8"/>`+
		`<text x="20" y="27" text-anchor="middle" fill="#fff" font-family="system-ui,sans-serif" font-size="19" font-weight="600">%s</text></svg>`,
		hueColors[Hue(srv.Name)], templ.EscapeString(Letter(srv)))
}

// Rating returns a text such as "4.3 (12 ratings)".
func Rating(r core.Reception) string {
	return fmt.Sprintf("%.1f (%s)", r.Average, core.Plural(r.Ratings, "rating"))
}

// Noun returns the form of a regular noun that follows a number.
func Noun(n int64, singular string) string {
	if n == 1 {
		return singular
	}

	return singular + "s"
}

// BadgeMarkdown returns a badge for a readme, which links to the server's page.
func (s *Site) BadgeMarkdown(name core.Name, kind string) string {
	page := s.BaseURL + ServerPath(name)
	return "[![mcphub " + kind + "](" + page + "/badge/" + kind + ".svg)](" + page + ")"
}
