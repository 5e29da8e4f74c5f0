package pypi

import (
	"slices"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	webPageRE = lazyregexp.New(`(?i)<(title|form|script|meta\s+http-equiv)`)
	listingRE = lazyregexp.New(`(?i)links for|index of|simple index|directory listing|name=.?pypi:`)
)

// isForeign reports whether HTML with some links is no list of a project's files. Indexes are web pages, too, and a list may be empty.
func isForeign(name string, links []*file, raw []byte) bool {
	return !slices.ContainsFunc(links, func(f *file) bool { return isOf(name, f.name) }) &&
		webPageRE.MatchString(string(raw)) && !listingRE.MatchString(string(raw))
}
