package markdown

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

// rewriter turns the tokens of sanitized HTML into the HTML of the page.
type rewriter struct {
	o     Options
	out   strings.Builder
	text  strings.Builder
	page  Page
	links []bool         // links says for each open link whether it was kept.
	ids   map[string]int // ids counts the headings with each ID.
	head  *Heading       // head is the open heading.
	align string         // align is its attribute, or "".
	inner strings.Builder
	pre   bool
	span  bool // span is set inside of inline code.
	lang  string
	code  strings.Builder

	anchors  map[string]int // anchors counts the other elements with each ID.
	coloring time.Duration  // coloring is the remaining time for highlighting code.
}

// emptyLink is what remains of a link around a picture that is left out. A keyboard would still stop at it.
var emptyLink = regexp.MustCompile(`<a href=[^>]*>((?:\s|</?(?:br|p|div|span|b|strong|em|sub|sup|kbd)\b[^>]*>)*)</a>`)

func rewrite(clean string, o Options) Page {
	r := &rewriter{o: o, ids: map[string]int{}, anchors: map[string]int{}, coloring: cmp.Or(o.coloring, maxColoring)}
	if o.Trusted {
		r.coloring = time.Hour // The hub's own text is read once, however busy the machine is.
	}

	z := html.NewTokenizer(strings.NewReader(clean))
	for {
		kind := z.Next()
		if kind == html.ErrorToken {
			break
		}

		r.token(z.Token())
	}

	r.page.HTML = strings.ReplaceAll(r.out.String(), "<th></th>", "<td></td>") // An empty heading heads nothing.
	r.page.HTML = emptyLink.ReplaceAllString(r.page.HTML, "$1")
	r.page.Text = r.text.String()

	return r.page
}

// write puts HTML out, or into the heading that is open.
func (r *rewriter) write(s string) {
	if r.head != nil {
		r.inner.WriteString(s)
		return
	}

	r.out.WriteString(s)
}

// token rewrites one HTML token. Images, links, headings, code blocks, and tables get special markup. Other tags lose their
// attributes, except those of the layout.
func (r *rewriter) token(t html.Token) {
	start := t.Type == html.StartTagToken || t.Type == html.SelfClosingTagToken
	if t.DataAtom == atom.Code {
		r.span = start
	}

	switch {
	case t.Type == html.TextToken:
		r.words(t.Data)
	case t.DataAtom == atom.Input:
		r.task(t)
	case t.DataAtom == atom.Img:
		r.writeAnchor(t)
		r.picture(t)
	case t.DataAtom == atom.A:
		r.link(t, start)
	case heading(t.DataAtom):
		r.heading(t, start)
	case t.DataAtom == atom.Pre:
		r.writeAnchor(t)
		r.preformatted(start)
	case r.pre && t.DataAtom == atom.Code:
		if start {
			r.lang = strings.TrimPrefix(attr(t, "class"), "language-")
		}
	case t.DataAtom == atom.Table && start:
		r.write(`<div class="scroll" tabindex="0"><table` + r.anchor(t) + ">")
	case t.DataAtom == atom.Table:
		r.write(`</table></div>`)
	case t.DataAtom == atom.Details && start && hasAttr(t, "open"):
		r.write("<details open" + r.anchor(t) + ">")
	case start:
		r.write("<" + t.Data + attributes(t, "colspan", "rowspan", "start", "align", "data-alert") + r.anchor(t) + ">")
	case t.Type == html.EndTagToken:
		r.write("</" + t.Data + ">")
	}
}

func (r *rewriter) words(s string) {
	if r.pre {
		r.code.WriteString(s)
		return
	}

	r.text.WriteString(s)

	if r.head != nil {
		r.head.Text += s
	}

	if !r.o.Trusted && !r.span {
		s = withEmoji(s)
	}

	if r.o.mentions != nil && !r.span && len(r.links) == 0 {
		r.write(withMentions(s, r.o.mentions(s)))
		return
	}

	r.write(html.EscapeString(s))
}

// task shows the box of an item in a task list. It keeps none of the readme's attributes.
func (r *rewriter) task(t html.Token) {
	switch {
	case attr(t, "type") != "checkbox":
	case hasAttr(t, "checked"):
		r.write(`<input type="checkbox" disabled checked aria-label="Done">`)
	default:
		r.write(`<input type="checkbox" disabled aria-label="Open">`)
	}
}

// anchor returns the attribute that makes an element the target of links, or "".
func (r *rewriter) anchor(t html.Token) string {
	name := cmp.Or(attr(t, "id"), attr(t, "name"))
	if name == "" || r.o.Prefix == "" {
		return ""
	}

	id := r.o.Prefix + slug(name)
	if r.ids[id] > 0 {
		return ""
	}

	r.anchors[id]++
	if r.anchors[id] > 1 {
		return ""
	}

	return ` id="` + id + `"`
}

