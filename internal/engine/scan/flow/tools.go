package flow

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	toolName   = "tool name" // toolName is the ref of the name that a request asks for.
	requestRef = "request"
)

// definition is what a tool says about itself.
type definition struct {
	description string
	schema      *schema
}

// handler is a function that requests reach.
type handler struct {
	fn     *closure
	name   string
	schema *schema
	style  style
}

type style uint8

const (
	direct           style = iota
	dispatcher             // It gets the name of the tool.
	paramsDispatcher       // It gets a context, and an object with the name and the arguments.
	reader                 // It gets the URI of a resource.
	template               // It gets the variables of a resource's URI.
)

// run is one call of a handler.
type run struct {
	tool      string
	validates bool // The SDK checks the arguments against the schema that the tool lists.
	indirect  bool // The code before the handler has not run, and can have checks.
	overHTTP  bool // The arguments are the parts of an HTTP request.
	arguments *source
}

// registry has the tools of a server.
type registry struct {
	handlers      []handler
	unregistered  []handler // These look like tools, but the code that registers them was not understood.
	routes        []route
	definitions   map[string]*definition
	described     []describedTool
	names         []string
	registrations int
	served        int // served counts the handlers that have been called.
	pending       []*closure

	run      *run
	loose    *run               // loose is for arguments that the code takes out of a message itself.
	branches map[string]*source // branches has a source for each tool, so that facts can say which one a request is for.
}

func newRun(tool string, validates bool) *run {
	r := &run{tool: tool, validates: validates}
	r.arguments = &source{run: r}

	return r
}

func (m *machine) incoming() value {
	if m.run == nil && m.loose == nil {
		m.loose = newRun("", false)
	}

	return from(cmp.Or(m.run, m.loose).arguments)
}

func (m *machine) named(tool string) *source {
	if m.branches[tool] == nil {
		m.branches[tool] = &source{}
	}

	return m.branches[tool]
}

// toolOf returns the name of the tool for which the code is running.
func (m *machine) toolOf(r *run) string {
	for _, name := range m.names {
		if r.tool == "" && m.known[m.branches[name]] != 0 {
			return name
		}
	}

	return r.tool
}

// noteNames records the texts with which the code compares the name in a request.
func (m *machine) noteNames(v value, candidates ...value) {
	for _, name := range candidates {
		if v.ref == toolName && name.exact {
			m.addName(name.text)
		}
	}
}

func (m *machine) addName(name string) {
	if m.definitions[name] == nil && len(m.names) < 4*maxItems {
		m.definitions[name] = &definition{}
		m.names = append(m.names, name)
	}
}

var handlerFields = []string{"handler", "Handler", "execute", "run", "handle", "call", "cb", "callback", "fn", "invoke", "run_tool", "func", "function", "exec"}

// define records an object that describes a tool.
func (m *machine) define(v value) {
	name := v.get("name", "Name")

	input, ok := v.field("inputSchema", "input_schema", "InputSchema", "schema", "parameters", "paramsSchema", "argsSchema")
	if !name.exact || (!ok && v.ref != "mcp.Tool()") {
		return
	}

	h := handler{name: name.text, schema: m.describe(name.text, v.get("description", "Description").text, input)}
	if input.schema == nil && input.get("type").shaped {
		h.schema = nil
	}

	for _, field := range handlerFields {
		if fn, _ := m.fieldOf(v.objects[0], v, field, 0); len(fn.funcs) > 0 && fn.funcs[0].node != nil && len(m.unregistered) < 4*maxItems {
			h.fn = fn.funcs[0]
			m.unregistered = append(m.unregistered, h)

			break
		}
	}
}

func (m *machine) describe(name, description string, input value) *schema {
	s := m.schemaOf(input)

	m.addName(name)

	if len(m.described) < maxDescribed/2 {
		m.described = append(m.described, describedTool{name, definition{description, s}})
	}

	if m.definitions[name] != nil {
		d := m.definitions[name]
		d.description = cmp.Or(d.description, description)
		if d.schema == nil || len(d.schema.fields) == 0 {
			d.schema = s
		}
	}

	return s
}

