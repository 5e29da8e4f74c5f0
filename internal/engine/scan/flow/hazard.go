package flow

import (
	"regexp"
	resyntax "regexp/syntax"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// hazard is a set of things that a text can still contain. Checks and conversions remove some, and each sink needs some.
type hazard uint32

const (
	semicolon hazard = 1 << iota
	pipe
	ampersand
	newline
	dollar
	backtick
	singleQuote
	doubleQuote
	space
	dash
	parent
	innerParent
	sibling // A check of the prefix without a separator leaves only this way out of a directory.
	absolute
	slash
	host
	parentheses
	data

	// unlisted is no hazard, but facts can say that a text lacks it: the code has found it among its own keys.
	unlisted

	everything   = data<<1 - 1
	substitution = dollar | backtick
	shellSyntax  = semicolon | pipe | ampersand | newline | substitution
	punctuation  = shellSyntax | singleQuote | doubleQuote | space | parentheses
	upward       = parent | innerParent | sibling
	pathSyntax   = upward | absolute
)

func (h hazard) onlyIf(condition bool) hazard {
	if condition {
		return h
	}

	return 0
}

// samples has a text for each hazard, in their order, and the characters without which it is harmless.
var samples = [...]struct{ text, needs string }{
	{"a;b", ";"}, {"a|b", "|"}, {"a&b", "&"}, {"a\nb", "\n"}, {"a$(b)", "$("}, {"a`b`", "`"}, {"a'b", "'"}, {`a"b`, `"`}, {"a b", " "}, {"--a", "-"},
	{"../a", "./"}, {"a/../../b", "./"}, {"../a", "./"}, {"/a/b", "/"}, {"a/b", "/"}, {"http://a.b/", "."}, {"a(b)", "(a"}, {"a\x80\n", "\n("},
}

// hazardsRefusedBy returns the hazards whose samples a test refuses.
func hazardsRefusedBy(refuses func(text string) bool) (h hazard) {
	for i, s := range samples {
		if refuses(s.text) {
			h |= 1 << i
		}
	}

	return h &^ host // Refusing some hosts still allows all others.
}

// hazardsLostWithout returns the hazards that a text loses with some characters.
func hazardsLostWithout(gone func(r rune) bool) (h hazard) {
	for i, s := range samples {
		if strings.ContainsFunc(s.needs, gone) {
			h |= 1 << i
		}
	}

	return h
}

func withoutAny(characters string) hazard {
	return hazardsLostWithout(func(r rune) bool { return strings.ContainsRune(characters, r) })
}

// expression is a regular expression of the scanned code.
type expression struct {
	re     *regexp.Regexp
	tree   *resyntax.Regexp
	global bool
	noDash bool // noDash stands for a lookahead that refuses a dash at the start.
	noDots bool
}

var (
	lookaround = lazyregexp.New(`\(\?<?[!=](?:[^()\\]|\\.|\([^()]*\))*\)`)
	escapeCode = lazyregexp.New(`\\u\{?([0-9a-fA-F]{4,6})\}?`)
	repetition = lazyregexp.New(`\{(\d+),\d*\}`)
)

// compile returns nil for what Go's engine lacks. Lookarounds are left out, which only lets more texts match.
func (m *machine) compile(source string, global bool) *expression {
	e, known := m.expressions[source]
	if !known {
		plain := strings.NewReplacer(`\Z`, `\z`, hole, `\w+`).Replace(lookaround.ReplaceAllString(source, ""))
		plain = repetition.ReplaceAllString(escapeCode.ReplaceAllString(plain, `\x{$1}`), "+")

		if re, err := regexp.Compile(plain); err == nil && len(source) < maxText {
			e = &expression{
				re:     re,
				noDash: strings.Contains(source, "(?!-") || strings.Contains(source, "(?![-"),
				noDots: strings.Contains(source, `(?!.*\.\.`),
			}
			e.tree, _ = resyntax.Parse(plain, resyntax.Perl) // regexp.Compile has just accepted it.
		}

		m.expressions[source] = e
	}

	if e == nil {
		return nil
	}

	withFlag := *e
	withFlag.global = global

	return &withFlag
}

var fixedHost = lazyregexp.New(`^\^?\(?https?\??:(?:\\?/){2}[^/]*\w\\?\.\(?(?:\?:)?[\w|]+\)?(?:\\?/|\((?:\?:)?\\?/|\$)`)

// excludes returns the hazards that no matching text has. The flags say at which ends the call anchors the expression.
func (e *expression) excludes(start, end bool) (h hazard) {
	if !start && !anchored(e.tree, 0, resyntax.OpBeginText) {
		return 0
	}

	if can, _ := startsWith(e.tree, '-'); !can || e.noDash {
		h |= dash
	}

	if can, _ := startsWith(e.tree, '/'); !can {
		h |= absolute
	}

	if e.noDots {
		h |= upward
	}

	if source := e.re.String(); fixedHost.MatchString(source) && !strings.Contains(strings.SplitN(source+"///", "/", 4)[2], ".*") {
		h |= host | slash
	}

	if end || anchored(e.tree, -1, resyntax.OpEndText) {
		h |= hazardsLostWithout(func(r rune) bool { return !allows(e.tree, r) })
	}

	return h
}

func anchored(re *resyntax.Regexp, side int, anchor resyntax.Op) bool {
	switch re.Op {
	case resyntax.OpConcat, resyntax.OpCapture:
		return anchored(re.Sub[(side+len(re.Sub))%len(re.Sub)], side, anchor)
	case resyntax.OpAlternate:
		for _, sub := range re.Sub {
			if !anchored(sub, side, anchor) {
				return false
			}
		}

		return true
	default:
		return re.Op == anchor
	}
}

// allows reports whether a text that matches a regular expression can contain r. The rune 'a' stands for any letter.
func allows(re *resyntax.Regexp, r rune) bool {
	switch re.Op {
	case resyntax.OpAnyChar, resyntax.OpAnyCharNotNL:
		return true
	case resyntax.OpLiteral: // One fixed slash, as in owner/name, leads nowhere.
		return r != '/' && strings.ContainsRune(string(re.Rune), r)
	case resyntax.OpCharClass:
		for i := 0; i < len(re.Rune); i += 2 {
			if (re.Rune[i] <= r && r <= re.Rune[i+1]) || (r == 'a' && unicode.IsLetter(re.Rune[i]) && re.Rune[i+1]-re.Rune[i] > 9) {
				return true
			}
		}
	case resyntax.OpStar, resyntax.OpPlus:
		if can, _ := startsWith(re.Sub[0], r); can {
			return true
		}
	}

	for _, sub := range re.Sub {
		if allows(sub, r) {
			return true
		}
	}

	return false
}

// startsWith reports whether a match of the expression can start with r, and whether it can be empty.
func startsWith(re *resyntax.Regexp, r rune) (can, empty bool) {
	switch re.Op {
	case resyntax.OpLiteral:
		return re.Rune[0] == r, false
	case resyntax.OpCharClass, resyntax.OpAnyChar, resyntax.OpAnyCharNotNL:
		return allows(re, r), false
	case resyntax.OpConcat:
		for _, sub := range re.Sub {
			can, empty = startsWith(sub, r)
			if can || !empty {
				break
			}
		}

		return can, empty
	}

	for _, sub := range re.Sub {
		c, e := startsWith(sub, r)
		can = can || c
		empty = empty || e
	}

	return can, empty || len(re.Sub) == 0 || re.Op == resyntax.OpStar || re.Op == resyntax.OpQuest || (re.Op == resyntax.OpRepeat && re.Min == 0)
}

// hazardsLostByReplacing returns the hazards that a text loses when all matches are replaced. Removing "../" does not count,
// because it turns "....//" into "../" again.
func hazardsLostByReplacing(find func(text string) string) hazard {
	h := hazardsLostWithout(func(r rune) bool { return find(string(r)) != "" && r != '-' })
	if find("a/../b") == ".." {
		h |= upward
	}

	if strings.HasPrefix(find("--a"), "-") {
		h |= dash
	}

	if strings.HasPrefix(find("/a"), "/") {
		h |= absolute
	}

	return h
}

// quoteAt returns the quotation mark that is open at the end of a text, or 0.
func quoteAt(text, marks string) (open byte) {
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '\\' && open != '\'':
			i++
		case c == open:
			open = 0
		case open == 0 && strings.IndexByte(marks, c) >= 0:
			open = c
		}
	}

	return open
}
