package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	typeOf     = "typeof"
	commonPath = "common path"
	asNumber   = "Number()"
	hostPart   = "#host"
	unreadable = "expression" // unreadable is the ref of a regular expression whose text is not known.
)

// checked returns the facts that the arguments in a value lack hazards.
func (v value) checked(h hazard) (f facts) {
	for _, t := range v.taints {
		lacks := h
		if t.secret() || h == 0 {
			continue
		}

		switch {
		case t.form == asRelative && h&parent != 0:
			lacks |= pathSyntax
			t.tested |= pathSyntax
		case t.normal && h&parent != 0:
			lacks |= innerParent
		}

		f = f.and(facts{t.source: lacks})

		for s := t.source; s.parent != nil && h&host != 0; s = s.parent {
			if s.name == hostPart {
				f = f.and(facts{s.parent: host | slash})
			}
		}
	}

	return f
}

// foundBy adds to the result of a lookup that its key is a known one, if there is a result.
func (v value) foundBy(c *call) value {
	if key := c.arg(0); c.is("get", "findbyid", "findbypk") && !c.self.tainted() && len(key.taints) == 1 && key.tainted() && key.taints[0].whole() {
		v.ifTrue = v.ifTrue.and(facts{key.taints[0].source: unlisted})
	}

	return v
}

// equal evaluates a == b. The result is a constant if both sides are known. Otherwise it says which hazards of a tainted side are
// ruled out when the comparison is true or false.
func (m *machine) equal(a, b value) value {
	if b.tainted() || b.ref == typeOf || a.ref == nilRef || b.ref == toolName {
		a, b = b, a
	}

	if a.ref == typeOf && (b.text == "number" || b.text == "boolean") {
		return value{ifTrue: a.ifTrue}
	}

	if a.ref == typeOf && b.text == "string" {
		return m.isText(a.ifTrue)
	}

	if a.ref == typeOf {
		return value{}
	}

	if a.isList() && b.isList() {
		return m.equalItems(m.items(a), m.items(b))
	}

	a.seeDots(b)

	if a.isHost() && b.exact {
		a.compareWith(b)
	}

	switch {
	case a.exact && b.exact:
		return boolean(a.text == b.text)
	case a.ref == listLength && b.text == "0":
		return a.not()
	case a.ref == commonPath:
		return value{ifTrue: a.inside(true)}
	case a.ref == toolName && b.exact:
		m.noteNames(a, b)
		return value{ifTrue: facts{m.named(b.text): everything}}
	case b.truth == no && (!a.shaped || b.ref == nilRef), b.text == "-1":
		v := a.not()
		if a.truth == no && a.ref != b.ref {
			v.truth = 0
		}

		return v
	case b.truth == yes && !b.shaped && len(b.objects) == 0 && !a.tainted():
		return a.not().not()
	case a.tainted() && b.tainted(): // A text that equals its cleaned form is clean.
		lost := everything &^ (a.taints[0].hazards & b.taints[0].hazards)
		return value{ifTrue: a.checked(lost).and(b.checked(lost))}
	case b.text == ".." && a.isRelative() && a.taints[0].name == "#0":
		return value{ifFalse: facts{a.taints[0].parent: pathSyntax}}
	case b.text == "-" && len(a.taints) == 1 && a.taints[0].name == "#slice":
		return value{ifFalse: facts{a.taints[0].parent: dash}}
	case b.text == "..":
		return value{ifTrue: a.checked(everything), ifFalse: a.withForm(plain).checked(upward.onlyIf(!a.isRelative()))}
	case b.exact && len(b.text) == 1 && len(a.taints) == 1 && a.taints[0].name == "#0":
		return value{ifFalse: facts{a.taints[0].parent: hazardsRefusedBy(func(s string) bool { return strings.HasPrefix(s, b.text) })}}
	}

	return value{ifTrue: a.checked(everything)}
}

func (v value) isRelative() bool { return len(v.taints) > 0 && v.taints[0].form == asRelative }

func (v value) withForm(f form) value { return v.each(func(t *taint) { t.form = f }) }

var namesHost = lazyregexp.New(`\w\.\w|localhost`)