// register models the functions with which the SDKs get handlers.
func (m *machine) register(c *call) (value, bool) {
	h := handler{}
	first := c.arg(0)

	if fn, ok := c.named.field("on_call_tool"); ok {
		m.accept(handler{style: paramsDispatcher}, &call{args: []value{fn}})
	}

	switch {
	case c.is("setrequesthandler") && (strings.Contains(first.ref+c.node.Code()[:min(80, len(c.node.Code()))], "CallTool") || first.text == "tools/call"),
		c.name == "call_tool" && !first.shaped:
		h.style = dispatcher
	case c.is("setrequesthandler") && strings.Contains(first.ref, "ReadResource"), c.name == "read_resource" && len(c.args) == 0:
		h.style = reader
	case c.is("resource", "registerresource", "addresourcetemplate"):
		h.style = template
	case !c.is("tool", "registertool", "addtool", "addtools", "fromfunction", "prompt", "registerprompt") || (m.run != nil && m.run.tool != ""):
		return value{}, false
	}

	if m.accept(h, c) {
		return first, true
	}

	if m.language() != files.Python || c.name == "Tool" {
		return value{}, false
	}

	return native(func(decorated *call) value {
		m.accept(h, &call{args: append(slices.Clone(c.args), decorated.arg(0)), named: c.named})
		return decorated.arg(0)
	}), true
}

// accept registers the handler of a tool from the arguments of a registration call. SDKs order them differently, so the function,
// the texts, and the schema are recognized by their kind. It reports false if the call has no function.
func (m *machine) accept(h handler, c *call) bool {
	var (
		texts []string
		input value
	)

	for _, v := range append(slices.Clone(c.args), c.named) {
		if tool := v.get("Tool"); len(tool.objects) > 0 {
			texts = append(texts, tool.get("Name").text, tool.get("Description").text)
			input = tool.get("InputSchema")
		}

		fn := m.bound(v.get(handlerFields...), v)
		switch {
		case len(v.funcs) > 0:
			h.fn = v.funcs[0]
		case v.shaped:
			texts = append(texts, v.text)
		case len(fn.funcs) > 0:
			h.fn = fn.funcs[0]
		}

		if s, ok := v.field("inputSchema", "InputSchema", "parameters", "argsSchema"); ok {
			input = s
		} else if (len(v.objects) > 0 && len(v.objects[0].keys) > 0 && v.get(v.objects[0].keys[0]).schema != nil) || v.schema != nil {
			input = v
		}
	}

	if h.fn == nil || h.fn.node == nil {
		return false
	}

	if h.fn.wraps != nil && h.fn.wraps.node != nil {
		h.fn = h.fn.wraps
	}

	name, _ := c.option("name", "Name")
	description, _ := c.option("description", "Description")

	texts = append(texts, "", "")
	h.name = cmp.Or(name.text, texts[0])
	if !h.fn.scope.isJS() && (h.name == "" || h.style == template) {
		h.name = h.fn.node.Text
	}

	if h.style == direct || h.style == template {
		h.schema = m.describe(h.name, cmp.Or(description.text, texts[1], h.fn.node.Doc), input)
	}

	m.registrations++

	if len(m.handlers) < 4*maxItems && !slices.ContainsFunc(m.handlers, func(old handler) bool { return old.fn.node == h.fn.node && old.name == h.name }) {
		m.handlers = append(m.handlers, h)
	}

	return true
}

// request models the methods with which Go reads the arguments out of a request.
func (m *machine) request(c *call) (value, bool) {
	if m.language() != files.Go {
		return value{}, false
	}

	if c.arg(0).ref == requestRef && strings.HasPrefix(c.ref, "mcp.") {
		c = c.shifted()
	}

	switch {
	case c.ref == "json.Unmarshal" && c.arg(0).tainted():
		m.decode(c, c.arg(0))
	case c.self.ref != requestRef:
		return value{}, false
	case c.is("bindarguments"):
		m.decode(c, m.incoming())
	case c.is("getarguments", "getrawarguments"):
		return m.incoming(), true
	case strings.Contains(c.name, "String") || c.is("parseargument"):
		return m.lookUp(m.incoming(), c.arg(0)), true
	}

	return value{}, true
}

