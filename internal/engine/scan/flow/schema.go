package flow

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// schema says what a value can be. A list has the schema of its items. Methods accept nil, which allows everything.
type schema struct {
	excludes hazard
	about    string
	fields   map[string]*schema
	keys     map[string]string // keys has the names in JSON for the fields of a Go struct.
}

func (s *schema) excluded() hazard {
	if s == nil {
		return 0
	}

	return s.excludes
}

func (s *schema) field(name string) *schema {
	if s == nil || s.excludes == everything {
		return s
	}

	return s.fields[name]
}

func (s *schema) isEmpty() bool { return s == nil || len(s.fields) == 0 }

func (s *schema) key(name string) string {
	if s == nil {
		return name
	}

	return cmp.Or(s.keys[name], name)
}

// and returns a schema with the limits of both.
func (s *schema) and(other *schema) *schema {
	if s == nil || other == nil {
		return cmp.Or(s, other)
	}

	both := &schema{
		excludes: s.excludes | other.excludes,
		about:    cmp.Or(other.about, s.about),
		fields:   map[string]*schema{},
		keys:     s.keys,
	}
	maps.Copy(both.fields, s.fields)
	maps.Copy(both.fields, other.fields)

	return both
}

// enforce records that the code has validated arguments with a schema.
func (m *machine) enforce(v value, s *schema) {
	for _, t := range v.taints {
		switch {
		case t.secret() || s == nil:
		case len(s.fields) > 0:
			t.source.schema = t.source.schema.and(s)
		default:
			m.learn(facts{t.source: s.excludes})
		}
	}

	for _, o := range v.objects {
		for _, key := range o.keys {
			m.enforce(o.fields[key].derived(), s.field(key))
		}
	}
}

var harmlessType = lazyregexp.New(`^(?:u?int\d*|float\d*|bool|number|integer|boolean|bigint|enum|nativeenum|literal|picklist|nil|null|date|datetime|` +
	`date-time|time|` +
	`timedelta|duration|decimal|uuid\d?|guid|cuid2?|ulid|nanoid|(?:strict|positive|nonnegative|con)(?:int|float|bool)|ipv[46]|ip|alphanum|hex)$`)

func isHarmlessType(name string) bool {
	return harmlessType.MatchString(strings.ToLower(name[strings.LastIndexByte(name, '.')+1:]))
}

// schemaOf understands schemas of Zod and its like, JSON Schema, and the types of Python and Go.
func (m *machine) schemaOf(v value) *schema {
	const cost = maxNesting / 50 // A schema can contain itself.

	m.nesting += cost
	defer func() { m.nesting -= cost }()

	kind := v.get("type")
	switch {
	case m.nesting > maxNesting/2 || !m.step():
		return nil
	case v.schema != nil:
		return v.schema
	case v.isClass():
		return m.classSchema(v.objects[0])
	case v.isList():
		return m.alternative(m.items(v)).schema
	case len(v.objects) == 0:
		return &schema{excludes: everything.onlyIf(isHarmlessType(v.ref))}
	case kind.shaped || (v.get("properties", "enum", "anyOf").objects != nil && kind.schema == nil):
		return m.jsonSchema(v)
	}

	s := &schema{fields: map[string]*schema{}}
	for _, key := range v.objects[0].keys {
		s.fields[key] = m.schemaOf(v.get(key))
	}

	return s
}

func (m *machine) jsonSchema(v value) *schema {
	s := &schema{about: v.get("description").text}

	_, listed := v.field("enum", "const")
	if listed || isHarmlessType(v.get("type").text) || isHarmlessType(v.get("format").text) {
		s.excludes = everything
	}

	s.excludes |= m.patternExcludes(v.get("pattern"), false)

	if properties := v.get("properties"); len(properties.objects) > 0 {
		s.fields = map[string]*schema{}
		for _, key := range properties.objects[0].keys {
			s.fields[key] = m.schemaOf(properties.get(key))
		}
	}

	if inner, ok := v.field("items", "anyOf", "oneOf"); ok {
		return m.schemaOf(inner).and(s)
	}

	return s
}

// fromJSON turns a schema that the running server has listed into a value.
func (m *machine) fromJSON(data json.RawMessage) value {
	var convert func(any) value

	convert = func(x any) value {
		o := &object{}

		switch x := x.(type) {
		case string:
			return literal(x)
		case []any:
			for _, item := range x {
				o.list = true
				o.add(convert(item))
			}
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(x)) {
				m.setField(o, key, convert(x[key]))
			}
		}

		return o.value()
	}

	var decoded any

	_ = json.Unmarshal(data, &decoded) // Without a valid schema, everything is possible.

	return convert(decoded)
}

