package syntax

import "strings"

// python translates one function or module.
type python struct {
	outer map[string]bool // outer has the names that are declared global or nonlocal.
}

// lower translates a tree-sitter node into the common language. value, operation, statement, and declaration each handle one
// group of node kinds, and return nil for the others. A kind that none handles becomes Unknown, but its children are still
// translated, so the analysis sees the calls in them.
func (p *python) lower(t *tree) *Node {
	if t == nil {
		return t.node(Unknown, "")
	}

	for _, lower := range []func(*tree) *Node{p.value, p.operation, p.statement, p.declaration} {
		if n := lower(t); n != nil {
			return n
		}
	}

	return t.node(Unknown, "", each(t.kids, p.lower)...)
}

// value lowers names, literals, collections, comprehensions, and lambdas. It returns nil for other kinds of trees.
func (p *python) value(t *tree) *Node {
	switch t.kind {
	case "identifier":
		return t.node(Name, t.text)
	case "string":
		return p.text(t)
	case "concatenated_string":
		return t.node(Concat, "", each(t.kids, p.lower)...)
	case "integer", "float", "unary_operator":
		return t.node(Number, t.text)
	case "true", "false":
		return t.node(Constant, t.kind)
	case "none":
		return t.node(Constant, "nil")
	case "list", "tuple", "set", "expression_list", "pattern_list", "tuple_pattern", "list_pattern":
		return t.node(List, "", each(t.kids, p.lower)...)
	case "dictionary":
		return t.node(Object, "", each(t.kids, p.lower)...)
	case "pair":
		return t.node(Pair, "", p.lower(t.get("key")), p.lower(t.get("value")))
	case "keyword_argument":
		return t.pair(t.get("name").String(), p.lower(t.get("value")))
	case "list_splat", "list_splat_pattern":
		return t.node(Spread, "", p.lower(t.kid(0)))
	case "dictionary_splat", "dictionary_splat_pattern":
		return t.node(Spread, "**", p.lower(t.kid(0)))
	case "list_comprehension", "set_comprehension", "generator_expression", "dictionary_comprehension":
		body := t.node(Emit, "", p.lower(t.get("body")))

		for i := len(t.kids) - 1; i > 0; i-- {
			if c := t.kids[i]; c.is("if_clause") {
				body = c.node(If, "", p.lower(c.kid(0)), body, c.node(Unknown, ""))
			} else {
				body = c.node(Loop, "", p.lower(c.get("left")), p.lower(c.get("right")), body)
			}
		}

		if t.is("dictionary_comprehension") {
			return t.node(Collect, Entries, body)
		}

		return t.node(Collect, "", body)
	case "lambda":
		return p.function(t)
	}

	return nil
}

func (p *python) text(t *tree) *Node {
	n := t.node(Concat, "")
	prefix := strings.ToLower(t.get("string_start").String())

	for _, part := range t.all("string_content", "interpolation") {
		if part.is("interpolation") {
			value := p.lower(part.kid(0))
			if part.get("type_conversion").String() == "!r" {
				value = part.node(Call, "", part.node(Name, "repr"), value)
			}

			n.Kids = append(n.Kids, value)

			continue
		}

		text := part.text
		if !strings.Contains(prefix, "r") {
			text = unescape(text)
		}

		if strings.Contains(prefix, "f") {
			text = strings.ReplaceAll(strings.ReplaceAll(text, "{{", "{"), "}}", "}")
		}

		n.Kids = append(n.Kids, part.node(String, text))
	}

	if len(n.Kids) == 1 && n.Kids[0].Op == String {
		return n.Kids[0]
	}

	return n
}