// compareWith notes that the code looks for a text in an argument, if that text can be a host.
func (v value) compareWith(text value) {
	if text.tainted() || (text.exact && !namesHost.MatchString(text.text)) {
		return
	}

	for _, t := range v.taints {
		for s := t.source; s != nil; s = s.parent {
			s.compared = true
			if !strings.HasPrefix(s.name, "#") {
				break
			}
		}
	}
}

// contains evaluates the test whether whole contains part. Either can be the tainted one: a tainted part is looked up among
// allowed or refused values, and a tainted whole is searched for dangerous text.
func (m *machine) contains(whole, part value) value {
	whole.compareWith(part)
	part.compareWith(whole)
	whole.seeDots(part)

	if part.tainted() {
		part.seeDots(m.items(whole)...)
	}

	if part.isList() { // A tuple is looked up as a whole.
		part = part.flat()
	}

	switch {
	case part.tainted() && whole.exact: // The part is one character.
		return value{ifTrue: part.checked(hazardsLostWithout(func(r rune) bool { return !strings.ContainsRune(whole.text, r) }) | dash),
			ifFalse: part.checked(withoutAny(whole.text))}
	case part.tainted() && !whole.tainted():
		var refused hazard

		for _, item := range m.items(whole) {
			if item.exact && len(item.text) == 1 {
				refused |= withoutAny(item.text)
			} else if item.text == ".." {
				refused |= upward
			}
		}

		return value{ifTrue: part.checked(everything), ifFalse: part.checked(refused).and(m.notAmongOptions(part, whole))}
	case whole.tainted() && part.exact && part.text != "":
		return value{ifFalse: whole.checked(hazardsRefusedBy(func(s string) bool { return strings.Contains(s, part.text) }))}
	case whole.tainted() && strings.HasSuffix(whole.ref, ".parents"):
		return value{ifTrue: whole.inside(true)}
	case !part.tainted() && whole.isList() && slices.ContainsFunc(m.items(whole), func(v value) bool { return strings.HasSuffix(v.ref, ".parents") }):
		return value{ifTrue: whole.flat().inside(true)}
	case part.exact && whole.isList() && !slices.ContainsFunc(m.items(whole), func(v value) bool { return !v.exact }) && part.ref == toolName:
		return boolean(slices.ContainsFunc(m.items(whole), func(v value) bool { return v.text == part.text }))
	}

	m.noteNames(part, m.items(whole)...)

	return value{}
}

// inside returns what follows if a path starts with a directory. That proves little while it can contain "..".
func (v value) inside(withSeparator bool) (f facts) {
	for _, t := range v.taints {
		lacks := absolute | dash

		switch {
		case t.normal && withSeparator:
			lacks |= upward
		case t.normal:
			lacks |= parent | innerParent
		}

		f = f.and(facts{t.source: lacks})
		t.tested = t.tested | lacks
	}

	return f
}

var origin = lazyregexp.New(`^\w+://[^/]+/|^\x00/`)

// startsWith evaluates a test for a prefix, or for any of a list of prefixes. What it proves about v depends on the kind of
// prefix: a short literal, the origin of a URL, or a directory.
func (m *machine) startsWith(v, prefix value) value {
	if v.exact && prefix.exact {
		return boolean(strings.HasPrefix(v.text, prefix.text))
	}

	var tests []value

	for _, p := range m.items(prefix) {
		var test value

		v.compareWith(p)
		v.seeDash(p)

		text := p.String()
		switch {
		case text == "/" && v.isNormal(): // Code has this case for the root as an allowed directory.
			test.ifTrue = v.inside(true)
			test.ifFalse = v.checked(absolute)
		case p.exact && !strings.Contains(text, "://") && (len(text) < 4 || !strings.HasPrefix(text, "/")) && (len(text) < 4 || !v.isNormal()):
			test.ifFalse = v.checked(hazardsRefusedBy(func(s string) bool { return strings.HasPrefix(s, text) }))
			test.ifTrue = v.checked(dash.onlyIf(text != "" && text[0] != '-') | slash.onlyIf(text == "/"))
		case origin.MatchString(text) && !v.isNormal(), text == hole && !v.isNormal():
			test.ifTrue = v.checked(host | slash | dash | absolute)

			for _, t := range v.taints { // Values that skip this test are usually paths, which get the same origin.
				t.screened |= host.onlyIf(text != hole)
			}
		case strings.Contains(text, "://"):
			test.ifTrue = v.checked(dash)
		default: // An unknown text that the code appends to a directory is the separator.
			test.ifTrue = v.inside(strings.HasSuffix(text, "/") || strings.HasSuffix(text, hole+hole))
		}

		tests = append(tests, test)
	}

	return anyOf(tests)
}