func (m *machine) patternExcludes(pattern value, start bool) hazard {
	if pattern.expr == nil && !pattern.shaped {
		return 0
	}

	scratch := &source{run: &run{}}

	return m.match(pattern, from(scratch), start, false).ifTrue[scratch]
}

// alternative returns the schema of a value that has one of several types.
func (m *machine) alternative(types []value) value {
	either := &schema{excludes: everything, fields: map[string]*schema{}}

	for _, v := range types {
		s := cmp.Or(m.schemaOf(v), &schema{})
		either.excludes = either.excludes & s.excludes
		either.about = cmp.Or(either.about, s.about)
		maps.Copy(either.fields, s.fields)
	}

	return value{schema: either}
}

// annotation returns the schema for a generic type of Python, or nil if the subscript is none.
func (m *machine) annotation(generic value, args []value) *schema {
	if m.language() != files.Python || len(generic.taints) > 0 {
		return nil
	}

	switch strings.ToLower(generic.ref[strings.LastIndexByte(generic.ref, '.')+1:]) {
	case "literal":
		return &schema{excludes: everything}
	case "optional", "union", "list", "set", "sequence", "tuple":
		return m.alternative(args).schema
	case "annotated":
		s := m.schemaOf(args[0])
		for _, v := range args[1:] {
			s = s.and(cmp.Or(v.schema, &schema{about: v.text}))
		}

		return s
	}

	return nil
}

// validator is a method of a Pydantic model.
type validator struct {
	fn     *closure
	fields []value
}

// schemaFromCheck runs a check of the scanned code with a made-up argument, and returns the limits of the values that pass it.
func (m *machine) schemaFromCheck(check func(v value) value, mustBeTrue bool) *schema {
	scratch := &source{run: &run{}}

	o := m.attempt(nil, func() value { return check(from(scratch)) })
	if mustBeTrue {
		o.known = o.known.and(o.value.ifTrue)
	}

	s := &schema{excludes: o.known[scratch], fields: map[string]*schema{}}
	for name, field := range scratch.children {
		s.fields[name] = &schema{excludes: o.known[field]}
	}

	if !mustBeTrue && len(o.value.taints) == 1 { // It returns a cleaned value.
		s.excludes |= everything &^ o.value.taints[0].hazards
	}

	return s
}

// stricter adds the limits of a check to a schema, and to its fields.
func (s *schema) stricter(check *schema) *schema {
	for name, field := range check.fields {
		check.fields[name] = s.field(name).and(field)
	}

	return s.and(check)
}

var jsonTag = lazyregexp.New(`json:"([^",]+)`)

func (m *machine) classSchema(o *object) *schema {
	c := o.class
	if c.schema != nil {
		return c.schema
	}

	s := &schema{fields: map[string]*schema{}, keys: map[string]string{}}
	c.schema = s
	if o.derives("Enum") {
		s.excludes = everything
		return s
	}

	for _, base := range c.bases {
		if base.isClass() {
			maps.Copy(s.fields, m.classSchema(base.objects[0]).fields)
		}
	}

	outer := m.scope
	m.scope = c.scope

	for _, member := range c.node.Kids[1:] {
		if name := member.Kids[0].Text; member.Type != nil {
			field := m.schemaOf(m.eval(member.Type)).and(o.value().get(name).schema)

			if tag := jsonTag.FindStringSubmatch(member.Doc); tag != nil {
				s.keys[name] = tag[1]
				name = tag[1]
				field = field.and(&schema{about: member.Doc})
			}

			s.fields[name] = field
		}
	}

	for _, v := range c.validators {
		names := slices.DeleteFunc(slices.Clone(v.fields), func(name value) bool { return !name.exact })
		check := m.schemaFromCheck(func(x value) value {
			if len(names) == 0 { // It checks the whole model.
				return m.invoke(v.fn, &call{args: []value{x}})
			}

			return m.invoke(v.fn, &call{args: []value{o.value(), x}})
		}, false)

		for _, name := range names {
			s.fields[name.text] = s.fields[name.text].and(check)
		}

		if len(names) == 0 {
			s.fields = s.stricter(check).fields
		}
	}

	m.scope = outer

	return s
}

var builder = lazyregexp.New(`^(?:zod|z\d*\b|external_exports|exports_external|valibot|joi|yup|@sinclair/typebox)|^[^(]*\.(?:zod|z)\.`)

