package syntax

import "strings"

// javascript lowers a JavaScript or TypeScript tree. It ignores TypeScript's types, which are not enforced at run time.
func javascript(t *tree) *Node {
	if t == nil {
		return t.node(Unknown, "")
	}

	for _, lower := range []func(*tree) *Node{jsValue, jsOperation, jsStatement, jsDeclaration} {
		if n := lower(t); n != nil {
			return n
		}
	}

	return t.node(Unknown, "", each(t.kids, javascript)...)
}

// jsValue lowers names, literals, patterns, functions, and classes. It returns nil for other kinds of trees.
func jsValue(t *tree) *Node {
	switch t.kind {
	case "identifier", "this", "super", "shorthand_property_identifier_pattern":
		return t.node(Name, t.text)
	case "string":
		return t.node(String, unquote(t.text))
	case "string_fragment", "escape_sequence":
		return t.node(String, unescape(t.text))
	case "template_string":
		return t.node(Concat, "", each(t.kids, javascript)...)
	case "number":
		return t.node(Number, t.text)
	case "true", "false":
		return t.node(Constant, t.kind)
	case "null", "undefined":
		return t.node(Constant, "nil")
	case "regex":
		n := t.node(Regexp, t.get("pattern").String())
		n.Doc = t.get("flags").String()

		return n
	case "array", "array_pattern":
		return t.node(List, "", each(t.kids, javascript)...)
	case "object", "object_pattern", "enum_body":
		return t.node(Object, "", each(t.kids, jsProperty)...)
	case "spread_element", "rest_pattern":
		return t.node(Spread, "", javascript(t.kid(0)))
	case "assignment_pattern", "object_assignment_pattern":
		return t.node(Default, "", javascript(t.get("left")), javascript(t.get("right")))
	case "required_parameter", "optional_parameter":
		if t.get("value") != nil {
			return t.node(Default, "", javascript(t.get("pattern")), javascript(t.get("value")))
		}

		return javascript(t.get("pattern"))
	case "function", "function_expression", "generator_function", "arrow_function":
		return jsFunction(t)
	case "class":
		return jsClass(t)
	}

	return nil
}

func jsProperty(t *tree) *Node {
	key := t.get("key", "name", "property", "left")

	var value *Node

	switch t.kind {
	case "spread_element", "rest_pattern":
		return javascript(t)
	case "shorthand_property_identifier", "shorthand_property_identifier_pattern":
		return t.pair(t.text, t.node(Name, t.text))
	case "object_assignment_pattern":
		value = javascript(t)
	case "method_definition":
		value = jsFunction(t)
		if strings.HasPrefix(t.text, "get ") {
			value.Decorators = []*Node{t.node(Name, "property")}
		}
	default:
		value = javascript(t.get("value"))
	}

	if key.is("string", "computed_property_name") {
		return t.node(Pair, "", javascript(key), value)
	}

	return t.pair(key.String(), value)
}

func jsFunction(t *tree) *Node {
	params := append(t.all("parameter"), t.get("parameters").children()...)
	body := javascript(t.get("body"))
	if !t.get("body").is("statement_block") {
		body = t.node(Return, "", body)
	}

	n := t.node(Func, t.get("name").String())
	start := t.node(Block, Inline)

	for _, p := range params {
		name := p.get("pattern").String()
		if name != "this" {
			n.Kids = append(n.Kids, javascript(p))
		}

		if p.get("accessibility_modifier") != nil || strings.HasPrefix(p.text, "readonly ") {
			start.Kids = append(start.Kids, p.node(Assign, "", p.node(Member, name, p.node(Name, "this")), p.node(Name, name)))
		}
	}

	start.Kids = append(start.Kids, body)
	n.Kids = append(n.Kids, start)

	return n
}

func jsClass(t *tree) *Node {
	base := t.get("class_heritage").kid(0)
	if base.is("extends_clause") {
		base = base.kid(0)
	}

	n := t.node(Class, t.get("name").String(), t.node(List, "", javascript(base)))
	n.Kids = append(n.Kids, each(t.get("body").all("method_definition", "field_definition", "public_field_definition"), jsProperty)...)

	return n
}

// jsOperation lowers member accesses, calls, operators, and assignments. It returns nil for other kinds of trees.
func jsOperation(t *tree) *Node {
	get := func(names ...string) *Node { return javascript(t.get(names...)) }

	switch t.kind {
	case "member_expression":
		return t.node(Member, t.get("property").String(), get("object"))
	case "subscript_expression":
		return t.node(Index, "", get("object"), get("index"))
	case "call_expression", "new_expression":
		callee := t.get("function", "constructor")
		args := t.get("arguments")

		switch {
		case args.is("template_string"): // A tag gets the values apart from the text.
			return t.node(Unknown, "", javascript(args))
		case args.kid(0).is("string") && (callee.is("import") || strings.TrimLeft(callee.String(), "_") == "require"):
			return t.node(Import, unquote(args.kid(0).text))
		}

		return t.node(Call, "", append([]*Node{javascript(callee)}, each(args.children(), javascript)...)...)
	case "binary_expression":
		return t.binary(t.get("operator").String(), get("left"), get("right"))
	case "unary_expression":
		switch t.get("operator").String() {
		case "!":
			return t.node(Not, "", get("argument"))
		case "typeof":
			return t.node(Call, "", t.node(Name, "typeof"), get("argument"))
		case "void":
			return t.node(Block, Inline, get("argument"), t.node(Constant, "nil"))
		case "delete":
			return t.node(Assign, "", get("argument"), t.node(Constant, "nil"))
		case "-":
			return t.node(Number, t.text)
		}
	case "ternary_expression":
		return t.node(If, "", get("condition"), get("consequence"), get("alternative"))
	case "assignment_expression":
		return t.node(Assign, "", get("left"), get("right"))
	case "augmented_assignment_expression":
		left := get("left")
		return t.node(Assign, "", left, t.binary(strings.TrimSuffix(t.get("operator").String(), "="), left, get("right")))
	case "sequence_expression":
		return t.node(Block, Inline, each(t.kids, javascript)...)
	case "await_expression", "yield_expression", "parenthesized_expression", "as_expression", "satisfies_expression", "non_null_expression",
		"template_substitution", "computed_property_name", "expression_statement", "else_clause", "finally_clause":
		return javascript(t.kid(0))
	case "type_assertion", "labeled_statement":
		return javascript(t.kid(-1))
	}

	return nil
}

