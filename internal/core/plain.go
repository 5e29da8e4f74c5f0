package core

import (
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	imageMark = lazyregexp.New(`!\[([^\]\n]*)\]\([^)\n]*\)`)
	linkMark  = lazyregexp.New(`\[([^\]\n]*)\]\([^)\n]*\)`)
	otherMark = lazyregexp.New("\\*\\*|`|(?m)^#+ ")
	htmlMark  = lazyregexp.New(`(?i)</?(a|b|br|center|code|details|div|em|h[1-6]|hr|i|img|kbd|li|ol|p|picture|source|span|strong|sub|` +
		`summary|sup|table|tbody|td|th|thead|tr|ul)(\s[^<>]*)?/?>|<!--[^<>]*-->`)
)

// WithoutBidi removes the characters that change the direction of the text after them. A title with one could reverse
// the rest of the line in which it is shown.
func WithoutBidi(s string) string {
	return strings.Map(func(r rune) rune {
		if (r >= 0x202a && r <= 0x202e) || (r >= 0x2066 && r <= 0x2069) {
			return -1
		}

		return r
	}, s)
}

// Plain returns a description, name, or reason as it is shown: with every character that was typed, except those of
// WithoutBidi and the spaces around it. Such texts are never Markdown or HTML.
func Plain(s string) string { return strings.TrimSpace(WithoutBidi(s)) }

// WithoutMarkup is Plain for a text that is written in Markdown, in places that cannot show Markdown.
func WithoutMarkup(s string) string {
	s = WithoutBidi(s)

	if strings.Contains(s, "](") { // This check is fast, and few descriptions have any markup.
		s = linkMark.ReplaceAllString(imageMark.ReplaceAllString(s, "$1"), "$1")
	}

	if strings.ContainsAny(s, "`#") || strings.Contains(s, "**") {
		s = otherMark.ReplaceAllString(s, "")
	}

	if strings.Contains(s, "<") {
		s = strings.Join(strings.Fields(htmlMark.ReplaceAllString(s, " ")), " ")
	}

	return strings.TrimSpace(s)
}
