package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

type class struct {
	node        *syntax.Node
	scope       *scope
	bases       []value
	instance    *object // instance is the first one.
	showsFields bool

	schema     *schema
	validators []validator
}

var dataClass = lazyregexp.New(`BaseModel|BaseSettings|dataclass|NamedTuple|TypedDict`)

func (m *machine) class(n *syntax.Node) value {
	o := &object{class: &class{node: n, scope: m.scope, showsFields: m.language() != files.Python}}

	for _, base := range append(slices.Clone(n.Kids[0].Kids), n.Decorators...) {
		v := m.eval(base)
		o.class.bases = append(o.class.bases, v)
		o.class.showsFields = o.class.showsFields || dataClass.MatchString(v.ref)
	}

	for _, member := range n.Kids[1:] {
		name := member.Kids[0].Text
		kind := member.Kids[1]

		switch {
		case kind.Op == syntax.Func:
			m.adopt(o, name, m.function(kind, o))
		case name == "__repr__" || name == "__str__":
		case o.derives("BaseSettings") && secretName(name):
			m.setField(o, name, m.secretValue(strings.ToUpper(name)))
		case kind.Op != syntax.Unknown && !(m.isJS() && readsThis(kind)):
			m.setField(o, name, m.eval(kind))
		}
	}

	m.classes = append(m.classes, o)

	return o.value()
}

// readsThis reports whether the value of a field needs an instance. A function in it only does when it is called.
func readsThis(n *syntax.Node) bool {
	if n.Op == syntax.Name {
		return n.Text == "this"
	}

	return n.Op != syntax.Func && slices.ContainsFunc(n.Kids, readsThis)
}

// adopt makes functions methods of a class.
func (m *machine) adopt(o *object, name string, v value) {
	for _, fn := range v.funcs {
		if fn.node != nil && fn.owner == nil {
			fn.owner = o
		}

		if fn.node != nil && !slices.ContainsFunc(m.methods[name], func(other *closure) bool { return other.node == fn.node }) {
			m.methods[name] = append(m.methods[name], fn)
		}
	}

	if slices.Contains([]string{"__repr__", "__str__", "toJSON", "String", "MarshalJSON", "LogValue"}, name) {
		o.class.showsFields = false
	}

	m.setField(o, name, v)
}

// derives reports whether the name of a library's class among the bases has a word.
func (o *object) derives(word string) bool {
	for depth := 0; o != nil && o.class != nil && depth < maxCalls; depth++ {
		bases := o.class.bases
		o = nil

		for _, base := range bases {
			if strings.Contains(base.ref, word) {
				return true
			}

			if len(base.objects) > 0 {
				o = base.objects[0]
			}
		}
	}

	return false
}

func (m *machine) baseField(c *class, self value, name string, depth int) (value, bool) {
	for _, base := range c.bases {
		for _, o := range base.objects {
			m.charge(1)

			if m.steps > maxSteps {
				break
			}

			if v, ok := m.fieldOf(o, self, name, depth); ok {
				return v, true
			}
		}
	}

	return value{}, false
}

// bound ties methods to their object, and calls getters.
func (m *machine) bound(v, self value) value {
	if len(v.funcs) == 0 {
		return v
	}

	v.funcs = slices.Clone(v.funcs)

	for i, fn := range v.funcs {
		isClass := len(self.objects) > 0 && self.objects[0].class != nil
		if fn.node == nil || fn.self != nil || fn.static || (!fn.scope.isJS() && (fn.owner == nil || (isClass && !fn.takesClass()))) {
			continue
		}

		method := *fn
		method.self = &self
		v.funcs[i] = &method

		if fn.getter {
			return m.invoke(&method, &call{})
		}
	}

	return v
}

func (s *scope) isJS() bool {
	return s.module.language != files.Python && s.module.language != files.Go
}

func (fn *closure) takesClass() bool { return fn.node.Kids[0].Text == "cls" }

// instantiateAny instantiates each class that a value can be, as after a lookup in a table.
func (m *machine) instantiateAny(classes value, c *call) value {
	const most = 8

	var instances []value

	for _, o := range classes.objects[:min(len(classes.objects), most)] {
		if o.class != nil && m.ended == running {
			instances = append(instances, m.instantiate(o, c))
		}
	}

	return joinAll(instances)
}