// jsStatement lowers blocks, branches, loops, and jumps. It returns nil for other kinds of trees.
func jsStatement(t *tree) *Node {
	get := func(names ...string) *Node { return javascript(t.get(names...)) }

	switch t.kind {
	case "program", "statement_block":
		return t.node(Block, "", each(t.kids, javascript)...)
	case "if_statement":
		return t.node(If, "", get("condition"), get("consequence"), get("alternative"))
	case "for_in_statement":
		n := t.node(Loop, "", get("left"), get("right"), get("body"))
		if t.get("operator").String() == "in" {
			n.Text = Keys
		}

		return n
	case "for_statement", "while_statement":
		return t.node(Block, "", get("initializer"), t.repeat(get("condition"), get("body")))
	case "do_statement":
		return t.once(get("condition"), get("body"))
	case "try_statement":
		handler := t.node(Throw, "", t.node(Name, "catch"))
		caught := handler.Kids[0]

		if h := t.get("handler"); h != nil {
			caught = javascript(h.get("parameter"))
			handler = javascript(h.get("body"))
		}

		return t.node(Block, Inline, t.node(Try, "", get("body"), caught, handler), get("finalizer"))
	case "switch_statement":
		var (
			clauses []clause
			labels  []*Node
		)

		for _, c := range t.get("body").children() {
			labels = append(labels, each(c.all("value"), javascript)...)
			if c.is("switch_default") {
				labels = nil
			}

			if body := c.all("body"); body != nil {
				clauses = append(clauses, clause{labels, each(body, javascript)})
				labels = nil
			}
		}

		return t.choose(get("value"), clauses)
	case "return_statement":
		if len(t.kids) == 0 {
			return t.node(Return, "", t.node(Constant, "nil"))
		}

		return t.node(Return, "", javascript(t.kid(0)))
	case "throw_statement":
		return t.node(Throw, "", javascript(t.kid(0)))
	case "break_statement", "continue_statement":
		return t.node(Break, "")
	case "interface_declaration", "type_alias_declaration", "ambient_declaration", "function_signature":
		return t.node(Unknown, "")
	}

	return nil
}

func jsDeclaration(t *tree) *Node {
	name := t.get("name").String()

	switch t.kind {
	case "lexical_declaration", "variable_declaration":
		op := map[string]Op{"lexical_declaration": Declare, "variable_declaration": Local}[t.kind]

		return t.node(Block, Inline, each(t.all("variable_declarator"), func(d *tree) *Node {
			return d.node(op, "", javascript(d.get("name")), javascript(d.get("value")))
		})...)
	case "function_declaration", "generator_function_declaration":
		return t.declare(Declare, name, jsFunction(t))
	case "class_declaration", "abstract_class_declaration":
		return t.declare(Declare, name, jsClass(t))
	case "enum_declaration":
		return t.declare(Declare, name, javascript(t.get("body")))
	case "import_statement":
		return jsImport(t)
	case "export_statement":
		return jsExport(t)
	}

	return nil
}

func jsImport(t *tree) *Node {
	module := t.node(Import, unquote(t.get("source").String()))
	n := t.node(Block, Inline, module)

	if c := t.get("import_require_clause"); c != nil {
		return t.declare(Declare, c.kid(0).String(), t.node(Import, unquote(c.get("source").String())))
	}

	for _, c := range t.get("import_clause").children() {
		switch c.kind {
		case "identifier":
			n.Kids = append(n.Kids, c.declare(Declare, c.text, c.node(Member, "default", module)))
		case "namespace_import":
			n.Kids = append(n.Kids, c.declare(Declare, c.kid(0).String(), module))
		default:
			for _, s := range c.kids {
				n.Kids = append(n.Kids, s.declare(Declare, s.kid(-1).String(), s.node(Member, s.kid(0).String(), module)))
			}
		}
	}

	return n
}

// jsExport only has to name things, since the analysis treats every name of a module as exported.
func jsExport(t *tree) *Node {
	module := t.node(Import, unquote(t.get("source").String()))

	if d := t.get("declaration"); d != nil {
		if !strings.HasPrefix(t.text, "export default") {
			return javascript(d)
		}

		return t.node(Block, Inline, javascript(d), t.declare(Declare, "default", t.node(Name, d.get("name").String())))
	}

	switch {
	case t.get("value") != nil:
		return t.declare(Declare, "default", javascript(t.get("value")))
	case t.get("namespace_export") != nil:
		return t.declare(Declare, t.get("namespace_export").kid(0).String(), module)
	case t.get("export_clause") == nil:
		return t.node(ImportAll, "", module)
	}

	return t.node(Block, Inline, each(t.get("export_clause").kids, func(s *tree) *Node {
		value := s.node(Name, s.kid(0).String())
		if module.Text != "" {
			value = s.node(Member, value.Text, module)
		}

		return s.declare(Declare, s.kid(-1).String(), value)
	})...)
}
