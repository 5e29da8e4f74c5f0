// Package markdown turns Markdown into HTML that is safe to show: the hub's own manual, and readmes of publishers,
// which are untrusted. Nothing in a readme runs, loads, looks like a part of the page or is reached by the
// address of one: pictures come from this hub or become links, names get a prefix, classes are dropped, headings are one level down.
package markdown

import (
	"bytes"
	"html/template"
	"net/url"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/microcosm-cc/bluemonday"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/renderer/html"
	xhtml "golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

// Heading is one entry of a list of contents.
type Heading struct {
	ID    string
	Text  string
	Level int
}

// Page is rendered Markdown.
type Page struct {
	HTML     string
	Headings []Heading
	Text     string // Text has no markup, and is used for searching.
}

// Options says where a text comes from.
type Options struct {
	Prefix  string              // Prefix starts the IDs of headings.
	Shift   int                 // Shift is the number of levels by which headings are lowered.
	Link    func(string) string // Link rewrites the target of a link, or returns "" to remove the link.
	Picture func(string) string // Picture returns where this hub serves a picture. If it returns "" or is nil, the picture becomes a link.
	Trusted bool                // Trusted marks the hub's own text, whose links are not labeled as user content.

	mentions func(string) [][2]int
	coloring time.Duration // coloring is the time for highlighting code. The default is maxColoring.
}

var (
	markdown = goldmark.New(
		goldmark.WithParser(newParser(true)),
		goldmark.WithExtensions(gfm{}),
		goldmark.WithRendererOptions(html.WithUnsafe()), // The policy below sanitizes the HTML.
	)
	policy = newPolicy()
)

// newPolicy lists what may stay. There is no style, class, form, frame or event in it. rewrite replaces checkboxes, and gives IDs a prefix.
func newPolicy() *bluemonday.Policy {
	p := bluemonday.NewPolicy()
	p.AllowElements("p", "br", "hr", "h1", "h2", "h3", "h4", "h5", "h6", "blockquote", "pre", "ul", "li", "dl", "dt", "dd",
		"b", "strong", "i", "em", "del", "ins", "sub", "sup", "kbd", "var", "samp", "table", "thead", "tbody", "tfoot", "tr", "details", "summary",
		"div", "s", "strike", "tt", "q", "caption")
	p.AllowAttrs("open").OnElements("details")
	p.AllowAttrs("type", "checked").OnElements("input")
	p.AllowAttrs("id").Globally()
	p.AllowAttrs("id").OnElements("span", "section")
	p.AllowAttrs("name").OnElements("a")
	p.AllowAttrs("class").Matching(regexp.MustCompile(`^language-[a-zA-Z0-9+#-]{1,30}$`)).OnElements("code")
	p.AllowElements("code")
	p.AllowAttrs("start").Matching(bluemonday.Integer).OnElements("ol")
	p.AllowElements("ol")
	p.AllowAttrs("align").Matching(regexp.MustCompile(`^(left|right|center)$`)).OnElements("th", "td", "p", "div", "h1", "h2", "h3")
	p.AllowAttrs("colspan", "rowspan").Matching(regexp.MustCompile(`^[1-9][0-9]?$`)).OnElements("th", "td")
	p.AllowElements("th", "td")
	p.AllowAttrs("href").OnElements("a")
	p.AllowAttrs("src", "alt").OnElements("img") // rewrite makes this hub serve the images.
	p.AllowAttrs("width", "height").Matching(regexp.MustCompile(`^[1-9][0-9]{0,3}$`)).OnElements("img")
	p.AllowURLSchemes("http", "https", "mailto")
	p.AllowRelativeURLs(true)
	p.RequireParseableURLs(true)

	return p
}

// MaxSource limits a rendered text, in bytes. It is more than a readme may have.
const MaxSource = 256 << 10

func Render(source string, o Options) Page { return render(markdown, source, o) }

func render(dialect goldmark.Markdown, source string, o Options) Page {
	if strings.TrimSpace(source) == "" {
		return Page{}
	}

	if len(source) > MaxSource {
		source = strings.ToValidUTF8(source[:MaxSource], "")
	}

	var raw bytes.Buffer
	if err := dialect.Convert([]byte(source), &raw); err != nil { // A buffer does not fail.
		return plain(source)
	}

	clean, ok := balanced(policy.SanitizeReader(&raw).String())
	if !ok {
		return plain(source)
	}

	return rewrite(alerts.Replace(clean), o)
}

// alerts turns the marks with which GitHub's readmes start a quote into headings of it.
var alerts = func() *strings.Replacer {
	var pairs []string
	for _, kind := range []string{"Note", "Tip", "Important", "Warning", "Caution"} {
		quote := `<blockquote data-alert="` + strings.ToLower(kind) + `">`
		pairs = append(pairs, "<blockquote>\n<p>[!"+strings.ToUpper(kind)+"]", quote+"\n<p><strong>"+kind+":</strong>")
	}

	return strings.NewReplacer(pairs...)
}()

// plain shows a text as it was typed.
func plain(source string) Page {
	return Page{HTML: `<pre tabindex="0">` + template.HTMLEscapeString(source) + "</pre>", Text: source}
}

// balanced closes open elements and drops stray end tags, which could otherwise end a part of the page. It reports false for
// elements nested deeper than the parser allows.
func balanced(clean string) (string, bool) {
	nodes, err := xhtml.ParseFragment(strings.NewReader(clean), &xhtml.Node{
		Type:     xhtml.ElementNode,
		Data:     "div",
		DataAtom: atom.Div,
	})
	if err != nil {
		return "", false
	}

	var b strings.Builder
	for _, n := range nodes {
		if err := xhtml.Render(&b, n); err != nil {
			return "", false
		}
	}

	return b.String(), true
}

// RepositoryLinks resolves relative links of a readme against the page of its repository; where that is not
// known they are taken away: they would point into this hub.
func RepositoryLinks(repository, subfolder string) func(string) string {
	base, err := url.Parse(strings.TrimSuffix(repository, ".git"))
	known := err == nil && base.Scheme == "https" && (base.Host == "github.com" || base.Host == "gitlab.com")

	return func(target string) string {
		u, err := url.Parse(strings.TrimSpace(target))
		switch {
		case err != nil:
			return ""
		case u.Scheme != "" || u.Host != "":
			return absolute(u)
		case u.Path == "" && u.Fragment != "":
			return "#" + u.Fragment
		case !known || u.Path == "":
			return ""
		}

		// A link such as ../../issues leaves the files, but never the repository.
		page := path.Join("/blob/HEAD", path.Join("/", subfolder), u.Path)
		if strings.HasPrefix(u.Path, "/") {
			page = "/blob/HEAD" + path.Clean(u.Path)
		}

		out := *base
		out.Path = path.Join(base.Path, page)
		out.RawQuery = u.RawQuery
		out.Fragment = u.Fragment

		return out.String()
	}
}

func absolute(u *url.URL) string {
	if u.Scheme == "" { // The link has the form "//host/path".
		u.Scheme = "https"
	}

	switch u.Scheme {
	case "http", "https":
		if u.Host == "" || u.User != nil {
			return ""
		}

		return u.String()
	case "mailto":
		return u.String()
	}

	return ""
}
