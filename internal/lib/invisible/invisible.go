// Package invisible finds characters that a model reads and a person does not see. It tells them from those that correct
// writing needs.
package invisible

import (
	"strings"
	"unicode"
)

const (
	firstTag  = 0xe0000
	cancelTag = 0xe007f
)

// IsTag reports whether a character is a Unicode tag. Tags are an invisible copy of ASCII.
func IsTag(r rune) bool { return r >= firstTag && r <= cancelTag }

// Meaningful returns the first invisible character with a meaning: tags, which can spell whole sentences, and marks that
// change the direction of text. It passes over those that correct writing needs.
func Meaningful(s string) (rune, bool) {
	for i, r := range s {
		meaningful := IsTag(r) || (r >= 0x202a && r <= 0x202e) || (r >= 0x2066 && r <= 0x2069) || (r >= 0xfff9 && r <= 0xfffb)
		if meaningful && !Needed(s, i) {
			return r, true
		}
	}

	return 0, false
}

// Is reports whether a character has no glyph. Many scripts and emoji need some of these.
func Is(r rune) bool {
	switch r {
	case '\n', '\t', '\r':
		return false
	case 0x034f, 0x115f, 0x1160, 0x17b4, 0x17b5, 0x3164, 0xffa0: // These letters have no glyph.
		return true
	}

	return IsTag(r) || unicode.In(r, unicode.Cc, unicode.Cf, unicode.Variation_Selector)
}

// Spelled returns the ASCII text that tags and variation selectors spell.
func Spelled(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case IsTag(r):
			r -= firstTag
		case r >= 0xe0100 && r <= 0xe01ef: // Selectors 17 to 256 stand for the bytes 16 to 255.
			r -= 0xe0100 - 16
		default:
			return -1
		}

		if r < ' ' || r > '~' {
			return -1
		}

		return r
	}, s)
}

// LongestRun returns the largest number of consecutive invisible characters, and the offset of the first.
func LongestRun(s string) (length, offset int) {
	n := 0
	start := 0

	for i, r := range s {
		if (r >= ' ' && r <= '~') || !Is(r) {
			n = 0
			continue
		}

		n++

		if n == 1 {
			start = i
		}

		if n > length {
			length = n
			offset = start
		}
	}

	return length, offset
}
