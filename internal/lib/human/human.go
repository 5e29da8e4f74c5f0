// Package human formats sizes and shortens texts for people. No function cuts a text inside a character.
package human

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Bytes formats a size with binary units, such as "512 bytes" or "1.5 MiB".
func Bytes(n int64) string {
	switch {
	case n >= 1<<30:
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	case n >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
	case n >= 1<<10:
		return fmt.Sprintf("%.1f KiB", float64(n)/(1<<10))
	}

	return fmt.Sprintf("%d bytes", n)
}

// Prefix returns at most the first maxBytes of a text. If it cuts the text, it also removes invalid UTF-8.
func Prefix(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}

	return strings.ToValidUTF8(s[:maxBytes], "")
}

// Shorten is like Prefix, and adds "..." if it cuts the text.
func Shorten(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}

	return Prefix(s, maxBytes) + "..."
}

// Quote returns the start of an untrusted text in double quotes, for a message.
func Quote(s string) string { return strconv.Quote(Shorten(s, 80)) }

// Fit returns a text with at most maxChars characters, including the ellipsis that marks a cut.
func Fit(s string, maxChars int, ellipsis string) string {
	if utf8.RuneCountInString(s) <= maxChars {
		return s
	}

	return string([]rune(s)[:maxChars-utf8.RuneCountInString(ellipsis)]) + ellipsis
}

// FitWords is like Fit for prose. It cuts after a word if one ends in the last third, and drops trailing punctuation.
func FitWords(s string, maxChars int) string {
	if utf8.RuneCountInString(s) <= maxChars {
		return s
	}

	runes := []rune(s)[:maxChars-1]
	for i := len(runes) - 1; i > maxChars*2/3; i-- {
		if unicode.IsSpace(runes[i]) {
			runes = runes[:i]
			break
		}
	}

	return strings.TrimRightFunc(string(runes), func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",;:-", r) }) + "…"
}

// FitMiddle is like Fit for names, whose end tells them apart. It removes characters from the middle.
func FitMiddle(s string, maxChars int) string {
	runes := []rune(s)
	if len(runes) <= maxChars {
		return s
	}

	return string(runes[:(maxChars-1)/2]) + "…" + string(runes[len(runes)-maxChars/2:])
}