// operation lowers member accesses, calls, operators, and assignments. It returns nil for other kinds of trees.
func (p *python) operation(t *tree) *Node {
	get := func(names ...string) *Node { return p.lower(t.get(names...)) }

	switch t.kind {
	case "dotted_name":
		n := p.lower(t.kid(0))
		for _, name := range t.kidsFrom(1) {
			n = t.node(Member, name.String(), n)
		}

		return n
	case "attribute", "member_type":
		if len(t.kids) == 1 {
			return p.lower(t.kid(0))
		}

		return t.node(Member, t.kid(-1).String(), p.lower(t.kid(0)))
	case "subscript":
		if t.get("slice") != nil {
			return t.node(Slice, "", get("value"))
		}

		n := t.node(Index, "", get("value"), p.lower(t.kid(1)))
		n.Kids = append(n.Kids, each(t.kidsFrom(2), p.lower)...)

		return n
	case "generic_type":
		args := t.get("type_parameter")
		n := t.node(Index, "", p.lower(t.kid(0)), p.lower(args.kid(0)))
		n.Kids = append(n.Kids, each(args.kidsFrom(1), p.lower)...)

		return n
	case "union_type", "union_pattern":
		return t.binary("|", p.lower(t.kid(0)), p.lower(t.kid(-1)))
	case "call":
		args := append(t.all("generator_expression"), t.get("argument_list").children()...)
		n := t.node(Call, "", get("function"))
		n.Kids = append(n.Kids, each(args, p.lower)...)

		return n
	case "binary_operator", "boolean_operator":
		return t.binary(t.get("operator").String(), get("left"), get("right"))
	case "comparison_operator":
		if left, right := t.kid(0), t.kid(-1); len(t.all("operators")) == len(t.kids)-2 && len(t.kids) > 2 {
			op := t.text[min(len(t.text), max(0, left.at+len(left.text)-t.at)):]
			return t.binary(strings.TrimSuffix(op, right.text), p.lower(left), p.lower(right))
		}
	case "not_operator":
		return t.node(Not, "", get("argument"))
	case "conditional_expression":
		return t.node(If, "", p.lower(t.kid(1)), p.lower(t.kid(0)), p.lower(t.kid(2)))
	case "assignment", "named_expression":
		n := p.assign(t, p.lower(t.kid(0)), get("right", "value"))
		if t.get("type") != nil {
			n.Type = get("type")
		}

		return n
	case "augmented_assignment":
		left := get("left")
		return t.node(Assign, "", left, t.binary(strings.TrimSuffix(t.get("operator").String(), "="), left, get("right")))
	case "as_pattern":
		return p.assign(t, get("alias"), p.lower(t.kid(0)))
	case "await", "parenthesized_expression", "expression_statement", "type", "as_pattern_target", "with_item", "decorator", "case_pattern":
		return p.lower(t.kid(0))
	case "yield": // The value of a context manager is what it yields, and the code after that only cleans up.
		return t.node(If, "", t.node(Unknown, ""), t.node(Return, "", p.lower(t.kid(0))), t.node(Unknown, ""))
	}

	return nil
}

func (p *python) assign(t *tree, target, value *Node) *Node {
	if target.Op == Name && p.outer[target.Text] {
		return t.node(Assign, "", target, value)
	}

	return t.node(Local, "", target, value)
}

// statement lowers blocks, branches, loops, and jumps. It returns nil for other kinds of trees.
func (p *python) statement(t *tree) *Node {
	get := func(names ...string) *Node { return p.lower(t.get(names...)) }

	switch t.kind {
	case "module", "block", "with_statement", "with_clause", "else_clause", "finally_clause":
		return t.node(Block, Inline, each(t.kids, p.lower)...)
	case "if_statement":
		rest := get("else_clause")
		clauses := append([]*tree{t}, t.all("elif_clause")...)
		for i := len(clauses) - 1; i >= 0; i-- {
			rest = clauses[i].node(If, "", p.lower(clauses[i].get("condition")), p.lower(clauses[i].get("consequence")), rest)
		}

		return rest
	case "for_statement":
		// The else clause runs unless the loop breaks, so it is placed at the end of the body, where a break skips it.
		return t.node(Loop, "", get("left"), get("right"), t.node(Block, Inline, get("body"), get("else_clause")))
	case "while_statement":
		loop := t.repeat(get("condition"), get("body"))
		if t.get("else_clause") == nil {
			return loop
		}

		// The else clause also runs if the body never does, and a break skips it. So each of them may or may not run.
		return t.node(Block, Inline, t.maybe(loop), t.maybe(get("else_clause")))
	case "try_statement":
		handler := t.node(Throw, "", t.node(Name, "except"))

		for i, c := range t.all("except_clause") {
			body := c.node(Block, Inline, p.assign(c, p.lower(c.get("as_pattern").get("alias")), c.node(Name, "except")), p.lower(c.kid(-1)))
			if i > 0 {
				body = c.node(If, "", c.node(Unknown, ""), body, handler)
			}

			handler = body
		}

		body := t.node(Block, Inline, get("body"), get("else_clause"))

		return t.node(Block, Inline, t.node(Try, "", body, t.node(Name, "except"), handler), get("finally_clause"))
	case "match_statement":
		var clauses []clause

		for _, c := range t.get("body").all("case_clause") {
			labels := c.all("case_pattern")
			if union := c.kid(0).get("union_pattern"); union != nil {
				labels = union.kids
			}

			clauses = append(clauses, clause{body: []*Node{p.lower(c.get("consequence"))}})
			if c.kid(0).String() != "_" {
				clauses[len(clauses)-1].labels = each(labels, p.lower)
			}
		}

		return t.choose(get("subject"), clauses)
	case "return_statement":
		if len(t.kids) == 0 {
			return t.node(Return, "", t.node(Constant, "nil"))
		}

		return t.node(Return, "", p.lower(t.kid(0)))
	case "raise_statement":
		return t.node(Throw, "", p.lower(t.kid(0)))
	case "assert_statement":
		return t.node(If, "", p.lower(t.kid(0)), t.node(Unknown, ""), t.node(Throw, "", p.lower(t.kid(1))))
	case "delete_statement":
		return t.node(Assign, "", p.lower(t.kid(0)), t.node(Constant, "nil"))
	case "break_statement", "continue_statement":
		return t.node(Break, "")
	}

	return nil
}

