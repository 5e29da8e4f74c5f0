package flow

import (
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// object is a list, a dictionary, an instance, a class, or a module.
type object struct {
	list, tuple bool
	items       []value // items has the items of a list, or the values under unknown keys.
	fields      map[string]*cell
	keys        []string
	spread      value // spread has the arguments whose fields were copied.

	made     *syntax.Node
	returned bool
	known    facts
	ifEmpty  facts

	class  *class  // class is set for a class.
	of     *object // An instance refers to its class here.
	module *module
}

func (o *object) value() value { return value{objects: []*object{o}} }

func listOf(items ...value) value {
	return (&object{list: true, items: items[:min(len(items), maxItems)]}).value()
}

func (o *object) add(items ...value) {
	for _, v := range items {
		if len(o.items) < maxItems {
			o.items = append(o.items, v)
		} else {
			o.items[maxItems-1] = join(o.items[maxItems-1], v)
		}
	}
}

func (o *object) values() []value {
	all := append(slices.Clone(o.items), o.spread)
	for _, key := range o.keys[:min(len(o.keys), maxItems)] {
		all = append(all, o.fields[key].value)
	}

	return all
}

// printable reports whether printing the object shows its fields.
func (o *object) printable() bool {
	return o.class == nil && o.module == nil && (o.of == nil || o.of.class.showsFields)
}

func (v value) isList() bool { return len(v.objects) > 0 && v.objects[0].list }

func (v value) isDictionary() bool { return len(v.objects) > 0 && !v.objects[0].list }

// field returns what the code has written into a field, without looking anywhere else.
func (v value) field(names ...string) (value, bool) {
	for _, o := range v.objects {
		for _, name := range names {
			if c := o.fields[name]; c != nil && !c.unset {
				return c.value, true
			}
		}
	}

	return value{}, false
}

func (v value) get(names ...string) value {
	field, _ := v.field(names...)
	return field
}

func (m *machine) setField(o *object, name string, v value) {
	if o.fields[name] == nil {
		if o.fields == nil {
			o.fields = map[string]*cell{}
		}

		o.fields[name] = &cell{unset: true}
		o.keys = append(o.keys, name)
	}

	m.set(o.fields[name], v)
}

func (m *machine) setKey(o *object, key, v value) {
	if key.exact && !o.list {
		m.setField(o, key.text, v)
	} else {
		o.add(v)
		o.spread = join(o.spread, key.derived())
	}
}

func (m *machine) store(target *syntax.Node, key, v value) {
	owner := m.eval(target.Kids[0])

	for _, o := range owner.objects {
		if o.class != nil {
			m.adopt(o, key.text, v)
		}

		m.setKey(o, key, v)
	}

	switch {
	case key.text == "Args" && strings.HasPrefix(owner.ref, "exec.Command") && len(m.items(v)) > 0:
		m.withoutShell(&call{node: target}, m.items(v))
	case len(owner.objects) > 0:
	case strings.HasSuffix(owner.ref, ".settings") && key.text == "host":
		m.listenOn(target, v)
	case owner.ref == "URL()" && (key.text == "hostname" || key.text == "host") && v.tainted():
		m.bind(syntax.Assign, target.Kids[0], concat(literal("https://"), v, literal("/")))
	case key.text == "search" || key.text == "RawQuery":
		m.bind(syntax.Assign, target.Kids[0], concat(owner, literal("?"), v))
	case key.exact && len(owner.taints) == 1 && owner.taints[0].form == plain && owner.tainted() && v.tainted():
		// Code that cleans an argument in place makes all later uses safe.
		m.learn(facts{owner.taints[0].child(key.text): everything &^ v.taints[0].hazards})
	}
}

func (m *machine) collection(n *syntax.Node) value {
	o := &object{list: n.Op == syntax.List, tuple: n.Text == syntax.Results}
	for _, kid := range n.Kids {
		m.put(o, kid)
	}

	v := o.value()
	if len(o.keys) > 0 {
		v.truth = yes
		m.define(v)
	}

	return v
}

func (m *machine) put(o *object, n *syntax.Node) {
	switch n.Op {
	case syntax.Pair:
		m.setKey(o, m.eval(n.Kids[0]), m.eval(n.Kids[1]))
	case syntax.Spread:
		m.spread(o, m.eval(n.Kids[0]))
	default:
		o.add(m.eval(n))
	}
}

func (m *machine) spread(into *object, v value) {
	if into.list {
		into.add(m.itemsAfter(into.items, v)...)
		return
	}

	for _, o := range v.objects {
		m.charge(len(o.keys))

		for _, key := range slices.Clone(o.keys) {
			if !o.fields[key].unset {
				m.setField(into, key, o.fields[key].value)
			}
		}

		into.spread = join(into.spread, o.spread)
	}

	if v.tainted() { // The arguments can replace the fields that the object has.
		for _, key := range into.keys[:min(len(into.keys), maxAlternatives)] {
			if s := v.taints[0].enforced(); s == nil || s.field(key) != nil {
				m.setField(into, key, join(into.fields[key].value, m.member(v, key)))
			}
		}
	}

	into.spread = join(into.spread, value{taints: v.taints, ref: v.ref})
}

// entries returns the keys and the items of a collection. One of unknown size has one entry, which stands for all.
func (m *machine) entries(v value) (keys, items []value) {
	for _, o := range v.objects {
		for _, key := range o.keys {
			if c := o.fields[key]; !c.unset && !strings.HasPrefix(key, "__") {
				keys = append(keys, literal(key))
				items = append(items, c.uncertain())
			}
		}

		for _, item := range o.items {
			keys = append(keys, o.spread.derived())
			items = append(items, item)
		}

		if len(o.items) == 0 && len(o.spread.taints) > 0 {
			keys = append(keys, o.spread.derived())
			items = append(items, o.spread.derived())
		}

		if len(items) > maxItems {
			break
		}
	}

	switch m.charge(len(items)); {
	case v.exact && len(v.text) < maxAlternatives && len(items) == 0:
		for _, r := range v.text {
			keys = append(keys, value{})
			items = append(items, literal(string(r)))
		}
	case len(v.taints) > 0:
		keys = append(keys, v.derived().withoutSecrets())
		items = append(items, v.derived().each(someVariable))
	}

	if len(items) == 0 {
		return []value{{}}, []value{{ref: extendRef(v.ref, "[]")}}
	}

	return keys, items
}

// items returns the items of a list, and any other value as one item.
func (m *machine) items(v value) []value {
	if !v.isList() {
		return []value{v}
	}

	var items []value

	for _, o := range v.objects {
		if len(items) < maxItems {
			items = append(items, o.items...)
		}
	}

	m.charge(len(items))

	if len(v.taints) > 0 {
		items = append(items, v.derived())
	}

	return items
}

// itemsAfter returns the items that a list adds to others. After an option, a list of the caller counts as two items, because only
// the first is the value of the option.
func (m *machine) itemsAfter(before []value, list value) []value {
	if len(before) > 0 && optionName.MatchString(before[len(before)-1].text) && list.tainted() && !list.isList() {
		return []value{list, list}
	}

	return m.items(list)
}

func (m *machine) item(v value, i int) value {
	var possible []value

	for _, o := range v.objects {
		switch {
		case i >= 0 && i < len(o.items) && (o.returned || o.tuple):
			possible = append(possible, o.items[i].stamped(o.known))
		case i >= 0 && i < len(o.items):
			possible = append(possible, o.items[i].uncertain())
		default:
			possible = append(possible, joinAll(o.items).uncertain())
		}
	}

	if len(v.taints) > 0 || len(possible) == 0 {
		part := value{taints: v.taints}.part(strconv.Itoa(i))

		part.ref = extendRef(v.ref, "[]")
		possible = append(possible, part)
	}

	return joinAll(possible).given(m.known)
}

// part returns a piece of a text or a list. Checks of the piece say nothing about the rest, and a piece of a secret does not
// count as a secret.
func (v value) part(name string) value {
	if v.isList() {
		return v
	}

	return v.derived().withoutSecrets().each(func(t *taint) {
		if t.name != "#"+name {
			t.source = t.child("#" + name)
		}
	})
}

func (m *machine) index(v value, keys []value) value {
	if s := m.annotation(v, keys); s != nil {
		return value{schema: s}
	}

	if m.language() == files.Python && v.isClass() && !v.objects[0].derives("Enum") { // The class is generic.
		return v
	}

	key := keys[0]
	if i, err := strconv.Atoi(key.text); err == nil && !key.exact {
		return m.item(v, i)
	}

	found := m.lookUp(v, key)
	if m.language() == files.Python && len(v.objects) > 0 { // A missing key is an error.
		m.learn(found.ifTrue)
	}

	return found
}

// lookUp evaluates v[key]. If the key is not known, the result can be any item of v.
func (m *machine) lookUp(v, key value) value {
	if key.exact {
		return m.member(v, key.text)
	}

	switch {
	case len(v.objects) > 0 || v.tainted():
	case key.tainted() && len(v.taints) > 0: // The caller can ask for any secret.
		return v.derived()
	default:
		v = v.withoutSecrets()
	}

	keys, items := m.entries(v)
	m.noteNames(key, keys...)

	for i, item := range items { // A value has only one ref, but a table can have several functions of libraries.
		if strings.Contains(item.ref, ".") && item.ref[0] != '?' && !strings.HasSuffix(item.ref, ")") && len(item.funcs) == 0 {
			items[i].funcs = native(func(c *call) value { return m.apply(item, c) }).funcs
		}
	}

	found := joinAll(items).uncertain().given(m.known)
	found.exact = false

	if !v.tainted() {
		found.ifTrue = key.checked(everything)
	}

	return found
}

// member returns the field of a value with a name: the join of that field in each object that the value can be, and of its
// taints.
func (m *machine) member(v value, name string) value {
	if name == "length" && v.isList() {
		return v.length()
	}

	var possible []value

	for _, o := range v.objects {
		if found, ok := m.fieldOf(o, o.value(), name, 0); ok {
			possible = append(possible, found)
		} else if o.returned {
			possible = append(possible, boolean(false).stamped(o.known))
		}
	}

	if len(v.taints) > 0 {
		possible = append(possible, m.taintedMember(v, name))
	}

	switch {
	case len(possible) == 0 && name == "default" && m.isJS():
		return v
	case v.schema != nil && name == "shape":
		return v
	case len(possible) == 0:
		return m.external(v, name)
	case len(v.objects) == 1 && possible[0].truth == no && !v.objects[0].tuple:
		possible[0].truth = 0
	}

	return joinAll(possible).given(m.known)
}

// fieldOf looks up a field of one object: among its own fields, then in its module, its class, or its base classes, and last in
// what was spread into it or stored under unknown keys.
func (m *machine) fieldOf(o *object, self value, name string, depth int) (value, bool) {
	if depth > maxCalls {
		return value{}, false
	}

	if c := o.fields[name]; c != nil && !c.unset {
		if o.returned {
			return m.bound(c.stamped(o.known), self), true
		}

		return m.bound(c.uncertain(), self), true
	}

	switch {
	case o.module != nil:
		return m.exported(o.module, name)
	case o.of != nil:
		if v, ok := m.fieldOf(o.of, self, name, depth+1); ok {
			return v, true
		}
	case o.class != nil:
		return m.baseField(o.class, self, name, depth+1)
	}

	if len(o.spread.taints) > 0 && len(o.items) == 0 {
		return m.member(o.spread, name), true
	}

	// Methods of the language's own collections are not among the values.
	if len(o.items) > 0 && !o.list && !slices.Contains([]string{"get", "has", "set", "values", "items", "keys", "entries", "forEach"}, name) {
		return joinAll(o.items).uncertain(), true
	}

	return value{}, false
}

// extendRef extends a ref, and shortens it in the middle if necessary.
func extendRef(ref, suffix string) string {
	const longest = 160

	if ref == "" || ref == nilRef {
		ref = "?"
	}

	ref += suffix
	if len(ref) > longest {
		return ref[:longest/3] + hole + ref[len(ref)-longest/3:]
	}

	return ref
}

// afterHost matches the start of an address up to its path or its query.
var afterHost = lazyregexp.New(`(?:^|[^/:])/(?:[^/]|$)|\?`)

// taintedMember returns a field of an argument, or a property of the path or URL that was made from one.
func (m *machine) taintedMember(v value, name string) value {
	lower := strings.ToLower(name)

	found := value{taints: v.taints}.each(func(t *taint) {
		switch {
		case t.secret():
			*t = secretField(*t, name)
		case lower == "length":
			t.hazards = 0
		case t.form == plain && t.whole() && m.isEnvelope(*t, name):
		case t.form == plain && t.whole():
			t.source = t.child(t.enforced().key(name))
		case slices.Contains([]string{"hostname", "host", "netloc", "origin"}, lower) && t.form == asURL:
			t.source = t.child(hostPart)
			t.hazards = t.hazards.onlyIf(!afterHost.MatchString(t.before))
			t.before = ""
			t.after = ""
		case t.form == asURL && t.run.overHTTP && lower == "searchparams":
			*t = taint{source: t.run.arguments.child("query"), hazards: everything}
		case t.form == asURL && t.run.overHTTP && lower == "pathname": // Parsing has resolved the dots.
			*t = taint{source: t.child("#" + lower), hazards: t.hazards &^ (host | slash | pathSyntax)}
		case slices.Contains([]string{"name", "stem", "base", "suffix", "ext"}, lower):
			*t = taint{source: t.child("#" + lower), hazards: t.hazards &^ (pathSyntax | slash)}
		case t.form == asURL && slices.Contains([]string{"pathname", "path", "search", "query", "protocol", "scheme", "port", "username", "password"}, lower):
			t.source = t.child("#" + lower)
			t.hazards = t.hazards &^ (host | slash)
			t.form = plain
		case !slices.Contains([]string{"href", "parent", "parents", "parts"}, lower):
			t.hazards = 0
		}
	})

	found.ref = extendRef(v.ref, "."+name)
	if len(found.taints) > 0 && !found.taints[0].whole() {
		found.text = v.text
		found.shaped = v.shaped
	}

	return found
}