// schemaCall models the functions that build schemas, and those that validate with them.
func (m *machine) schemaCall(c *call) (value, bool) {
	first := c.arg(0)
	s := c.self.schema

	switch {
	case c.is("parse", "parseasync", "safeparse", "safeparseasync", "validate") && s != nil, c.is("modelvalidate", "parseobj") && c.self.isClass():
		return m.validated(c), true
	case c.is("zodtojsonschema", "tojsonschema"):
		return first, true
	case c.is("modeljsonschema", "schema") && c.self.isClass():
		return c.self, true
	case c.is("field", "constr", "stringconstraints", "conint", "confloat") && m.language() == files.Python:
		v := join(c.named.get("default"), first).uncertain()
		if factory, ok := c.option("default_factory"); ok {
			v = m.call(factory)
		}

		v.schema = &schema{about: c.named.get("description").text, excludes: m.patternExcludes(c.named.get("pattern", "regex"), false)}
		v.schema.excludes |= everything.onlyIf(isHarmlessType(c.name))

		return v, true
	case c.is("aftervalidator", "beforevalidator"):
		return value{schema: m.schemaFromCheck(func(v value) value { return m.call(first, v) }, false)}, true
	case m.language() == files.Go:
		return m.goSchema(c)
	case !m.isJS() || (s == nil && !builder.MatchString(c.ref)):
		return value{}, false
	}

	s = cmp.Or(s, &schema{})
	switch {
	case isHarmlessType(c.name):
		s = s.and(&schema{excludes: everything})
	case c.is("object", "strictobject", "looseobject", "array", "extend", "merge", "optional", "nullable", "pipe") && len(c.args) > 0:
		s = s.and(m.schemaOf(first))
	case c.is("preprocess"):
		s = cmp.Or(m.schemaOf(c.arg(1)), s)
	case c.is("union", "discriminatedunion"):
		s = m.alternative(m.items(c.arg(max(0, len(c.args)-1)))).schema
	case c.is("or"):
		s = m.alternative([]value{c.self, first}).schema
	case c.is("describe"):
		s = s.and(&schema{about: first.text})
	case c.is("regex", "pattern", "matches"):
		s = s.and(&schema{excludes: m.patternExcludes(first, false)})
	case c.is("url", "email"):
		s = s.and(&schema{excludes: dash | (everything &^ (singleQuote | host)).onlyIf(c.is("email"))})
	case c.is("startswith"):
		s = s.stricter(m.schemaFromCheck(func(v value) value { return m.startsWith(v, first) }, true))
	case c.is("refine", "transform", "superrefine"):
		s = s.stricter(m.schemaFromCheck(func(v value) value { return m.call(first, v, m.refinement()) }, c.is("refine")))
	}

	return value{schema: s}, true
}

func (m *machine) validated(c *call) value {
	v := c.arg(0)
	m.enforce(v, m.schemaOf(c.self))

	v = v.given(m.known)
	if !c.is("safeparse", "safeparseasync", "validate") {
		return v
	}

	result := &object{}
	m.setField(result, "data", v)
	m.setField(result, "value", v)

	return result.value()
}

// goSchema models the options with which mcp-go describes a tool.
func (m *machine) goSchema(c *call) (value, bool) {
	s := &schema{}
	for _, option := range c.args {
		s = s.and(option.schema)
	}

	name := c.arg(0)
	switch c.ref {
	case "mcp.Description", "mcp.WithDescription":
		s.about = name.text
	case "mcp.Enum":
		s.excludes = everything
	case "mcp.Pattern":
		s.excludes = m.patternExcludes(name, false)
	case "mcp.WithString", "mcp.WithNumber", "mcp.WithBoolean", "mcp.WithArray", "mcp.WithObject":
		s = &schema{fields: map[string]*schema{name.text: s}}
	case "mcp.NewTool":
		tool := &object{}
		m.setField(tool, "Name", name)
		m.setField(tool, "Description", literal(s.about))
		m.setField(tool, "InputSchema", value{schema: s})

		return tool.value(), true
	default:
		return value{}, false
	}

	return value{schema: s}, true
}

// decode models reading JSON into the variable that is the last argument.
func (m *machine) decode(c *call, v value) {
	if len(c.args) == 0 || len(c.node.Kids) < 2 {
		return
	}

	if target := c.args[len(c.args)-1]; len(target.objects) > 0 && target.objects[0].of != nil {
		m.enforce(v, m.classSchema(target.objects[0].of))
	}

	m.bind(syntax.Assign, c.node.Kids[len(c.node.Kids)-1], v.each(func(t *taint) { t.before, t.after = "", "" }))
}
