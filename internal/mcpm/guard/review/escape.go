package review

import (
	"fmt"
	"strings"
	"unicode"
)

// Escape escapes invisible characters, and in names also characters that look like others.
func Escape(s string, name bool) string {
	var b strings.Builder

	for _, r := range s {
		if (name && (r < ' ' || r > '~')) || isInvisible(r) {
			fmt.Fprintf(&b, `\u{%04X}`, r)
			continue
		}

		b.WriteRune(r)
	}

	return b.String()
}

// isInvisible reports whether a character is invisible or misleading: control characters, direction marks, zero-width
// characters, unusual spaces, tags, and unassigned characters.
func isInvisible(r rune) bool {
	switch {
	case r == ' ':
		return false
	case unicode.In(r, unicode.Cc, unicode.Cf, unicode.Co, unicode.Cs, unicode.Zl, unicode.Zp, unicode.Zs, unicode.Variation_Selector):
		return true
	case r == 0x034f || r == 0x115f || r == 0x1160 || r == 0x3164 || r == 0xffa0 || r == unicode.ReplacementChar: // These letters have no glyph.
		return true
	}

	return !unicode.IsGraphic(r)
}