func (v value) isNormal() bool { return len(v.taints) > 0 && v.taints[0].normal }

func anyOf(tests []value) (v value) {
	for i, test := range tests {
		if i == 0 {
			v.ifTrue = test.when(true)
		}

		v.ifTrue = v.ifTrue.or(test.when(true))
		v.ifFalse = v.ifFalse.and(test.when(false))
	}

	return v
}

func allOf(tests []value) value {
	negated := make([]value, len(tests))
	for i, test := range tests {
		negated[i] = test.not()
	}

	return anyOf(negated).not()
}

// match models testing a text with an expression. The groups of the result are parts of the text.
func (m *machine) match(pattern, text value, start, end bool) value {
	e := pattern.expr
	if e == nil && pattern.shaped {
		e = m.compile(pattern.text, false)
	}

	if e == nil { // The expression cannot be analyzed, so assume that the check is correct.
		return value{ifTrue: text.checked(everything), ifFalse: text.checked(everything)}
	}

	v := text.part("group").lose(e.excludes(true, true))
	v.ifTrue = text.checked(e.excludes(start, end) | host.onlyIf(text.isHost() && wholeDomain.MatchString(e.re.String())))
	v.ifFalse = text.checked(hazardsRefusedBy(func(s string) bool {
		at := e.re.FindStringIndex(s)
		return at != nil && !end && (!start || at[0] == 0)
	}))

	// Unlike an empty argument, a missing match says nothing about the text.
	return v.each(func(t *taint) { t.after = hole })
}

var (
	// converts matches functions that fail unless they get a harmless text.
	converts = lazyregexp.New(`^(?:int|float|strconv\.(?:Atoi|Parse\w+)|uuid\.(?:UUID|Parse|MustParse)|.*\.(?:fromisoformat|strptime)|time\.Parse|` +
		`decimal\.Decimal|BigInt)$`)
	// recognizes matches functions that return something true only for a harmless text.
	recognizes = lazyregexp.New(`^(?:Number\.is(?:Integer|SafeInteger|Finite)|isFinite|uuid\.validate|validator\.is\w+|semver\.valid|validators\.\w+)$`)
	address    = lazyregexp.New(`^(?:ipaddress\.\w+|net\.(?:isIP\w*|ParseIP|ParseCIDR)|netip\.Parse\w+)$`)
	walksTree  = lazyregexp.New(`ast\.walk|\.visit\(|isinstance\(`)
	resolves   = lazyregexp.New(`^(?:socket\.get(?:addrinfo|hostbyname\w*)|dns\.(?:.*\.)?(?:lookup|resolve\w*)|net\..*Lookup\w+|.*\.getaddrinfo)$`)
)

