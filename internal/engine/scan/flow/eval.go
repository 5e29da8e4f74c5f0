package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
)

// eval evaluates a node, and passes statements on to execute. It returns an unknown value when step allows no more work.
func (m *machine) eval(n *syntax.Node) value {
	if !m.step() {
		return value{}
	}

	m.nesting++
	defer func() { m.nesting-- }()

	switch n.Op {
	case syntax.String:
		return literal(n.Text)
	case syntax.Number:
		return value{text: n.Text, shaped: true}
	case syntax.Constant:
		v := boolean(n.Text == "true")
		if n.Text == nilRef {
			v.ref = nilRef
		}

		return v
	case syntax.Regexp:
		if strings.Contains(n.Doc, "i") {
			return value{expr: m.compile("(?i)"+n.Text, strings.Contains(n.Doc, "g"))}
		}

		return value{expr: m.compile(n.Text, strings.Contains(n.Doc, "g"))}
	case syntax.Name:
		return m.read(n.Text)
	case syntax.Member:
		return m.member(m.eval(n.Kids[0]), n.Text)
	case syntax.Index:
		return m.index(m.eval(n.Kids[0]), m.evalAll(n.Kids[1:]))
	case syntax.Slice:
		return m.eval(n.Kids[0]).part("slice")
	case syntax.Call:
		return m.evalCall(n)
	case syntax.Concat:
		return concat(m.evalAll(n.Kids)...)
	case syntax.Binary:
		return m.binary(n)
	case syntax.Not:
		return m.eval(n.Kids[0]).not()
	case syntax.List, syntax.Object, syntax.Pair:
		return m.collection(n)
	case syntax.Func:
		return m.function(n, nil)
	case syntax.Class:
		return m.class(n)
	case syntax.Import:
		return m.imported(n.Text)
	default:
		return m.execute(n)
	}
}

func (m *machine) evalAll(nodes []*syntax.Node) []value {
	values := make([]value, len(nodes))
	for i, n := range nodes {
		values[i] = m.eval(n)
	}

	return values
}

func (m *machine) later(n *syntax.Node) func() value { return func() value { return m.eval(n) } }

func (m *machine) read(name string) value {
	c := m.scope.find(name)

	switch {
	case c == nil:
		if v, ok := m.inherited(m.scope.module, name, 0); ok {
			return v
		}

		return value{ref: name}
	case c.frame != m.frame:
		return c.given(m.known).uncertain()
	}

	return c.given(m.known)
}

// execute evaluates a statement: a branch, an assignment, a block, a loop, or a jump. Of any other node, it only evaluates the
// children.
func (m *machine) execute(n *syntax.Node) value {
	switch n.Op {
	case syntax.If:
		then := n.Kids[1]
		otherwise := n.Kids[2]

		condition := m.eval(n.Kids[0])
		m.noteSwitch(n.Kids[0], condition)

		if throws(then) {
			for s, h := range condition.ifFalse {
				s.screened |= h &^ m.known.of(s)
			}
		}

		v := m.either(condition, m.branch(then, condition.when(false)), m.branch(otherwise, condition.when(true)))
		if masks(then) || masks(otherwise) {
			return v.withoutSecrets()
		}

		return v
	case syntax.Assign, syntax.Declare, syntax.Local:
		v := m.eval(n.Kids[1])
		m.bind(n.Op, n.Kids[0], v)

		return v
	case syntax.Block:
		return m.block(n)
	case syntax.Loop:
		m.loop(n)
	case syntax.Collect:
		outer := m.frame.emitted
		collected := &object{list: n.Text == ""}
		m.frame.emitted = collected
		m.eval(n.Kids[0])
		m.frame.emitted = outer

		return collected.value()
	case syntax.Emit:
		m.put(m.frame.emitted, n.Kids[0])
		m.noteGrowth(m.frame.emitted)
	case syntax.Try:
		m.try(n)
	case syntax.Return:
		m.leaveWith(n.Kids[0])
	case syntax.Throw:
		m.thrown = join(m.thrown, m.eval(n.Kids[0]))
		m.ended = left
	case syntax.Break:
		if m.frame.loop != nil {
			m.frame.loop.add(value{}, m.known)
			m.ended = broken
		}
	case syntax.ImportAll:
		m.scope.module.include(m.eval(n.Kids[0]))
	default:
		m.evalAll(n.Kids)
	}

	return value{}
}

