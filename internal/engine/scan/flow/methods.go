package flow

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
)

// collectionCall models the functions and methods of lists and dictionaries.
func (m *machine) collectionCall(c *call) (value, bool) {
	switch c.ref {
	case "Object.entries", "Object.values", "Object.keys":
		c = c.shifted()
	case "Map", "dict", "Object.fromEntries", "Object.assign":
		return m.dictionary(c), true
	case "append":
		return listOf(append(m.items(c.arg(0)), c.shifted().args...)...), true
	case "make":
		return (&object{list: strings.Contains(c.node.Code(), "([]")}).value(), true
	case "map", "filter":
		c = &call{name: c.ref, self: c.arg(1), args: c.args[:min(1, len(c.args))]}
	case "enumerate":
		return m.mapped(c.arg(0), func(v value) value { return listOf(value{}, v) }), true
	case "len":
		if c.arg(0).isList() {
			return c.arg(0).length(), true
		}
	case "next":
		return joinAll(m.items(c.arg(0))).uncertain(), true
	case "Object.defineProperty":
		for _, o := range c.arg(0).objects {
			m.setKey(o, c.arg(1), join(c.arg(2).get("value"), m.call(c.arg(2).get("get"))))
		}

		return value{}, true
	}

	if v, ok := m.iteration(c); ok {
		return v, true
	}

	if len(c.self.objects) == 0 || (c.self.ref != "" && !c.self.isList()) {
		return m.accessor(c)
	}

	o := c.self.objects[0]

	switch {
	case c.is("push", "append") && len(c.args) == 1 && strings.HasPrefix(c.arg(0).text, "--") && !c.arg(0).tainted():
		o.add(value{text: c.arg(0).text, shaped: true, ref: loneOption})
	case c.is("push", "append", "add"):
		o.add(c.args...)
		m.noteGrowth(o)
	case c.is("unshift", "insert"):
		o.items = append([]value{c.arg(len(c.args) - min(1, len(c.args)))}, o.items[:min(len(o.items), maxItems-1)]...)
	case c.is("extend", "update"):
		m.spread(o, join(c.arg(0), c.named))
	case c.is("set", "setdefault"):
		m.setKey(o, c.arg(0), c.arg(1))
	case c.is("pop") && !o.list:
		v := m.lookUp(c.self, c.arg(0))
		m.setKey(o, c.arg(0), value{})

		return v, true
	case c.is("concat"):
		return listOf(slices.Concat(m.items(c.self), m.items(c.arg(0)), m.items(c.arg(1)))...), true
	case c.is("copy", "dict", "modeldump", "modeldumpjson"):
		copied := &object{list: o.list}
		m.spread(copied, c.self)

		if _, excludes := c.option("exclude", "include"); excludes {
			return copied.value().withoutSecrets(), true
		}

		return copied.value(), true
	default:
		return m.accessor(c)
	}

	return value{}, true
}

func (m *machine) dictionary(c *call) value {
	o := &object{}
	if c.ref == "Object.assign" && len(c.arg(0).objects) > 0 {
		o = c.arg(0).objects[0]
	}

	for _, v := range append(slices.Clone(c.args), c.named) {
		if !v.isList() {
			m.spread(o, v)
			continue
		}

		for _, pair := range m.items(v) {
			m.setKey(o, m.item(pair, 0), m.item(pair, 1))
		}
	}

	return o.value()
}

// accessor models the methods that read a collection, which can also be an argument.
func (m *machine) accessor(c *call) (value, bool) {
	isCollection := len(c.self.objects) > 0 || len(c.self.taints) > 0

	switch {
	case c.name == "get" && (isCollection || (m.language() == files.Python && c.arg(0).exact && !strings.Contains(c.arg(0).text, "/"))):
		return m.withDefault(m.lookUp(c.self, c.arg(0)), c), true
	case !isCollection:
		return value{}, false
	case c.is("keys"):
		keys, _ := m.entries(c.self)
		return listOf(keys...), true
	case c.is("values"):
		return listOf(m.valuesOf(c.self)...), true
	case c.is("items", "entries"):
		keys, items := m.entries(c.self)

		for i := range items {
			items[i] = listOf(keys[i], items[i])
		}

		return listOf(items...), true
	case c.is("pop") && c.arg(0).exact:
		return m.member(c.self, c.arg(0).text), true
	case c.is("pop", "at"):
		return m.item(c.self, -1), true
	case c.is("shift"):
		return m.item(c.self, 0), true
	case c.is("sort", "reverse", "flat", "tosorted", "slice") && c.self.isList():
		return c.self, true
	case c.is("join") && m.language() != files.Python:
		return m.joined(c.self, c.arg(0)), true
	}

	return value{}, false
}

