package redact

import (
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	schemeRE = lazyregexp.New(`^[^:@/]*://`)

	// These are followed by a path or an email address, in which a colon and an @ are no login.
	noLoginRE = lazyregexp.New(`^(?:(?:file|sqlite|bleve|local|mailto|npm|pypi|oci):|[a-zA-Z]:[\\/]|[/.~])`)

	hostsRE      = lazyregexp.New(`^(?:(?:[\w.-]*|\[[\w:.%]+\])(?::\d+)?,?)*$`)
	surelyHostRE = lazyregexp.New(`^(?:[^:]*|(?:localhost|[\w-]+\.[\w.-]+|\[[\w:.%]+\])(?::\d+)?)$`)
	parameterRE  = lazyregexp.New(`[?&#;]([\w.-]+)=`)
	secretNameRE = lazyregexp.New(`(?i)pass|pwd|secret|token|key|credential|signature|^(?:sig|auth|authorization|jwt)$`)
	segmentRE    = lazyregexp.New(`/([\w=+~%:-]{16,})`)

	// keywordRE finds the password in PostgreSQL's other form, "host=db password='a b'".
	keywordRE = lazyregexp.New(`(?:^|[\s"'` + "`" + `])(?:ssl)?password ?= ?('(?:[^'\\]|\\.)*'?|(?:[^\s\\]|\\.)+)`)

	// pairRE finds it in the strings of other drivers, "Host=db;Password=a b;".
	pairRE = lazyregexp.New(`(?i)(?:^|;) *(?:password|pwd) *= *([^;]+)`)
)

// secretsIn returns the places of the secrets in an address. isToken decides about the segments of its path.
func secretsIn(address string, isToken func(string) bool) []span {
	all := slices.Concat(groups(keywordRE, address), groups(pairRE, address))

	login, rest := loginOf(address)
	if login.to > login.from {
		all = append(all, login)
	}

	after := secretParameters(address[rest:])

	if isWeb(address) {
		path, _, _ := strings.Cut(address[rest:], "?")
		path, _, _ = strings.Cut(path, "#")

		for _, s := range groups(segmentRE, path) {
			if isToken(path[s.from:s.to]) {
				after = append(after, s)
			}
		}
	}

	for _, s := range after {
		all = append(all, span{rest + s.from, rest + s.to})
	}

	return all
}

func isWeb(address string) bool {
	return strings.Contains(strings.ToLower(schemeRE.FindString(address)), "http")
}

// loginOf returns the secret in the login of an address, which may be empty, and where the host begins.
func loginOf(address string) (secret span, host int) {
	start := len(schemeRE.FindString(address))
	if noLoginRE.MatchString(address) {
		return span{}, start
	}

	at := endOfLogin(address[start:], isWeb(address))
	if at < 0 {
		return span{}, start
	}

	end := start + at
	user, password, _ := strings.Cut(address[start:end], ":")

	switch {
	case password != "" && password != "x-oauth-basic":
		return span{start + len(user) + 1, end}, end + 1
	case isWeb(address): // Git hosts and package indexes take a token as the user.
		return span{start, start + len(user)}, end + 1
	}

	return span{}, end + 1
}

// endOfLogin returns the index of the @ before the host, or -1. A password may have any character, so that is the last @, unless
// it clearly belongs to the path or the query.
func endOfLogin(rest string, web bool) int {
	authority := rest[:strings.IndexAny(rest+"/", "/?#")]
	first := strings.LastIndexByte(authority, '@')
	host := authority[first+1:]

	if !hostsRE.MatchString(host) {
		return strings.LastIndexByte(rest, '@')
	}

	if web && first < 0 && surelyHostRE.MatchString(host) {
		return -1
	}

	if query := parameterRE.FindStringSubmatchIndex(rest[len(authority):]); query != nil {
		rest = rest[:len(authority)+query[0]]
	}

	if web {
		rest, _, _ = strings.Cut(rest, "/@") // This is the scope of a package.
	}

	return strings.LastIndexByte(rest, '@')
}

// secretParameters returns the values of parameters with names such as api_key. A value ends where the next parameter begins, because it may have an &.
func secretParameters(text string) []span {
	var all []span

	names := groups(parameterRE, text)
	for i, name := range names {
		value := span{name.to + 1, len(text)}
		if i+1 < len(names) {
			value.to = names[i+1].from - 1
		}

		if value.to > value.from && secretNameRE.MatchString(text[name.from:name.to]) {
			all = append(all, value)
		}
	}

	return all
}

// NeedsEncoding reports whether the password in a URL has a character that must be percent-encoded. A parser would take a part of such a
// password for the host or the path, and repeat it in errors and DNS queries.
func NeedsEncoding(address string) bool {
	if !schemeRE.MatchString(address) {
		return false
	}

	login, _ := loginOf(address)
	password := address[login.from:login.to]

	_, err := url.PathUnescape(password)
	if err != nil {
		return true
	}

	if strings.HasPrefix(address, "postgres") && strings.Contains(password, "@") { // Only PostgreSQL splits at the first @.
		return true
	}

	return strings.ContainsFunc(password, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("/?#\"<>[\\]^`{|}", r) })
}

// mayBeToken reports whether a long segment of a path is more than words.
func mayBeToken(segment string) bool {
	return strings.ContainsFunc(segment, unicode.IsDigit) || strings.ContainsFunc(segment, unicode.IsUpper)
}

// isRandom reports whether a segment changes between capitals, small letters, and digits more often than a name does. Hexadecimal
// digests have no capitals.
func isRandom(segment string) bool {
	if strings.Contains(segment, "%") || !strings.ContainsFunc(segment, unicode.IsUpper) || !strings.ContainsFunc(segment, unicode.IsLower) {
		return false
	}

	changes := 0

	for i := 1; i < len(segment); i++ {
		before := rune(segment[i-1])
		this := rune(segment[i])

		if (unicode.IsLower(before) && unicode.IsUpper(this)) || unicode.IsDigit(before) != unicode.IsDigit(this) {
			changes++
		}
	}

	return changes*5 > len(segment) || strings.HasPrefix(segment, "mcph") // The hub's own secrets begin like this.
}
