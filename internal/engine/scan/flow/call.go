package flow

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

type call struct {
	node  *syntax.Node
	ref   string // ref names the function, as in "os.path.join".
	name  string // name is the last part of ref.
	self  value
	args  []value
	named value
	open  bool // The caller is not known, and can pass further arguments.

	keyed, cachedKey string
}

// arg returns an argument by its position or its name.
func (c *call) arg(i int, names ...string) value {
	if i < len(c.args) {
		return c.args[i]
	}

	return c.named.get(names...)
}

// option returns a named argument, or the field of an object among the arguments.
func (c *call) option(names ...string) (value, bool) {
	for _, v := range append([]value{c.named}, c.args...) {
		if field, ok := v.field(names...); ok {
			return field, true
		}
	}

	return value{}, false
}

// is reports whether the called function has one of the names. It ignores case and underscores, in which the languages differ.
func (c *call) is(names ...string) bool { return slices.Contains(names, c.key()) }

func (c *call) key() string {
	if c.keyed != c.name {
		c.keyed = c.name
		c.cachedKey = strings.ToLower(strings.ReplaceAll(c.name, "_", ""))
	}

	return c.cachedKey
}

// shifted returns the call with its first argument as the receiver, so that Go's strings.Contains(s, x) looks like s.Contains(x).
func (c *call) shifted() *call {
	method := *c
	method.self = c.arg(0)
	method.args = c.args[min(1, len(c.args)):]

	return &method
}

// evalCall evaluates a call: first the function and its receiver, then the arguments, and then the call itself.
func (m *machine) evalCall(n *syntax.Node) value {
	c := &call{node: n}
	callee := n.Kids[0]

	var fn value

	switch {
	case callee.Op == syntax.Name && callee.Text == "super" && m.isJS():
		fn = m.super("constructor")
	case callee.Op == syntax.Member && (callee.Kids[0].Source == "super" || callee.Kids[0].Source == "super()"):
		fn = m.super(callee.Text)
	case callee.Op == syntax.Member:
		c.self = m.eval(callee.Kids[0])
		c.name = callee.Text

		// The methods of arguments are not their fields.
		receiver := c.self
		receiver.taints = nil

		fn = m.member(receiver, c.name)
		if len(fn.funcs) == 0 && !fn.isClass() && (c.self.ref != "" || len(c.self.objects) == 0) && fn.ref == "" {
			fn.ref = extendRef(c.self.ref, "."+c.name)
		}
	default:
		fn = m.eval(callee)
		if callee.Op == syntax.Name {
			c.name = callee.Text
		}
	}

	m.arguments(c, n.Kids[1:])

	if v, ok := m.compilerHelper(c); ok {
		return v
	}

	if c.self.schema == nil && !c.self.isClass() && parsesWithSchema(c) {
		return m.validated(c)
	}

	m.noteLookup(c)

	return m.apply(fn, c).foundBy(c)
}

var schemaParse = lazyregexp.New(`(?i)(?:schema|args|params|input)\.(?:safe)?parse(?:async)?$`)

// parsesWithSchema finds the use of a schema that the analysis cannot read, as one from a dependency.
func parsesWithSchema(c *call) bool {
	const longest = 40

	callee := c.node.Kids[0].Source

	return strings.Contains(c.key(), "parse") && schemaParse.MatchString(callee[max(0, len(callee)-longest):]) && c.arg(0).flat().tainted()
}

func (v value) isClass() bool { return len(v.objects) > 0 && v.objects[0].class != nil }

func (m *machine) arguments(c *call, nodes []*syntax.Node) {
	positional := &object{list: true}
	named := &object{}

	for _, n := range nodes {
		if n.Op == syntax.Pair || (n.Op == syntax.Spread && n.Text == "**") {
			m.put(named, n)
			c.named = named.value()
		} else {
			m.put(positional, n)
		}
	}

	c.args = positional.items
}

var (
	hides    = lazyregexp.New(`(?i)redact|mask|scrub|obfusc|censor|saniti[sz]e`)
	abstract = lazyregexp.New(`(?i)not ?implemented|must (?:be )?implement|abstract`)
)

func (m *machine) apply(fn value, c *call) value {
	if !m.step() {
		return value{}
	}

	if fn.isClass() {
		return m.instantiateAny(fn, c)
	}

	if len(fn.funcs) == 0 {
		external := *c
		external.ref = fn.ref
		if fn.ref != "" && fn.ref[0] != '?' {
			external.name = fn.ref[strings.LastIndexByte(fn.ref, '.')+1:]
		}

		return m.library(&external)
	}

	registered := m.registrations
	statements := m.statements

	var v value

	if len(fn.funcs) == 1 {
		v = m.invoke(fn.funcs[0], c)
	} else {
		outcomes := make([]outcome, len(fn.funcs))
		for i, f := range fn.funcs {
			outcomes[i] = m.attempt(nil, func() value { return m.invoke(f, c) })
		}

		v = m.merge(outcomes...)
	}

	// A bundle contains the SDK, whose methods only store the handler.
	if registered == m.registrations && c.is("tool", "registertool", "setrequesthandler") && m.isJS() {
		m.register(c)
	}

	m.ownQuery(c, statements)

	if hides.MatchString(c.name) {
		return v.withoutSecrets()
	}

	return v
}