func (m *machine) mapped(v value, f func(value) value) value {
	results := &object{list: true}

	m.rounds(m.valuesOf(v), func(item value) {
		o := m.attempt(nil, func() value { return f(item) })
		if o.ended == running {
			m.merge(o)
		}

		results.add(o.value)
	})

	return results.value()
}

// iteration models the methods that call a function for each item.
func (m *machine) iteration(c *call) (value, bool) {
	fn := c.arg(0)
	if c.is("reduce") && len(fn.funcs) > 0 {
		total := c.arg(1)
		m.rounds(m.valuesOf(c.self), func(item value) { m.maybe(func() { total = m.call(fn, total, item) }) })

		return total.uncertain(), true
	}

	if !c.is("map", "flatmap", "foreach", "filter", "find", "some", "every", "containsfunc") || len(c.args) == 0 || (len(fn.funcs) == 0 && fn.ref == "") {
		return value{}, false
	}

	results := m.mapped(c.self, func(item value) value { return m.call(fn, item) })

	switch {
	case c.is("some", "containsfunc"):
		return anyOf(m.items(results)), true
	case c.is("every"):
		return allOf(m.items(results)), true
	case c.is("flatmap"):
		flat := &object{list: true}
		for _, v := range m.items(results) {
			m.spread(flat, v)
		}

		return flat.value(), true
	case !c.is("filter", "find"):
		return results, true
	}

	var kept []value

	tests := m.items(results)

	for i, item := range m.valuesOf(c.self) {
		if test := tests[min(i, len(tests)-1)]; test.truth != no {
			kept = append(kept, item.stamped(test.when(true)))
		}
	}

	if c.is("filter") {
		filtered := listOf(kept...)
		filtered.objects[0].ifEmpty = anyOf(tests).ifFalse

		return filtered, true
	}

	found := joinAll(kept).uncertain()
	found.ifFalse = anyOf(tests).ifFalse

	return found, true
}

func (m *machine) joined(list, separator value) value {
	var parts []value

	for i, item := range m.items(list) {
		if i > 0 {
			parts = append(parts, separator)
		}

		parts = append(parts, item)
	}

	v := concat(parts...)
	v.exact = false
	v.truth = 0

	return v
}

// textCall models the methods of texts.
func (m *machine) textCall(c *call) (value, bool) {
	self := c.self
	first := c.arg(0)

	switch {
	case c.ref == "re.sub":
		return m.replace(c.arg(2), value{expr: m.compile(first.String(), true)}, c.arg(1), true), true
	case c.is("sub") && self.expr != nil:
		return m.replace(c.arg(1), self, first, true), true
	case c.is("replaceallstring"):
		return m.replace(first, self, c.arg(1), true), true
	case c.ref == "shlex.split" || c.ref == "shell-quote.parse":
		return m.split(first, " "), true
	case c.is("set", "append", "add", "delete", "del") && isQuery(self.ref), c.is("writestring"):
		m.extend(c)
		return value{}, true
	case c.ref == "fmt.Fprintf" && len(c.args) > 1 && len(c.node.Kids) > 1:
		m.bind(syntax.Assign, c.node.Kids[1], concat(first, m.format(c.arg(1), c.shifted().shifted())))
		return value{}, true
	case c.is("join") && m.language() == files.Python && self.shaped:
		return m.joined(first, self), true
	case !self.shaped && len(self.taints) == 0:
		return value{}, false
	case c.is("format", "substitute", "safesubstitute"):
		return m.format(self, c), true
	case c.is("replace", "replaceall"):
		return m.replace(self, first, c.arg(1), c.is("replaceall") || !m.isJS() || (first.expr != nil && first.expr.global)), true
	case c.is("split", "rsplit", "splitn", "fields", "splitlines", "partition", "rpartition"):
		return m.split(self, cmp.Or(first.text, " ")), true
	case c.is("slice", "substring", "substr", "group", "groups"):
		return self.part("slice"), true
	case c.is("charat"):
		return self.part("0"), true
	case c.is("concat"):
		return concat(append([]value{self}, c.args...)...), true
	case c.is("hostname"):
		return m.member(self, "hostname"), true
	case c.is("lstrip", "strip", "trimleft", "trim") && first.exact:
		return self.derived().lose(withoutAny(first.text) & (absolute | dash)), true
	case c.is("trim", "trimstart", "trimend", "trimspace", "trimprefix", "trimsuffix", "trimright", "strip", "lstrip", "rstrip", "removeprefix", "removesuffix",
		"lower", "upper", "tolower", "toupper", "tolowercase", "touppercase", "casefold", "title", "capitalize", "normalize", "padend", "padstart",
		"tostring", "string", "encode", "decode", "expanduser", "absolute", "withsuffix", "asposix", "geturl",
		"modeldump", "dict", "copy", "sort", "flat"):
		if self.ref == toolName {
			return self, true
		}

		return self.derived(), true
	}

	return value{}, false
}

