package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// handling is what the code does with an argument anywhere in a call, whichever branch that takes.
type handling struct {
	confinedAt place  // confinedAt is the comparison of the path with a directory.
	real       bool   // The code follows or refuses the links in it.
	resolved   bool   // The code looks up the addresses of its host.
	seesDots   bool   // The code looks for .. in it.
	seesDash   bool   // The code asks whether it starts with a dash.
	waived     hazard // waived has what the code refuses unless a setting turns that off.
}

// argument returns the argument of which a source is a piece.
func (s *source) argument() *source {
	for s.parent != nil && strings.HasPrefix(s.name, "#") {
		s = s.parent
	}

	return s
}

// noteHandling records what a call of a library does with arguments.
func (m *machine) noteHandling(c *call) {
	for _, v := range append([]value{c.self}, c.args...) {
		if c.is("commonpath") {
			v = v.flat()
		}

		for _, t := range v.taints {
			argument := t.argument()

			switch {
			case resolves.MatchString(c.ref):
				argument.resolved = true
			case strings.Contains(c.ref, "realpath"), c.is("lstat", "lstatsync", "islink", "issymlink", "readlink", "readlinksync", "evalsymlinks"),
				c.is("resolve") && m.language() == files.Python:
				argument.real = true
			case t.normal && c.is("startswith", "hasprefix", "relativeto", "isrelativeto", "commonpath", "relative", "rel", "relpath"):
				argument.confinedAt = place{m.scope.file, c.node}
			case t.name == hostPart && (address.MatchString(c.ref) || c.is("test", "match")):
				argument.compared = true
			}
		}
	}
}

// checkLinks reports a path that is kept inside of a directory only by its text.
func (m *machine) checkLinks(t taint) {
	argument := t.argument()
	confined := t.hazards&pathSyntax&^argument.waived == 0

	if confined && argument.confinedAt.node != nil && !argument.real {
		m.note(flaw{
			place:    argument.confinedAt,
			kind:     linkEscape,
			severity: core.Low,
			what:     "A path is compared with a directory without following links, so a link in the directory leads out of it.",
		})
	}
}

var (
	stopsRedirects = lazyregexp.New(`(?i)redirect["']?\s*:\s*["'](?:manual|error)|maxRedirects["']?\s*:\s*0|(?:allow|follow)_?redirects?["']?\s*[=:]\s*false|` +
		`event_hooks|(?:before|check)Redirect|RedirectHandler|\.mount\(|\.route\(|setRequestInterception|(?:agent|dispatcher|transport|connector)\s*[:=,]`)
	// filtersConnections matches code that checks the address of each connection, and so also those of redirects.
	filtersConnections = lazyregexp.New(`request-filtering-agent|ssrf-req-filter|ssrf-agent|\blookup\s*:\s*\w`)
)

// checkRedirects reports a request whose host is checked only for the first address.
func (m *machine) checkRedirects(c *call, t taint) {
	text := m.scope.file.Text
	if strings.HasPrefix(c.ref, "httpx") && !strings.Contains(text, "follow_redirects") {
		return
	}

	if strings.HasPrefix(c.ref, "http.") || strings.HasPrefix(c.ref, "https.") || m.mentions(stopsRedirects) {
		return
	}

	m.add(c, t, everything, flaw{kind: uncheckedRedirect, severity: core.Low, what: "is checked before a request, but the redirects of that request are not"})
}

// isFiltered reports whether a request goes through an agent that checks addresses.
func (m *machine) isFiltered(c *call) bool {
	_, hasAgent := c.option("dispatcher", "agent", "httpAgent", "httpsAgent", "lookup")
	return hasAgent && m.filters
}

type mention struct {
	file *syntax.File
	code *lazyregexp.Regexp
}

// mentions reports whether the running file has certain code. It searches each file once.
func (m *machine) mentions(code *lazyregexp.Regexp) bool {
	key := mention{m.scope.file, code}

	found, known := m.mentioned[key]
	if !known {
		found = code.MatchString(key.file.Text)
		m.mentioned[key] = found
	}

	return found
}

// limitSetting matches the names of settings that turn a check of paths or hosts on or off.
var limitSetting = lazyregexp.New(`(?i)allow|unsafe|insecure|restrict|sandbox|confine|harden|ssrf|\broots?\b|(?:base|root|workspace|files)_?(?:dir|path)`)

// noteSwitch records that the rest of a function depends on such a setting.
func (m *machine) noteSwitch(n *syntax.Node, condition value) {
	independent := condition.truth == 0 && len(condition.taints) == 0 && m.known.include(condition.ifTrue) && m.known.include(condition.ifFalse)
	hasArguments := strings.HasSuffix(n.Source, ")") && !strings.HasSuffix(n.Source, "()")

	if m.run != nil && independent && len(n.Source) < maxText/10 && !hasArguments && limitSetting.MatchString(n.Source) {
		m.frame.switched = true
	}
}

// waive remembers the checks that come after a setting.
func (m *machine) waive(all ...facts) {
	if !m.frame.switched {
		return
	}

	for _, known := range all {
		for s, h := range known {
			if h&everything != everything { // That only says that the value is empty, or a certain one.
				s.waived |= h
			}
		}
	}
}

// seeDots records that code compares a value with "..".
func (v value) seeDots(others ...value) {
	if slices.ContainsFunc(others, func(other value) bool { return other.exact && strings.Contains(other.text, "..") }) {
		for _, t := range v.taints {
			t.argument().seesDots = true
		}
	}
}