func (m *machine) call(fn value, args ...value) value {
	return m.apply(fn, &call{args: args, open: true})
}

func (m *machine) enter(fn *closure, c *call) value {
	outerScope := m.scope
	outerFrame := m.frame
	m.scope = fn.scope.inner()
	m.frame = &frame{fn: fn, caller: outerFrame, site: place{outerScope.file, c.node}}
	m.stack = append(m.stack, fn.node)
	m.scope.function = m.scope
	m.ran[fn.node] = true
	m.reached[fn.node] = m.reached[fn.node] || m.run != nil

	m.parameters(fn, c)
	m.eval(fn.node.Kids[len(fn.node.Kids)-1])

	m.waive(m.known)

	v := m.leave(&m.frame.returns, value{truth: no, ref: nilRef})
	if m.steps > maxSteps {
		v = value{}
	}

	if m.ended != running && len(fn.node.Source) < maxText/4 && abstract.MatchString(fn.node.Source) {
		m.ended = running
	}

	m.scope = outerScope
	m.frame = outerFrame
	m.stack = m.stack[:len(m.stack)-1]

	return v
}

func nameOf(param *syntax.Node) string {
	if param.Op == syntax.Default {
		param = param.Kids[0]
	}

	return param.Text
}

// parameters declares the parameters of a function in the current scope, with the positional and named arguments of a call. The
// receiver becomes this in JavaScript, and the first argument in other languages.
func (m *machine) parameters(fn *closure, c *call) {
	args := c.args

	switch {
	case fn.self == nil:
	case !m.isJS():
		args = append([]value{*fn.self}, args...)
	case m.scope.find("this") == nil || fn.owner != nil || fn.node.Text != "":
		m.declare(m.scope, "this", *fn.self)
	}

	for i, param := range fn.node.Kids[:len(fn.node.Kids)-1] {
		v, given := c.named.field(nameOf(param))

		switch {
		case param.Op == syntax.Spread && param.Text == "**":
			m.bind(syntax.Declare, param.Kids[0], c.named)
			continue
		case param.Op == syntax.Spread:
			m.bind(syntax.Declare, param.Kids[0], listOf(slices.Clone(args[min(i, len(args)):])...))
			args = nil

			continue
		case i < len(args):
			v = args[i]
		case given:
		case len(c.named.objects) > 0 && c.named.objects[0].spread.tainted():
			v = m.member(c.named.objects[0].spread, nameOf(param))
		case c.open || (len(fn.node.Decorators) > 0 && m.options[nameOf(param)].shaped): // Click passes the options itself.
			v = m.options[nameOf(param)].uncertain()
		default:
			v = value{truth: no, ref: nilRef}
		}

		if param.Op == syntax.Default && (i < len(args) || given) && v.ref != nilRef && !m.isJS() {
			param = param.Kids[0]
		}

		m.bind(syntax.Declare, param, m.typed(v, fn.node.Kids[i].Type))
	}
}

// typed uses an annotation to tell what an unknown value is.
func (m *machine) typed(v value, annotation *syntax.Node) value {
	if annotation == nil || (v.ref != "" && v.ref[0] != '?') || len(v.taints)+len(v.objects)+len(v.funcs) > 0 || v.shaped {
		return v
	}

	kind := m.eval(annotation)
	switch {
	case kind.isClass() && kind.objects[0].class.instance != nil:
		return kind.objects[0].class.instance.value()
	case strings.Contains(kind.ref, "."):
		v.ref = extendRef(kind.ref, "()")
	}

	return v
}

// function creates a closure, and applies its decorators for their effects. Wrappers are assumed to call what they wrap.
func (m *machine) function(n *syntax.Node, owner *object) value {
	fn := &closure{node: n, scope: m.scope, owner: owner}
	v := value{funcs: []*closure{fn}, truth: yes}

	if !m.seen[n] {
		m.seen[n] = true
		m.functions = append(m.functions, fn)
	}

	for _, d := range n.Decorators {
		m.noteDecoratedRoute(d, v)

		code := d.Source
		switch {
		case code == "" || d.Text == "property" || d.Text == "cached_property":
			fn.getter = true
		case code == "staticmethod":
			fn.static = true
		case strings.Contains(code, "validator(") && owner != nil:
			owner.class.validators = append(owner.class.validators, validator{fn, m.evalAll(d.Kids[1:])})
		case d.Op == syntax.Call && d.Kids[0].Text == "wraps" && len(d.Kids) > 1:
			for _, wrapped := range m.eval(d.Kids[1]).funcs {
				fn.wraps = cmp.Or(wrapped.wraps, wrapped)
			}
		case code != "classmethod" && !strings.Contains(code, "cache") && !strings.Contains(code, "contextmanager"):
			m.maybe(func() { m.apply(m.eval(d), &call{node: d, name: d.Text, args: []value{v}}) })
		}
	}

	return v
}

