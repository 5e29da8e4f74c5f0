package search

import (
	"strings"
	"testing"
)

// TestMark: matches are marked anywhere, in all scripts and in invalid text.
func TestMark(t *testing.T) {
	t.Parallel()

	long := strings.Repeat("words before it ", 20)
	for _, c := range []struct{ query, text, want string }{
		{"postgres", "Query PostgreSQL, or any database", "Query [PostgreSQL], or any database"},
		{"databases", "A database. Databases!", "A [database]. [Databases]!"},
		{"mail", "İSTANBUL İ mail İ", "İSTANBUL İ [mail] İ"},
		{"müller", "Herr MÜLLER", "Herr [MÜLLER]"},
		{"mail", "\xff\xfe mail \xff", "\xff\xfe [mail] \xff"},
		{"mail", "MAIL", "[MAIL]"},
		{"mail", "nothing of it", ""},
		{"mail", "", ""},
		{"", "mail", ""},
		{
			"mail", long + "mail, " + long,
			"…it words before it words before it words before it [mail], words before it words before it words before it words before it words before…",
		},
	} {
		terms, got := newMatcher(c.query), ""
		for _, f := range terms.highlight(c.text) {
			if f.Hit {
				got += "[" + f.Text + "]"
			} else {
				got += f.Text
			}
		}

		if got != c.want {
			t.Errorf("%q in %q: %q, want %q", c.query, c.text, got, c.want)
		}

		if in := terms.matches(c.text); in != (c.want != "") {
			t.Errorf("%q in %q: %v", c.query, c.text, in)
		}
	}
}