var (
	registers = lazyregexp.New(`(?i)\.(?:tool|register_?tool|add_?tools?|setRequestHandler|call_tool)\b|\bregister\w*tools\(`)
	unpacks   = lazyregexp.New(`(?i)params\??\.arguments|["']arguments["']|arguments: \w+ \} =`)
	listens   = lazyregexp.New(`\.listen\(|uvicorn\.|\.run\w*\([^)]*(?:host|transport)|WebSocket\.?Server\(|\bserve\(`)
	toolClass = lazyregexp.New(`Tool(?:Handler)?$`)
)

// analyze starts the server, and then calls each tool.
func (m *machine) analyze(listed []core.Capability) {
	for _, mod := range m.modules {
		m.load(mod)
	}

	for _, mod := range m.modules {
		for _, name := range []string{"init", "main"} {
			if c := mod.scope.cells[name]; c != nil && (name == "main" || mod.language == files.Go) {
				m.pending = append(m.pending, c.funcs...)
			}
		}
	}

	inCode := len(m.described)

	for _, c := range listed {
		if c.Type == core.Tool && c.Schema != nil {
			m.within(m.modules[0].scope, func() { m.describe(c.Name, c.Description, m.fromJSON(c.Schema)) })
		}
	}

	m.described = m.described[:inCode]

	m.runAll(registers)

	for _, o := range slices.Clone(m.classes) {
		if o.class.instance == nil && toolClass.MatchString(o.class.node.Text) {
			m.within(o.class.scope, func() { m.maybe(func() { m.instantiate(o, &call{open: true}) }) })
		}
	}

	for _, h := range slices.Clone(m.unregistered) {
		if !m.ran[h.fn.node] {
			m.handlers = append(m.handlers, h)
			m.serve(h)
		}
	}

	m.served = len(m.handlers)
	m.runAll(unpacks)
	m.serveUnreached()
	m.findUncalledListeners()
	m.serveRoutes()
}

// runAll runs what is pending, then the functions with certain code even if their caller was not understood, and then the
// handlers.
func (m *machine) runAll(code *lazyregexp.Regexp) {
	for next := 0; next < len(m.functions) || len(m.pending) > 0 || m.served < len(m.handlers); {
		switch {
		case len(m.pending) > 0:
			fn := m.pending[0]
			m.pending = m.pending[1:]
			m.start(fn)
		case next < len(m.functions):
			if fn := m.functions[next]; !m.ran[fn.node] && m.total < maxTotalSteps && code.MatchString(fn.node.Source[:min(len(fn.node.Source), 50*maxText)]) {
				m.start(fn)
			}

			m.total = m.total + min(len(m.functions[next].node.Source), 50*maxText)/100
			next++
		default:
			m.served++
			m.serve(m.handlers[m.served-1])
		}
	}

	m.exhausted = m.exhausted || m.total >= maxTotalSteps
}

func (m *machine) isHandler(fn *closure) bool {
	m.total += len(m.handlers) / maxAlternatives
	return slices.ContainsFunc(m.handlers, func(h handler) bool { return h.fn.node == fn.node })
}

func (m *machine) within(s *scope, code func()) {
	m.scope = s
	m.frame = &frame{}
	m.steps = 0
	m.known = nil
	m.thrown = value{}

	code()

	m.ended = running
	m.trail = m.trail[:0]
}

func (m *machine) start(fn *closure) {
	if fn.node != nil && !m.ran[fn.node] && !m.isHandler(fn) {
		m.within(fn.scope, func() { m.invoke(m.withInstance(fn), &call{open: true}) })
	}
}

