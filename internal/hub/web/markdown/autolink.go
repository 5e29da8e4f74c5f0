package markdown

import (
	"regexp"

	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
)

// newAutolinkParser finds bare addresses as GitHub does: a host needs no dot, and quotes around an address are not a part of it.
func newAutolinkParser() parser.InlineParser {
	const (
		user = `(?:[-\w.:%+~]{1,256}@)?`
		host = `[a-zA-Z0-9]+(?:[-._]+[a-zA-Z0-9]+)*(?::\d+)?`
		last = `-\w@%+~#$&/=();^{}\[\]`
		rest = `(?:[/#?](?:[` + last + `.,:!?']*[` + last + `])?)?`
	)

	return extension.NewLinkifyParser(
		extension.WithLinkifyURLRegexp(regexp.MustCompile(`^https?://`+user+host+rest)),
		extension.WithLinkifyWWWRegexp(regexp.MustCompile(`^www\.`+host+rest)),
	)
}