func (p *python) declaration(t *tree) *Node {
	name := t.get("name").String()
	switch t.kind {
	case "function_definition":
		return t.declare(Local, name, p.function(t))
	case "class_definition":
		n := t.node(Class, name, t.node(List, "", each(t.get("superclasses").children(), p.lower)...))

		for _, member := range each(t.get("body").children(), p.lower) {
			if member.Op == Local && member.Kids[0].Op == Name {
				pair := t.pair(member.Kids[0].Text, member.Kids[1])
				pair.Type = member.Type
				n.Kids = append(n.Kids, pair)
			}
		}

		return t.declare(Local, name, n)
	case "decorated_definition":
		n := p.lower(t.get("definition"))
		if n.Op == Local {
			n.Kids[1].Decorators = each(t.all("decorator"), p.lower)
		}

		return n
	case "global_statement", "nonlocal_statement":
		if p.outer == nil {
			p.outer = map[string]bool{}
		}

		for _, name := range t.kids {
			p.outer[name.text] = true
		}

		return t.node(Unknown, "")
	case "import_statement", "import_from_statement":
		return pythonImport(t)
	}

	return nil
}

func (p *python) function(t *tree) *Node {
	n := t.node(Func, t.get("name").String())

	for _, param := range t.get("parameters").children() {
		if param.is("keyword_separator", "positional_separator") {
			continue
		}

		target := param
		if param.is("typed_parameter", "default_parameter", "typed_default_parameter") {
			target = param.kid(0)
		}

		pattern := p.lower(target)
		if value := param.get("value"); value != nil {
			pattern = param.node(Default, "", pattern, p.lower(value))
		}

		if param.get("type") != nil {
			pattern.Type = p.lower(param.get("type"))
		}

		n.Kids = append(n.Kids, pattern)
	}

	body := (&python{}).lower(t.get("body"))
	if t.is("lambda") {
		body = t.node(Return, "", body)
	} else if len(body.Kids) > 0 && body.Kids[0].Op == String {
		n.Doc = body.Kids[0].Text
	}

	n.Kids = append(n.Kids, body)

	return n
}

func pythonImport(t *tree) *Node {
	n := t.node(Block, Inline)
	from := t.get("module_name")
	if t.get("wildcard_import") != nil {
		return t.node(ImportAll, "", t.node(Import, from.String()))
	}

	for _, item := range t.all("name") {
		name := item.text
		alias := item.text
		if item.is("aliased_import") {
			name = item.get("name").String()
			alias = item.get("alias").String()
		} else if from == nil {
			name, _, _ = strings.Cut(name, ".")
			alias = name
		}

		value := item.node(Import, name)
		if from != nil {
			value = item.node(Member, name, item.node(Import, from.text))
		}

		n.Kids = append(n.Kids, item.declare(Local, alias, value))
	}

	return n
}