// throws reports whether a branch ends with an error.
func throws(n *syntax.Node) bool {
	for n.Op == syntax.Block && len(n.Kids) > 0 {
		n = n.Kids[len(n.Kids)-1]
	}

	return n.Op == syntax.Throw
}

func (m *machine) leaveWith(n *syntax.Node) {
	v := m.eval(n)
	if m.ended != running {
		return
	}

	// An object such as {valid: true} tells the caller which checks have passed.
	if n.Op == syntax.List || n.Op == syntax.Object || (n.Op == syntax.Call && len(v.objects) == 1 && v.objects[0].made == n) {
		v.objects[0].known = m.known
		v.objects[0].returned = true
	}

	m.noteResult(n, v)
	m.waive(m.known, v.ifTrue)
	m.frame.returns.add(v.stamped(m.known), m.known)
	m.ended = left
}

func (m *machine) block(n *syntax.Node) (last value) {
	if n.Text != syntax.Inline {
		outer := m.scope
		m.scope = outer.inner()

		defer func() { m.scope = outer }()
	}

	m.hoist(n)

	for _, statement := range n.Kids {
		last = m.eval(statement)
	}

	return last
}

// hoist declares functions, which code before them can call.
func (m *machine) hoist(block *syntax.Node) {
	for _, n := range block.Kids {
		if n.Op == syntax.Block && n.Text == syntax.Inline && len(n.Kids) == 2 {
			n = n.Kids[0]
		}

		if n.Op == syntax.Declare && n.Kids[1].Op == syntax.Func {
			m.eval(n)
		}
	}
}

func (m *machine) loop(n *syntax.Node) {
	collection := m.eval(n.Kids[1])
	if collection.schema != nil {
		collection = value{}
	}

	keys, items := m.entries(collection)

	switch {
	case n.Text == syntax.Keys || (m.language() == files.Python && collection.isDictionary()):
		items = keys
	case n.Text == syntax.Entries:
		for i := range items {
			items[i] = listOf(keys[i], items[i])
		}
	}

	outer := m.scope
	outerLoop := m.frame.loop

	m.rounds(items, func(item value) {
		known := m.known
		m.scope = outer.inner()
		m.frame.loop = &exits{}

		m.bind(syntax.Declare, n.Kids[0], item)
		m.eval(n.Kids[2])
		m.leave(m.frame.loop, value{})

		// A collection can be empty, so the code after it can run. That does not hold for a switch.
		if m.ended != running && n.Kids[1].Op != syntax.Unknown {
			m.ended = running
			m.known = known
		}
	})

	m.scope = outer
	m.frame.loop = outerLoop
}

func (m *machine) try(n *syntax.Node) {
	outer := m.thrown
	m.thrown = value{}

	body := m.attempt(nil, m.later(n.Kids[0]))
	caught := m.thrown.uncertain().each(func(t *taint) { t.caught = t.secret() })
	m.thrown = outer

	m.merge(body, m.attempt(nil, func() value {
		for _, c := range body.cells { // The error can come after any of the assignments.
			m.set(c, join(c.value, body.writes[c]))
		}

		m.bind(syntax.Declare, n.Kids[1], caught)

		return m.eval(n.Kids[2])
	}))
}