// serve calls a handler. A dispatcher first gets an unknown name, which shows the names that it knows, and then each of them.
func (m *machine) serve(h handler) {
	if h.style != dispatcher && h.style != paramsDispatcher {
		m.callHandler(h, h.name)
		return
	}

	found := len(m.found)
	m.callHandler(h, "")

	if len(m.names) > 0 {
		m.found = slices.Concat(m.found[:found], slices.DeleteFunc(slices.Clone(m.found[found:]), func(f flaw) bool { return f.argument != nil }))
	}

	for _, name := range slices.Clone(m.names) {
		m.callHandler(h, name)
	}
}

func (m *machine) callHandler(h handler, name string) {
	m.within(h.fn.scope, func() {
		fn := m.withInstance(h.fn)
		m.run = newRun(name, m.language() == files.Python || (m.isJS() && h.style != dispatcher && h.schema != nil))

		m.attempt(nil, func() value {
			result := m.invoke(fn, m.handlerCall(h, fn))
			m.checkResult(fn, join(result, messages(m.thrown)))

			return value{}
		})

		m.run = nil
	})
}

// handlerCall builds the call with which an SDK would invoke a handler, with the caller's input as its arguments. Their shape
// depends on the language and on the style of the handler.
func (m *machine) handlerCall(h handler, fn *closure) *call {
	args := m.incoming()
	name := value{ref: toolName}
	c := &call{open: true}
	if m.run.tool != "" {
		name = value{text: m.run.tool, shaped: true, exact: true, ref: toolName}
	}

	if h.style == reader {
		name = m.member(args, "uri")
	}

	params := fn.node.Kids[:len(fn.node.Kids)-1]
	if fn.self != nil && len(params) > 0 { // Only Python and Go use the list, whose first parameter is the receiver.
		params = params[1:]
	}

	switch {
	case h.style == paramsDispatcher:
		both := &object{}
		m.setField(both, "name", name)
		m.setField(both, "arguments", args)

		c.args = []value{{}, both.value()}
	case m.isJS() && (h.style == dispatcher || h.style == reader):
		request := &object{}
		inner := &object{}
		m.setField(inner, map[style]string{dispatcher: "name", reader: "uri"}[h.style], name)
		m.setField(inner, "arguments", args)
		m.setField(request, "params", inner.value())

		c.args = []value{request.value()}
	case m.isJS() && h.style == template:
		c.args = []value{{}, args}
	case m.isJS() || (h.schema == nil && h.style == direct && m.language() == files.Python):
		m.run.arguments.schema = h.schema
		c.args = []value{args}
	case h.style == dispatcher || h.style == reader:
		c.args = []value{name, args}
	default:
		c.args = m.typedArguments(params, args)
	}

	return c
}

// typedArguments returns the arguments for a function whose signature is the schema.
func (m *machine) typedArguments(params []*syntax.Node, args value) (values []value) {
	root := &schema{fields: map[string]*schema{}}

	for _, param := range params {
		var s *schema
		if param.Type != nil {
			s = m.schemaOf(m.eval(param.Type))
		}

		if param.Op == syntax.Default {
			s = s.and(m.eval(param.Kids[1]).schema)
		}

		kind := param.Type.Code()
		switch {
		case strings.Contains(kind, "Context") || strings.Contains(kind, "Session") || nameOf(param) == "ctx" || strings.Contains(param.Source, "Depends("):
			values = append(values, value{})
		case m.language() == files.Go && strings.HasSuffix(kind, "Request") && strings.HasPrefix(kind, "mcp."):
			values = append(values, value{ref: requestRef})
		case m.language() == files.Go:
			root = cmp.Or(s, root)
			values = append(values, args)
		default:
			root.fields[nameOf(param)] = s
			values = append(values, from(m.run.arguments.child(nameOf(param))))
		}
	}

	m.run.arguments.schema = root
	if m.definitions[m.run.tool] != nil && len(root.fields) > 0 {
		m.definitions[m.run.tool].schema = root
	}

	return values
}
