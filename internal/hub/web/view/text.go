package view

import (
	"net/http"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/lib/human"
)

// maxQuery is the length of the longest search, in bytes.
const maxQuery = 400

// Choice is a link that may be the current one.
type Choice struct {
	ID       string // ID identifies an AI application.
	Label    string
	URL      string
	Selected bool
}

// CleanQuery cuts a query at maxQuery bytes, and drops invalid UTF-8.
func CleanQuery(q string) string {
	q = strings.ToValidUTF8(strings.TrimSpace(q), "")
	if len(q) > maxQuery {
		q = strings.ToValidUTF8(q[:maxQuery], "")
	}

	if !strings.ContainsFunc(q, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }) {
		return ""
	}

	return strings.ReplaceAll(q, "\x00", "")
}

// OneLine makes one line of at most n characters of a text.
func OneLine(s string, n int) string {
	return human.FitWords(strings.Join(strings.Fields(s), " "), n)
}

// ServerName reads a server's name from an address, in any spelling.
func ServerName(r *http.Request) string {
	return strings.TrimPrefix(r.PathValue("scope"), "@") + "/" + r.PathValue("name")
}

// Noun returns the singular or the plural for a number.
func Noun(n int64, one, many string) string {
	if n == 1 {
		return one
	}

	return many
}

// SplitList splits the text of a field at commas and spaces.
func SplitList(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

// Capitalized returns a text with its first letter in upper case.
func Capitalized(s string) string {
	for _, first := range s {
		return string(unicode.ToUpper(first)) + strings.TrimPrefix(s, string(first))
	}

	return ""
}
