package ui

import (
	"context"
	"io"
	"strconv"
	"strings"
	"sync"

	"github.com/a-h/templ"
)

// Markup is HTML that is written piece by piece. Parts that a page has by the dozen are made of it: a template makes a string of
// each value in them, which takes many times as long.
type Markup []byte

// Raw adds HTML as it is.
func (m *Markup) Raw(html string) { *m = append(*m, html...) }

// Int adds a number.
func (m *Markup) Int(n int) { *m = strconv.AppendInt(*m, int64(n), 10) }

// Text adds a text, or the value of an attribute in quotes.
func (m *Markup) Text(s string) {
	from := 0

	for i := range len(s) {
		sign := escapes[s[i]]
		if sign == "" {
			continue
		}

		*m = append(append(*m, s[from:i]...), sign...)
		from = i + 1
	}

	*m = append(*m, s[from:]...)
}

// escapes are what stands in HTML for what would be read as more than text.
var escapes = [256]string{'&': "&amp;", '<': "&lt;", '>': "&gt;", '"': "&#34;", '\'': "&#39;"}

// Icon adds a drawing next to text that says the same.
func (m *Markup) Icon(name string) { m.Raw(icons[name]) }

// Wrapped adds a text that may wrap behind signs in its midst.
func (m *Markup) Wrapped(s, signs string) {
	from, after := 0, false // a sign

	for i := range len(s) {
		is := strings.IndexByte(signs, s[i]) >= 0
		if after && !is && i > from+1 {
			m.Text(s[from:i])
			m.Raw("<wbr>")

			from = i
		}

		after = is
	}

	m.Text(s[from:])
}

// markups are pieces of memory at rest.
var markups = sync.Pool{New: func() any { return new(Markup) }}

// maxAtRest is how many bytes are kept for the next one.
const maxAtRest = 64 << 10

// Drawn is a component that draw writes.
func Drawn(draw func(*Markup)) templ.Component {
	return templ.ComponentFunc(func(_ context.Context, w io.Writer) error {
		m := markups.Get().(*Markup)
		draw(m)

		_, err := w.Write(*m)
		if cap(*m) <= maxAtRest {
			*m = (*m)[:0]
			markups.Put(m)
		}

		return err
	})
}
