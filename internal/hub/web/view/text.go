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
	ID       string // of the application it stands for
	Label    string
	URL      string
	Selected bool
}

// CleanQuery cuts what is searched for at maxQuery bytes, and drops what is no text.
func CleanQuery(q string) string {
	q = strings.ToValidUTF8(strings.TrimSpace(q), "")
	if len(q) > maxQuery {
		q = strings.ToValidUTF8(q[:maxQuery], "")
	}

	if !strings.ContainsFunc(q, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }) {
		return "" // there is no word in it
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