// picture shows a picture from this hub, or makes a link of it: loading it from its own host would tell that host who reads
// the page. Badges are left out.
func (r *rewriter) picture(t html.Token) {
	alt := strings.TrimSpace(attr(t, "alt"))
	src := attr(t, "src")
	badge := strings.Contains(src, "shields.io/") || strings.Contains(src, "/badge")

	if r.o.Picture != nil && r.head == nil && !badge {
		if path := r.o.Picture(src); path != "" {
			// The link leads to the image at full size.
			if target := r.o.Link(src); alt != "" && len(r.links) == 0 && target != "" && !strings.HasPrefix(target, "#") {
				r.write(`<a href="` + html.EscapeString(target) + `"` + r.rel(target) + `>`)
				defer r.write(`</a>`)
			}

			r.write(`<img src="` + html.EscapeString(path) + `" alt="` + html.EscapeString(alt) +
				`" loading="lazy" decoding="async"` + attributes(t, "width", "height") + `>`)

			return
		}
	}

	if len(r.links) > 0 || r.head != nil {
		if alt != "" {
			r.words(alt)
		}

		return
	}

	target := r.o.Link(src)
	if target == "" || strings.HasPrefix(target, "#") || badge {
		return
	}

	label := "Picture"
	if alt != "" {
		label += ": " + alt
	}

	r.write(`<a class="image" href="` + html.EscapeString(target) + `"` + r.rel(target) + `>` + html.EscapeString(label) + `</a>`)
}

func (r *rewriter) rel(target string) string {
	if r.o.Trusted || strings.HasPrefix(target, "#") {
		return ""
	}

	return ` rel="ugc nofollow noopener noreferrer"`
}

func (r *rewriter) link(t html.Token, start bool) {
	if !start {
		if n := len(r.links); n > 0 {
			if r.links[n-1] {
				r.write("</a>")
			}

			r.links = r.links[:n-1]
		}

		return
	}

	r.writeAnchor(t)

	target := r.o.Link(attr(t, "href"))
	if fragment, ok := strings.CutPrefix(target, "#"); ok {
		target = "#" + r.o.Prefix + slug(strings.TrimPrefix(fragment, "user-content-"))
	}

	keep := target != "" && len(r.links) == 0

	r.links = append(r.links, keep)
	if keep {
		r.write(`<a href="` + html.EscapeString(target) + `"` + r.rel(target) + `>`)
	}
}

func (r *rewriter) writeAnchor(t html.Token) {
	if id := r.anchor(t); id != "" {
		r.write("<span" + id + "></span>")
	}
}

func heading(a atom.Atom) bool {
	switch a {
	case atom.H1, atom.H2, atom.H3, atom.H4, atom.H5, atom.H6:
		return true
	}

	return false
}

func (r *rewriter) heading(t html.Token, start bool) {
	if start {
		r.head = &Heading{Level: min(6, int(t.Data[1]-'0')+r.o.Shift)}
		r.align = attributes(t, "align")
		r.inner.Reset()
		r.writeAnchor(t)

		return
	}

	if r.head == nil {
		return
	}

	h := *r.head
	inner := r.inner.String()
	r.head = nil

	h.Text = strings.Join(strings.Fields(h.Text), " ")
	if h.Text == "" {
		return
	}

	h.ID = r.id(h.Text)
	if !r.o.Trusted {
		h.Text = withEmoji(h.Text)
	}

	r.page.Headings = append(r.page.Headings, h)
	fmt.Fprintf(&r.out, `<h%d id="%s"%s>%s</h%d>`, h.Level, h.ID, r.align, inner, h.Level)
	r.text.WriteString("\n")
}

// id makes the address of a heading, as GitHub does. If an anchor already has it, links lead there.
func (r *rewriter) id(text string) string {
	id := r.o.Prefix + slug(text)

	r.ids[id]++
	if n := r.ids[id]; n > 1 {
		return fmt.Sprintf("%s-%d", id, n-1)
	}

	if r.anchors[id] > 0 {
		return id + "-heading"
	}

	return id
}

// slug keeps the letters, marks, and digits of all scripts.
func slug(text string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case unicode.In(c, unicode.L, unicode.M, unicode.Nd) || c == '-' || c == '_':
			return c
		case c == ' ':
			return '-'
		}

		return -1
	}, strings.ToLower(text))
}

func (r *rewriter) preformatted(start bool) {
	if start {
		r.pre = true
		r.lang = ""
		r.code.Reset()

		return
	}

	if !r.pre {
		return
	}

	r.pre = false
	code := r.code.String()
	r.text.WriteString(code + "\n")

	var colored string

	colored, r.coloring = highlight(code, r.lang, r.coloring)
	r.write(`<pre tabindex="0"><code>` + colored + `</code></pre>`)
}

func attr(t html.Token, name string) string {
	for _, a := range t.Attr {
		if a.Key == name {
			return a.Val
		}
	}

	return ""
}

func hasAttr(t html.Token, name string) bool {
	return slices.ContainsFunc(t.Attr, func(a html.Attribute) bool { return a.Key == name })
}

func attributes(t html.Token, names ...string) string {
	out := ""

	for _, n := range names {
		if v := attr(t, n); v != "" {
			out += " " + n + `="` + html.EscapeString(v) + `"`
		}
	}

	return out
}