func (m *machine) instantiate(o *object, c *call) value {
	if o.derives("Enum") { // Any other value is an error.
		m.learn(c.arg(0).checked(everything))
		return value{}
	}

	instance := &object{of: o, made: c.node}
	self := instance.value()

	if o.class.instance == nil {
		o.class.instance = instance
	}

	m.initialize(o, self, 0)

	constructor := "__init__"
	if o.class.scope.isJS() {
		constructor = "constructor"
	}

	message := c.args

	if init, ok := m.fieldOf(o, self, constructor, 0); ok {
		// An error with its own constructor keeps objects in fields, and not in its message.
		message = slices.DeleteFunc(slices.Clone(message), func(v value) bool { return len(v.objects) > 0 })

		m.apply(init, c)
	} else {
		m.fill(o, instance, c)
	}

	if o.isError() {
		instance.add(message...)
	}

	m.define(self)
	self.truth = yes

	return self
}

func (o *object) isError() bool { return o.derives("Error") || o.derives("Exception") }

// messages returns what a client gets of thrown values.
func messages(thrown value) value {
	all := thrown
	all.objects = nil

	for _, o := range thrown.objects {
		if o.of != nil && o.of.isError() {
			all = join(all, joinAll(o.items))
		} else {
			all = join(all, o.value())
		}
	}

	return all
}

// initialize sets the fields of JavaScript that can refer to the instance.
func (m *machine) initialize(o *object, self value, depth int) {
	if !o.class.scope.isJS() || depth > maxCalls {
		return
	}

	if base := o.class.bases[0]; len(base.objects) > 0 && base.objects[0].class != nil {
		m.initialize(base.objects[0], self, depth+1)
	}

	outer := m.scope
	m.scope = o.class.scope.inner()
	m.declare(m.scope, "this", self)

	for _, member := range o.class.node.Kids[1:] {
		if kind := member.Kids[1]; kind.Op != syntax.Func && strings.Contains(kind.Source, "this") {
			m.setField(self.objects[0], member.Kids[0].Text, m.eval(kind))
		} else if field := o.value().get(member.Kids[0].Text); len(field.funcs) == 0 {
			m.setField(self.objects[0], member.Kids[0].Text, field)
		}
	}

	m.scope = outer
}

// fill models the constructor of a struct, a data class, or a model.
func (m *machine) fill(o, instance *object, c *call) {
	if o.class.scope.isJS() {
		return
	}

	position := 0

	for _, member := range o.class.node.Kids[1:] {
		name := member.Kids[0].Text
		if member.Type == nil {
			continue
		}

		if position < len(c.args) {
			m.setField(instance, name, c.args[position])
		} else if v, ok := o.value().field(name); ok && (len(c.named.objects) == 0 || !c.named.objects[0].spread.tainted()) {
			m.setField(instance, name, v)
		}

		position++
	}

	m.spread(instance, c.named)

	for _, member := range o.class.node.Kids[1:] {
		if name := member.Kids[0].Text; strings.Contains(member.Type.Code(), "SecretStr") {
			m.setField(instance, name, secretStrValue(instance.value().get(name)))
		}
	}

	if o.derives("BaseModel") {
		s := m.classSchema(o)
		m.enforce(instance.spread, s)

		for _, key := range instance.keys {
			m.learn(instance.fields[key].checked(s.field(key).excluded()))
		}
	}

	if instance.spread.tainted() { // The arguments replace the defaults of the class.
		for _, member := range o.class.node.Kids[1:] {
			if _, given := c.named.field(member.Kids[0].Text); member.Type != nil && !given {
				m.setField(instance, member.Kids[0].Text, m.member(instance.spread, member.Kids[0].Text))
			}
		}
	}

	if after, ok := m.fieldOf(o, instance.value(), "__post_init__", 0); ok {
		m.apply(after, &call{})
	}
}

// withInstance binds a method that the code has not called.
func (m *machine) withInstance(fn *closure) *closure {
	if fn.owner == nil || fn.self != nil || fn.static {
		return fn
	}

	if fn.owner.class.instance == nil {
		m.maybe(func() { m.instantiate(fn.owner, &call{open: true}) })
	}

	method := *fn
	self := value{}
	if fn.owner.class.instance != nil {
		self = fn.owner.class.instance.value()
	}

	method.self = &self

	return &method
}

// super returns the bases of the class whose method is running, with their methods bound to the instance.
func (m *machine) super(name string) value {
	fn := m.frame.fn
	if fn == nil || fn.owner == nil || fn.self == nil {
		return value{}
	}

	v, _ := m.baseField(fn.owner.class, *fn.self, name, 0)

	return v
}