func isQuery(ref string) bool {
	return strings.HasSuffix(ref, "earchParams") || slices.Contains([]string{"URLSearchParams()", "url.Values()", "URL().Query()"}, ref)
}

// extend models the methods that add to a query or a buffer.
func (m *machine) extend(c *call) {
	if c.node == nil || c.node.Op != syntax.Call || c.node.Kids[0].Op != syntax.Member {
		return
	}

	target := c.node.Kids[0].Kids[0]
	added := c.arg(0)
	if target.Text == "searchParams" && target.Op == syntax.Member {
		target = target.Kids[0]
	}

	if !c.is("writestring") {
		added = concat(literal("?"), c.arg(1).lose(everything))
	}

	old := m.eval(target)
	if old.ref == "strings.Builder()" && !old.shaped {
		old = literal("")
	}

	if c.is("set", "delete", "del") && (secretName(c.arg(0).text) || c.arg(0).text == "key") {
		old = old.withoutSecrets()
	}

	v := concat(old, added)
	v.ref = old.ref
	v.exact = false

	m.bind(syntax.Assign, target, v)
}

func (m *machine) replace(text, old, replacement value, all bool) value {
	v := text.derived()

	switch {
	case len(old.taints) > 0 || old.expr != nil || strings.Contains(replacement.text, "**"):
		v = v.withoutSecrets()
	case !old.shaped: // The removed text is unknown, so assume that the replacement sanitizes the value.
		return v.lose(everything)
	}

	if replacement.tainted() { // It fills a template.
		before, after, _ := strings.Cut(v.String(), old.text)
		filled := concat(literal(before), replacement, literal(after))
		filled.taints = union(filled.taints, v.taints)
		filled.exact = false

		return filled
	}

	lost := hazardsLostByReplacing(func(s string) string {
		if old.expr != nil {
			return old.expr.re.FindString(s)
		}

		if strings.Contains(s, old.text) {
			return old.text
		}

		return ""
	})

	if replacement.text == "]]" { // That quotes a name in brackets for SQL Server.
		lost |= space | parentheses
	}

	if !all {
		lost &= absolute | dash
	}

	// A normalized path only has .. at its start.
	if text.isNormal() && old.expr != nil && old.expr.re.FindString("../../a") == "../../" {
		lost |= upward
	}

	// A slash that replaces another is not gone.
	if replacement.text == "/" {
		lost &^= pathSyntax | slash
	}

	return v.lose(lost)
}

// split keeps the pieces of one argument together, so that a check of each is a check of the argument.
func (m *machine) split(text value, separator string) value {
	if len(text.taints) == 0 && text.shaped && separator != "" {
		var items []value
		for _, piece := range strings.SplitN(text.text, separator, maxAlternatives) {
			items = append(items, value{text: piece, shaped: true, exact: text.exact})
		}

		return listOf(items...)
	}

	text = text.derived().withoutSecrets()
	if separator != " " {
		return text.lose(withoutAny(separator) &^ host)
	}

	pieces := value{taints: text.taints}.each(func(t *taint) {
		if t.hazards&space != 0 && quoteAt(t.before, `'"`) == 0 {
			t.hazards = t.hazards | dash.onlyIf(t.before != "")
			t.form = asWords
		}

		t.before = ""
		t.after = ""
	})

	before, _, _ := strings.Cut(text.String(), chosen)
	if strings.TrimSpace(before) == "" {
		return pieces
	}

	var items []value
	for word := range strings.FieldsSeq(before) {
		items = append(items, literal(word))
	}

	return listOf(append(items, pieces)...)
}
