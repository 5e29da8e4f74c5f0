package analysis

import (
	"cmp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/mcphub/mcphub/internal/core"
)

// TitleKey returns a text that sorts servers by the title that lists show, and then by name. Case, accents, and symbols before the
// first word do not count.
func TitleKey(title string, name core.Name) string {
	key := strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Mn, unicode.Cc, unicode.Cf) {
			return -1
		}

		return unicode.ToLower(r)
	}, norm.NFKD.String(cmp.Or(title, name.Base())))

	key = strings.TrimLeftFunc(key, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })

	return key + "\t" + string(name)
}
