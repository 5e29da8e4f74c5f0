// Package ui is the parts pages are put together from: the frame around every page, icons, monograms, lines
// to copy, times and numbers as people read them. It does not read from the store.
package ui

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"math"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/static"
)

// Site has the data that all pages share.
type Site struct {
	Prefix  string // Prefix is the path of BaseURL.
	BaseURL string
	Version string
	Assets  *static.Files
	Now     func() time.Time
	Icons   bool
	Brand   Brand

	RequiresSignIn bool

	Discussions, Collections bool // These say which pages of the community are on.
	Hosts                    bool // The hub hosts endpoints.

	drawn sync.Map // drawn has the results of Once by name.
}

// To returns a link to a path of this hub.
func (s *Site) To(path string) templ.SafeURL { return templ.SafeURL(s.Prefix + path) }

// Asset returns where an asset is found.
func (s *Site) Asset(name string) string { return s.Prefix + s.Assets.Path(name) }

// Once renders a part that many pages share the first time, and reuses the result.
func (s *Site) Once(name string, part func() templ.Component) templ.Component {
	return templ.ComponentFunc(func(ctx context.Context, w io.Writer) error {
		text, ok := s.drawn.Load(name)
		if !ok {
			var b strings.Builder
			if err := part().Render(ctx, &b); err != nil {
				return err
			}

			text = b.String()
			s.drawn.Store(name, text)
		}

		_, err := io.WriteString(w, text.(string))

		return err
	})
}

// Frame has the data that the layout needs of one page.
type Frame struct {
	*Site
	Title       string
	Description string
	Path        string // Path is the canonical path with its query, or "" for pages that search engines should skip.
	Image       string // Image is the path of the preview picture.
	Feed        string // Feed is the path of an Atom feed about this page.
	Section     string // Section is browse, community, docs, or security.
	Query       string
	Account     string     // Account is the name of the signed-in visitor.
	Unread      func() int // Unread counts the notifications of the visitor. It is nil if there is no inbox.
	Data        any        // Data is shown as JSON-LD.
	NoSearch    bool       // NoSearch hides the search field in the header, because the page has its own.
}

// JSONLD returns Data as it may stand in a page: the encoder escapes <, > and &.
func (f *Frame) JSONLD() string {
	b, err := json.Marshal(f.Data)
	if err != nil {
		return "{}"
	}

	return string(b)
}

// HtmxConfig turns off inline styles and code in htmx, which the content security policy forbids.
const HtmxConfig = `{"includeIndicatorStyles":false,"allowEval":false,"historyCacheSize":0,"selfRequestsOnly":true,"scrollIntoViewOnBoost":false}`

// ServerPath returns the path of a server's page, as "/servers/@acme/postgres".
func ServerPath(n core.Name) string {
	scope, name, _ := strings.Cut(n.String(), "/")
	return "/servers/" + url.PathEscape(scope) + "/" + url.PathEscape(name)
}

// VersionPath returns the path of one version's page.
func VersionPath(n core.Name, version string) string {
	return ServerPath(n) + "/v/" + url.PathEscape(version)
}

// Number writes a number short: 999, 1.2k, 41k, 3.4M.
func Number(n int64) string {
	scaled := func(unit float64, sign string) string {
		x := float64(n) / unit
		if x < 10 {
			return strings.TrimSuffix(strconv.FormatFloat(math.Floor(x*10)/10, 'f', 1, 64), ".0") + sign
		}

		return strconv.FormatFloat(math.Floor(x), 'f', 0, 64) + sign
	}

	switch {
	case n < 1000:
		return strconv.FormatInt(n, 10)
	case n < 1_000_000:
		return scaled(1000, "k")
	}

	return scaled(1_000_000, "M")
}

// Ago writes how long ago t was, in one unit.
func Ago(t, now time.Time) string {
	d := now.Sub(t)
	for _, unit := range []struct {
		size time.Duration
		name string
	}{
		{365 * 24 * time.Hour, "year"}, {30 * 24 * time.Hour, "month"}, {7 * 24 * time.Hour, "week"},
		{24 * time.Hour, "day"}, {time.Hour, "hour"}, {time.Minute, "minute"},
	} {
		if d >= unit.size {
			return core.Plural(int(d/unit.size), unit.name) + " ago"
		}
	}

	return "just now"
}

// Icon is a drawing next to text that says the same.
func Icon(name string) templ.Component { return templ.Raw(icons[name]) }

// DisplayTitle returns the name of a server for headings.
func DisplayTitle(s *core.Server) string {
	if s.Title != "" {
		return core.WithoutBidi(s.Title)
	}

	return s.Name.Base()
}

// Current marks a link as the one to where the reader is.
func Current(is bool) templ.Attributes {
	if !is {
		return nil
	}

	return templ.Attributes{"aria-current": "page"}
}

var packageWords = map[string]string{
	"npm": "npm", "pypi": "PyPI", "oci": "container", "mcpb": "MCPB", "nuget": "NuGet", "cargo": "Cargo", "bundle": "bundle", "remote": "remote",
}

// PackageWord returns the usual name of a kind of package.
func PackageWord(kind string) string { return cmp.Or(packageWords[kind], kind) }
