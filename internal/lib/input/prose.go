package input

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	nonJoiner   = '\u200c'
	joiner      = '\u200d'
	textStyle   = '\ufe0e'
	emojiStyle  = '\ufe0f'
	keycap      = '\u20e3'
	leftToRight = '\u200e'
	rightToLeft = '\u200f'
	arabicMark  = '\u061c'
	wordBreak   = '\u200b'
)

// flags has the flags of England, Scotland, and Wales. Other sequences of tags can spell a hidden text.
var flags = []string{
	"🏴\U000e0067\U000e0062\U000e0065\U000e006e\U000e0067\U000e007f",
	"🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f",
	"🏴\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f",
}

// IsVisibleLine reports whether a text that a person wrote is one line that hides nothing. Unlike Unseen, which is for identifiers,
// it allows the invisible characters that emoji and many scripts need, in the places where they need them.
func IsVisibleLine(text string) bool {
	return ReplaceUnseen(text, func(rune) string { return "" }) == text
}

// ReplaceUnseen replaces each character that IsVisibleLine does not allow, and each byte that is not UTF-8.
func ReplaceUnseen(text string, replace func(rune) string) string {
	var (
		b      strings.Builder
		before rune
	)

	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		valid := r != utf8.RuneError || size > 1

		for _, flag := range flags {
			if strings.HasPrefix(text, flag) {
				size = len(flag)
			}
		}

		after, _ := utf8.DecodeRuneInString(text[size:])
		if size == len(text) {
			after = 0
		}

		if valid && (visible(r) || unicode.Is(unicode.Zs, r) || isNeeded(before, r, after)) {
			b.WriteString(text[:size])
			before = r
		} else {
			b.WriteString(replace(r))
			before = 0
		}

		text = text[size:]
	}

	return b.String()
}

// isNeeded reports whether an invisible character belongs to the correct writing of its neighbors.
func isNeeded(before, r, after rune) bool {
	switch r {
	case joiner:
		inEmoji := (isEmoji(before) || before == emojiStyle) && isEmoji(after)
		return inEmoji || joinsLetters(before)
	case nonJoiner:
		return joinsLetters(before)
	case textStyle, emojiStyle:
		return isEmoji(before) || (after == keycap && strings.ContainsRune("#*0123456789", before))
	case leftToRight, rightToLeft, arabicMark:
		return isRightToLeft(before) || isRightToLeft(after)
	case wordBreak:
		return unicode.In(before, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar)
	}

	hasVariants := unicode.In(before, unicode.Han, unicode.Mongolian) && unicode.IsLetter(before)

	return hasVariants && unicode.In(r, unicode.Variation_Selector, unicode.Mongolian)
}

// isEmoji reports whether a character may be an emoji. The range includes those that are newer than Go's tables.
func isEmoji(r rune) bool {
	symbol := r > unicode.MaxASCII && r != utf8.RuneError && unicode.IsSymbol(r) && visible(r)

	return symbol || (r >= 0x1f000 && r <= 0x1faff) || strings.ContainsRune("‼⁉ℹ〰〽", r)
}

func joinsLetters(r rune) bool {
	const (
		firstIndic = 0x0900 // The blocks from Devanagari to Sinhala follow each other.
		lastIndic  = 0x0dff
	)

	vowelSign := r >= 0x064b && r <= 0x0670 // Unicode assigns the Arabic ones to no script.
	ofScript := unicode.In(r, unicode.Arabic, unicode.Syriac, unicode.Mongolian, unicode.Myanmar, unicode.Khmer)

	return visible(r) && (vowelSign || ofScript || (r >= firstIndic && r <= lastIndic))
}

func isRightToLeft(r rune) bool {
	return visible(r) && unicode.In(r, unicode.Arabic, unicode.Hebrew, unicode.Syriac, unicode.Thaana)
}
