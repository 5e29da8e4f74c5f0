package flow

import (
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	handlerAffix = lazyregexp.New(`^(?:handle|execute|run)|(?:toolhandler|tool|handler|impl)$`)
	// allArguments matches the names under which code passes the arguments of a call together.
	allArguments = lazyregexp.New(`^_?(?:args|arguments|params|parameters|input|toolArgs|toolInput|options|context|)$`)
	toolMethods  = []string{"execute", "run", "apply", "handle", "call", "run_tool", "_run", "_execute"}
)

// bareName makes the names list_files, listFilesTool, and handleListFiles the same.
func bareName(name string) string {
	return handlerAffix.ReplaceAllString(strings.ToLower(strings.NewReplacer("_", "", "-", "", ".", "").Replace(name)), "")
}

// serveUnreached calls the functions that are named after a tool, and the methods of tool classes, if no call of a tool has got
// there. That happens if the code which chooses among the tools is in a dependency, or was not understood.
func (m *machine) serveUnreached() {
	tools := map[string]string{}

	for _, name := range m.names {
		if !slices.ContainsFunc(m.handlers, func(h handler) bool { return h.name == name }) {
			tools[bareName(name)] = name
		}
	}

	delete(tools, "")

	serve := func(fn *closure, tool string) {
		if tool != "" && fn.node != nil && !m.reached[fn.node] {
			m.callIndirectly(fn, tool, m.argumentsByName)
		}
	}

	for _, mod := range m.modules {
		for _, name := range slices.Sorted(maps.Keys(mod.scope.cells)) {
			for _, fn := range mod.scope.cells[name].funcs {
				serve(fn, tools[bareName(name)])
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(m.methods)) {
		for _, fn := range m.methods[name] {
			if fn.owner != nil && slices.Contains(toolMethods, name) {
				serve(fn, tools[bareName(fn.owner.class.node.Text)])
			} else {
				serve(fn, tools[bareName(name)])
			}
		}
	}
}

// argumentsByName gives each parameter the argument of its name, or all of them if it is meant for that.
func (m *machine) argumentsByName(params []*syntax.Node) (values []value) {
	for _, param := range params {
		switch {
		case allArguments.MatchString(nameOf(param)):
			values = append(values, m.incoming())
		case m.declares(m.run.tool, nameOf(param)):
			values = append(values, m.member(m.incoming(), nameOf(param)))
		default:
			values = append(values, value{})
		}
	}

	return values
}

func (m *machine) declares(tool, argument string) bool {
	d := m.definitions[tool]
	return d != nil && d.schema != nil && d.schema.fields[argument] != nil
}

// isEnvelope reports whether a member of the arguments is again all of them, as when a framework passes {args, context}.
func (m *machine) isEnvelope(t taint, name string) bool {
	return t.parent == nil && !t.run.overHTTP && allArguments.MatchString(name) && m.unwraps(t.run.tool) && !m.declares(t.run.tool, name)
}

func (m *machine) unwraps(tool string) bool {
	d := m.definitions[tool]
	return d != nil && !d.schema.isEmpty()
}

// callIndirectly calls a function without the code that comes before it in the running server.
func (m *machine) callIndirectly(fn *closure, name string, arguments func(params []*syntax.Node) []value) {
	m.within(fn.scope, func() {
		fn = m.withInstance(fn)

		params := fn.node.Kids[:len(fn.node.Kids)-1]
		if fn.self != nil && len(params) > 0 && !m.isJS() {
			params = params[1:]
		}

		m.run = newRun(name, true)
		m.run.indirect = true

		m.attempt(nil, func() value { return m.invoke(fn, &call{open: true, args: arguments(params)}) })

		m.run = nil
	})
}
