// Package redact removes secrets from addresses and messages before they are printed, logged, or stored.
//
// It does not use url.Parse, because an address that cannot be parsed is the one that ends up in an error.
package redact

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Mask takes the place of a secret.
const Mask = "MASKED"

// Address returns a URL or a connection string without its secrets. In doubt, it masks too much. For a sentence, use Text.
func Address(address string) string { return masked(address, secretsIn(address, mayBeToken)) }

// URL is Text for the address of a request.
func URL(u *url.URL) string { return Text(u.String()) }

// Secrets returns the parts of an address that Address masks.
func Secrets(address string) []string {
	var all []string

	for _, s := range secretsIn(address, mayBeToken) {
		all = append(all, address[s.from:s.to])
	}

	return all
}

var (
	// An address ends at a space, unless it is quoted.
	addressRE = lazyregexp.New(`"[a-zA-Z][\w+.-]*://(?:[^"\\\n]|\\.)*"|[a-zA-Z][\w+.-]*://\S+`)

	// url.Parse quotes the part of an address that it stumbled over, which is usually in the password.
	stumbledRE = lazyregexp.New(`invalid (?:port|URL escape|character) "((?:[^"\\]|\\.)*)"`)

	// It also cuts an address at the #, which leaves the start of the password without its @.
	cutRE = lazyregexp.New(`parse "[\w+.-]+://[^:"]*:([^"@]+)": invalid port`)

	// Hints and manifests have these in place of a secret.
	placeholderRE = lazyregexp.New(`^(?:USER|PASSWORD|TOKEN|SECRET|KEY|VALUE|\.\.\.|\*+|\$?\{[\w:.-]+\}|\$[A-Z_]+)$`)
)

// Text returns a message without the secrets of the addresses in it. It keeps digests and placeholders such as USER:PASSWORD.
func Text(text string) string {
	if !strings.Contains(text, "://") && !strings.Contains(text, "password") {
		return text
	}

	found := append(groups(keywordRE, text), groups(cutRE, text)...)

	for _, at := range groups(addressRE, text) {
		address := text[at.from:at.to]
		if address[0] == '"' {
			at.from++
			address = address[1 : len(address)-1]
		} else {
			address = strings.TrimRight(address, `.,:;)"'`+"`")
		}

		for _, s := range secretsIn(address, isRandom) {
			found = append(found, span{at.from + s.from, at.from + s.to})
		}
	}

	found = slices.DeleteFunc(found, func(s span) bool { return placeholderRE.MatchString(text[s.from:s.to]) })
	if len(found) == 0 {
		return text
	}

	return masked(text, append(found, groups(stumbledRE, text)...))
}

// shortestKnown keeps a password such as "postgres" from being masked in ordinary words, which would give it away.
const shortestKnown = 10

// With returns a function like Text that also masks known secrets wherever they are, such as a key that a service repeats in its error.
func With(secrets []string) func(string) string {
	var forms []string

	for _, secret := range secrets {
		if len(secret) < shortestKnown {
			continue
		}

		quoted := strconv.Quote(secret)
		forms = append(forms, secret, quoted[1:len(quoted)-1], url.QueryEscape(secret), url.PathEscape(secret))

		if decoded, err := url.PathUnescape(secret); err == nil {
			forms = append(forms, decoded)
		}
	}

	slices.SortFunc(forms, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // A secret may begin with another.

	return func(text string) string {
		for _, form := range forms {
			text = strings.ReplaceAll(text, form, Mask)
		}

		return Text(text)
	}
}

// span is the place of a secret in a text.
type span struct{ from, to int }

// groups returns the places of an expression's last group, or of its matches if it has no group.
func groups(re *lazyregexp.Regexp, text string) []span {
	var all []span

	for done := 0; ; {
		m := re.FindStringSubmatchIndex(text[done:])
		if m == nil {
			return all
		}

		all = append(all, span{done + m[len(m)-2], done + m[len(m)-1]})
		done += m[1]
	}
}

// masked replaces spans, which may overlap.
func masked(text string, spans []span) string {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })

	var out strings.Builder

	done := 0

	for _, s := range spans {
		if s.from >= done {
			out.WriteString(text[done:s.from])
			out.WriteString(Mask)
		}

		done = max(done, s.to)
	}

	return out.String() + text[done:]
}