// compilerHelper models the helper functions that TypeScript and bundlers add to their output.
func (m *machine) compilerHelper(c *call) (value, bool) {
	switch c.name {
	case "__importDefault", "__importStar", "__toESM", "_interopRequireDefault", "_interopRequireWildcard":
		return c.arg(0), true
	case "__toCommonJS":
		return m.scope.module.exports.value(), true
	case "__exportStar":
		m.scope.module.include(c.arg(0))
	case "__reExport":
		m.scope.module.include(c.arg(1))
	case "__awaiter", "__async":
		return m.call(m.bound(c.arg(len(c.args)-1), c.arg(0))), len(c.args) > 0
	case "__esm", "__esmMin":
		for _, init := range append(m.valuesOf(c.arg(0)), c.arg(0)) {
			m.maybe(func() { m.call(init) })
		}
	case "__publicField":
		for _, o := range c.arg(0).objects {
			m.setKey(o, c.arg(1), c.arg(2))
		}
	default:
		return value{}, false
	}

	return value{}, true
}

func (m *machine) valuesOf(v value) []value {
	_, items := m.entries(v)
	return items
}

var wrapsHandler = lazyregexp.New(`^(?:with[A-Z]|wrap|trace|instrument)`)

// higherOrder models library functions that call or wrap a function.
func (m *machine) higherOrder(c *call) (value, bool) {
	rest := func(from int) *call {
		return &call{node: c.node, args: c.args[min(from, len(c.args)):], named: c.named}
	}

	wrapped := len(c.self.funcs) > 0
	switch {
	case c.is("promisify", "pify", "newtypedtoolhandler", "newstructuredtoolhandler"), c.ref == "asyncio.run", c.ref == "asyncio.wait_for", c.ref == "Promise.resolve",
		c.ref == "Promise.all", c.ref == "Object.freeze":
		return c.arg(0), true
	case c.name == "bind" && (wrapped || m.isJS()):
		return m.bound(c.self, c.arg(0)), true
	case c.name == "call" && wrapped:
		return m.apply(m.bound(c.self, c.arg(0)), rest(1)), true
	case c.name == "apply" && wrapped:
		return m.call(m.bound(c.self, c.arg(0)), m.items(c.arg(1))...), true
	case c.is("tothread", "runsync", "runinthreadpool"), c.is("submit") && len(c.arg(0).funcs) > 0, c.ref == "anyio.run":
		return m.apply(c.arg(0), rest(1)), true
	case c.is("runinexecutor"):
		return m.apply(c.arg(1), rest(2)), true
	case c.ref == "functools.partial":
		return native(func(later *call) value {
			both := rest(1)
			both.args = slices.Concat(both.args, later.args)

			return m.apply(c.arg(0), both)
		}), true
	case c.name == "then":
		return m.call(c.arg(0), c.self), true
	case c.name == "catch" || c.name == "finally":
		m.callBack(c)
		return c.self, true
	case c.ref == "Promise":
		var results []value

		m.maybe(func() {
			m.call(c.arg(0), native(func(r *call) value { results = append(results, r.arg(0).stamped(m.known)); return value{} }), value{})
		})

		return joinAll(results), true
	case c.ref == "module.createRequire()" && c.arg(0).exact:
		return m.imported(c.arg(0).text), true
	case m.isJS() && m.run == nil && wrapsHandler.MatchString(c.name) && len(c.args) > 0 && len(c.args[len(c.args)-1].funcs) > 0:
		m.callBack(c)
		return c.args[len(c.args)-1], true
	case c.ref == "getattr":
		return m.lookUp(c.arg(0), c.arg(1)), true
	}

	return value{}, false
}

// callBack runs the functions that a library gets, since it will call them at some time.
func (m *machine) callBack(c *call) {
	candidates := append(slices.Clone(c.args), m.valuesOf(c.named)...)

	for _, v := range candidates {
		for _, fn := range v.funcs {
			if m.language() == files.Python && m.run == nil { // Defer the call, because the names that the callback uses may not be defined yet.
				m.pending = append(m.pending, fn)
			} else {
				m.maybe(func() { m.invoke(fn, &call{open: true}) })
			}
		}
	}
}

var commonMethod = lazyregexp.New(`^(?i:get|set|add|has|map|push|pop|join|close|run|start|then|write|read|append|update|items|keys|values|json|text|` +
	`error|info|log|send|split|replace|format|find|filter|delete|connect|test|match|parse|on|emit|next|clear|copy|to_?string|string)$`)

// byName finds the method of an object that is not known, if few classes have one of that name.
func (m *machine) byName(c *call) (value, bool) {
	const most = 3

	methods := m.methods[c.name]
	if len(methods) == 0 || len(methods) > most || len(c.self.objects) > 0 || c.self.shaped || commonMethod.MatchString(c.name) {
		return value{}, false
	}

	if c.ref != "" && c.ref[0] != '?' && !strings.Contains(c.ref, "ontext") {
		return value{}, false
	}

	var fn value

	for _, method := range methods {
		method = m.withInstance(method)
		if c.self.tainted() && method.self != nil {
			own := *method
			own.self = &c.self
			method = &own
		}

		fn.funcs = append(fn.funcs, method)
	}

	return m.apply(fn, c), true
}
