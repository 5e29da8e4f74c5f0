package wire

import (
	"unicode"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// innerFormula matches what starts a formula in a spreadsheet that splits cells at other characters than commas.
var innerFormula = lazyregexp.New(`([,;\t\r\n])([\s"]*[=+\-@])`)

// CSVText returns a cell that spreadsheets read as text, and not as a formula, a number, or a date.
func CSVText(s string) string {
	s = innerFormula.ReplaceAllString(s, "$1'$2")
	if first, _ := utf8.DecodeRuneInString(s); s != "" && !unicode.IsLetter(first) {
		return "'" + s
	}

	return s
}