// bind assigns a value to a pattern.
func (m *machine) bind(op syntax.Op, pattern *syntax.Node, v value) {
	switch pattern.Op {
	case syntax.Name:
		switch c := m.scope.find(pattern.Text); {
		case op == syntax.Declare:
			m.declare(m.scope, pattern.Text, v)
		case op == syntax.Local || c == nil:
			m.declare(m.scope.function, pattern.Text, v)
		default:
			m.set(c, v)
		}
	case syntax.Default:
		if fallback := m.eval(pattern.Kids[1]); v.ref == nilRef {
			v = fallback
		} else if v.truth != yes {
			v = join(v, fallback)
		}

		m.bind(op, pattern.Kids[0], v)
	case syntax.Member:
		m.store(pattern, literal(pattern.Text), v)
	case syntax.Index:
		m.store(pattern, m.eval(pattern.Kids[1]), v)
	case syntax.List:
		for i, item := range pattern.Kids {
			isTuple := len(v.objects) > 0 && v.objects[0].tuple
			switch {
			case item.Op == syntax.Spread:
				m.bind(op, item.Kids[0], v.part("slice"))
			case pattern.Text != syntax.Results || isTuple:
				m.bind(op, item, m.item(v, i))
			case i == 0:
				m.bind(op, item, v)
			default:
				m.bind(op, item, value{})
			}
		}
	case syntax.Object:
		m.destructure(op, pattern, v)
	}
}

func (m *machine) destructure(op syntax.Op, pattern *syntax.Node, v value) {
	var taken []string

	for _, field := range pattern.Kids {
		if field.Op == syntax.Pair {
			taken = append(taken, field.Kids[0].Text)
			m.bind(op, field.Kids[1], m.member(v, field.Kids[0].Text))

			continue
		}

		rest := &object{}
		m.spread(rest, v)

		for _, name := range taken {
			m.setField(rest, name, value{})
		}

		m.bind(op, field.Kids[0], rest.value())
	}
}

// binary evaluates a binary operator. && and || evaluate their right side as a branch. Comparisons return what they prove about
// tainted values, and operators that build texts, lists, or paths pass the taints on. Other operators give an unknown value.
func (m *machine) binary(n *syntax.Node) value {
	a := m.eval(n.Kids[0])
	itself := func(t truth) func() value {
		return func() value {
			v := a
			v.truth = t
			if t == no { // A falsy value is empty, so it carries no taints.
				v.taints = nil
				v.objects = nil
			}

			return v
		}
	}

	if n.Text == "&&" || n.Text == "||" {
		m.noteSwitch(n.Kids[0], a)
	}

	switch n.Text {
	case "&&":
		return m.either(a, m.later(n.Kids[1]), itself(no))
	case "||":
		return m.either(a, itself(yes), m.later(n.Kids[1]))
	}

	b := m.eval(n.Kids[1])

	python := m.language() == files.Python
	switch {
	case n.Text == "==":
		return m.equal(a, b)
	case n.Text == "in":
		return m.contains(b, a)
	case n.Text == "+" && python && (a.isList() || b.isList()):
		first := m.items(a)
		return listOf(slices.Concat(first, m.itemsAfter(first, b))...)
	case n.Text == "&" && python && a.tainted():
		return m.sharedCharacters(a, b)
	case n.Text == "&" && python && b.tainted():
		return m.sharedCharacters(b, a)
	case n.Text == "+":
		return concat(a, b)
	case n.Text == "%" && python && a.shaped:
		return m.format(a, &call{args: m.items(b), named: b})
	case n.Text == "/" && python:
		return joinPath([]value{a, b}, true)
	case n.Text == "-" && python && a.flat().tainted() && b.isList() && !b.flat().tainted(): // Nothing is left of a set of allowed values.
		return value{ifFalse: a.flat().checked(everything)}
	case n.Text == "|" && python:
		return m.alternative([]value{a, b})
	case strings.HasPrefix(n.Text, ">") && (b.text == "-1" || b.text == "0"): // This is how code asks whether indexOf found something.
		return value{ifTrue: a.ifTrue, ifFalse: a.ifFalse}
	case n.Text == "<" && b.text == "0":
		return value{ifTrue: a.ifFalse, ifFalse: a.ifTrue}
	}

	return value{}
}
