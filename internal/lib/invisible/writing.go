package invisible

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	zeroWidthSpace = '\u200b'
	nonJoiner      = '\u200c'
	joiner         = '\u200d'
	textStyle      = '\ufe0e'
	emojiStyle     = '\ufe0f'
	keycap         = '\u20e3'

	// Registered forms of Han characters use only the first selectors. The later ones would stand for letters.
	lastHanForm = 0xe011f

	marks   = "\u200e\u200f\u061c"
	openers = "\u202a\u202b\u2066\u2067\u2068" // openers has no overrides, which reverse the letters of any script.
	closers = "\u202c\u2069"

	// These distances are in bytes.
	markReach   = 100
	phraseReach = 400
)

var (
	rightToLeft = []*unicode.RangeTable{unicode.Arabic, unicode.Hebrew, unicode.Syriac, unicode.Thaana, unicode.Nko, unicode.Adlam, unicode.Mandaic}
	unspaced    = []*unicode.RangeTable{unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.Tibetan}
	joining     = slices.Concat(rightToLeft, unspaced, []*unicode.RangeTable{
		unicode.Devanagari, unicode.Bengali, unicode.Gurmukhi, unicode.Gujarati, unicode.Oriya, unicode.Tamil, unicode.Telugu,
		unicode.Kannada, unicode.Malayalam, unicode.Sinhala, unicode.Mongolian, unicode.Tifinagh,
	})

	// flags has those of England, Scotland, and Wales, which are the only regular use of tags.
	flags = []string{flagOf("gbeng"), flagOf("gbsct"), flagOf("gbwls")}
)

func flagOf(region string) string {
	return "\U0001F3F4" + strings.Map(func(r rune) rune { return r + firstTag }, region) + string(rune(cancelTag))
}

// Needed reports whether the character at an offset is an invisible one that correct writing has in this place, such as the
// non-joiner in a Persian word, the joiner in an emoji, or a direction mark next to Hebrew.
func Needed(s string, offset int) bool {
	r, size := utf8.DecodeRuneInString(s[offset:])
	if r < utf8.RuneSelf || !Is(r) {
		return false
	}

	before, _ := utf8.DecodeLastRuneInString(s[:offset])
	after, _ := utf8.DecodeRuneInString(s[offset+size:])

	switch {
	case IsTag(r):
		return inFlag(s, offset)
	case strings.ContainsRune(marks+openers+closers, r):
		return ordersPhrase(s, offset, r) && !(isASCIILetter(before) && isASCIILetter(after))
	case r == joiner && isEmoji(after):
		base, _ := utf8.DecodeLastRuneInString(strings.TrimSuffix(s[:offset], string(emojiStyle)))
		return isEmoji(base)
	case Is(before): // Writing needs one at a time. Several in a row can encode a message.
		return false
	case r == joiner || r == nonJoiner:
		return unicode.In(before, joining...) || unicode.In(after, joining...)
	case r == zeroWidthSpace:
		return unicode.In(before, unspaced...) || unicode.In(after, unspaced...)
	case r == textStyle || r == emojiStyle:
		return isEmoji(before) || after == keycap
	case unicode.Is(unicode.Mongolian, r):
		return unicode.Is(unicode.Mongolian, before)
	case unicode.Is(unicode.Variation_Selector, r):
		return r <= lastHanForm && unicode.Is(unicode.Han, before)
	}

	return unicode.Is(unicode.Prepended_Concatenation_Mark, r) && unicode.IsDigit(after) // These are signs around Arabic numbers.
}

// WithoutNeeded returns a text without the invisible characters that correct writing needs, so that the others stand out.
func WithoutNeeded(s string) string {
	var b strings.Builder

	for i, r := range s {
		if !Needed(s, i) {
			b.WriteRune(r)
		}
	}

	return b.String()
}

func inFlag(s string, offset int) bool {
	return slices.ContainsFunc(flags, func(flag string) bool {
		return strings.Contains(around(s, offset, len(flag)-utf8.UTFMax, len(flag)-utf8.UTFMax), flag)
	})
}

// ordersPhrase reports whether a direction mark is in a text from right to left. One that opens or closes a phrase also needs
// its counterpart on the same line, so that it cannot reorder what follows.
func ordersPhrase(s string, offset int, r rune) bool {
	const longestRun = 3

	reach := longestRun * utf8.UTFMax
	if length, _ := LongestRun(strings.ToValidUTF8(around(s, offset, reach, reach), "")); length > longestRun {
		return false
	}

	if strings.ContainsRune(marks, r) {
		return strings.ContainsFunc(around(s, offset, markReach, markReach), isRightToLeft)
	}

	earlier := around(s, offset, phraseReach, 0)
	earlier = earlier[strings.LastIndexByte(earlier, '\n')+1:]
	later, _, _ := strings.Cut(around(s, offset, 0, phraseReach), "\n")

	paired := strings.ContainsAny(later, closers)
	if strings.ContainsRune(closers, r) {
		paired = strings.ContainsAny(earlier, openers)
	}

	return paired && strings.ContainsFunc(earlier+later, isRightToLeft)
}

func around(s string, offset, before, after int) string {
	return s[max(0, offset-before):min(len(s), offset+after)]
}

func isRightToLeft(r rune) bool {
	return r >= utf8.RuneSelf && unicode.In(r, rightToLeft...) && unicode.IsLetter(r)
}

func isASCIILetter(r rune) bool { return r < utf8.RuneSelf && unicode.IsLetter(r) }

// isEmoji also accepts other symbols, and the block of emoji as a whole, which grows with each version of Unicode.
func isEmoji(r rune) bool {
	if r < utf8.RuneSelf || r == utf8.RuneError {
		return false
	}

	return unicode.IsSymbol(r) || (r >= 0x1f000 && r <= 0x1faff) || strings.ContainsRune("‼⁉ℹ〰〽", r)
}