// guard models the functions with which code checks a value.
func (m *machine) guard(c *call) (value, bool) {
	first := c.arg(0)

	switch {
	case converts.MatchString(c.ref):
		m.learn(first.checked(everything))
	case c.ref == "Number":
		return value{ref: asNumber, ifTrue: first.checked(everything)}, true
	case first.ref == asNumber && recognizes.MatchString(c.ref):
		return value{ifTrue: first.ifTrue}, true
	case first.ref == asNumber && c.is("isnan"):
		return value{ifFalse: first.ifTrue}, true
	case recognizes.MatchString(c.ref), c.ref == "isinstance" && m.schemaOf(c.arg(1)).excluded() == everything:
		return value{ifTrue: first.checked(everything)}, true
	case c.ref == "isinstance" && c.arg(1).ref == "str" && first.isList() && !first.shaped && len(first.taints) == 0:
		return boolean(false), true
	case c.ref == "isinstance" && c.arg(1).ref == "str":
		return m.isText(first.checked(everything)), true
	case c.is("issubset") && !first.flat().tainted():
		return value{ifTrue: c.self.flat().checked(everything)}, true
	case c.ref == "is-path-inside" || c.ref == "path-is-inside":
		return value{ifTrue: first.normalized().inside(true)}, true
	case c.ref == typeOf:
		return value{ref: typeOf, ifTrue: first.checked(everything)}, true
	case c.ref == "isNaN" || c.ref == "Number.isNaN":
		return value{ifFalse: first.checked(everything)}, true
	case address.MatchString(c.ref) && m.language() == files.Python:
		m.learn(first.checked(everything &^ host))
	case address.MatchString(c.ref):
		return value{ifTrue: first.checked(everything &^ host)}, true
	case resolves.MatchString(c.ref): // Code resolves a name before a request in order to check the address.
		m.learn(listOf(c.args...).flat().checked(host))
	case c.ref == "ast.parse" && m.frame.fn != nil && walksTree.MatchString(m.frame.fn.node.Source):
		m.learn(first.checked(parentheses))
	case c.ref == "filepath.IsLocal" || c.ref == "fs.ValidPath":
		return value{ifTrue: first.checked(pathSyntax)}, true
	case c.is("isabs", "isabsolute"):
		return value{ifFalse: join(c.self.derived(), first.derived()).checked(absolute)}, true
	case c.is("isrelativeto"):
		return value{ifTrue: c.self.inside(true)}, true
	case c.is("relativeto"):
		m.learn(c.self.inside(true))
		return c.self.given(m.known), true
	case c.is("commonpath"):
		common := first.flat().derived().each(func(t *taint) { t.hazards = t.hazards.onlyIf(t.normal) })
		common.ref = commonPath

		return common, true
	case c.ref == "any" || c.ref == "all":
		return map[string]func([]value) value{"any": anyOf, "all": allOf}[c.ref](m.items(first)), true
	default:
		return m.textGuard(c)
	}

	return value{}, true
}

// textGuard models the calls that test a text, such as a regular expression or startsWith. The result says what is proven about
// the text when the test is true or false. It reports false for other calls.
func (m *machine) textGuard(c *call) (value, bool) {
	self := c.self
	first := c.arg(0)

	if c.ref == "re.match" || c.ref == "re.search" || c.ref == "re.fullmatch" || c.ref == "regexp.MatchString" {
		self = first
		first = c.arg(1)
	} else if self.expr == nil && first.expr != nil && c.is("match", "search") {
		return m.match(first, self, false, false), true
	}

	python := m.language() == files.Python
	switch {
	case c.is("test", "matchstring", "fullmatch", "findstringsubmatch") && first.tainted(), c.is("match", "search", "exec") &&
		(self.expr != nil || self.exact || self.ref == unreadable):
		return m.match(self, first, python && !c.is("search"), c.is("fullmatch")), true
	case c.is("includes", "has", "contains", "indexof", "containsrune", "hasownproperty"), c.is("find", "index") && self.tainted() && first.exact:
		return m.contains(self, first), true
	case c.is("hasown"), c.ref == "Object.prototype.hasOwnProperty.call", c.ref == "hasattr":
		return m.contains(first, c.arg(1)), true
	case c.is("containsany"):
		return value{ifFalse: self.checked(withoutAny(first.text))}, true
	case c.is("startswith", "hasprefix"):
		return m.startsWith(self, first), true
	case c.is("endswith", "hassuffix"):
		self.compareWith(first)

		subdomain := !slices.ContainsFunc(m.items(first), func(v value) bool { return !strings.HasPrefix(v.String(), ".") })
		if subdomain && slices.ContainsFunc(self.taints, func(t taint) bool { return t.name == hostPart }) {
			return value{ifTrue: self.checked(host)}, true
		}

		return value{}, true
	case c.is("isalnum", "isalpha", "isdigit", "isnumeric", "isdecimal", "isidentifier"), strings.HasPrefix(c.ref, "unicode.Is"):
		return value{ifTrue: join(self.derived(), first.derived()).checked(everything)}, true
	case c.is("equalfold"):
		return m.equal(self, first), true
	}

	return value{}, false
}
