package flow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Without these limits, the number of steps would grow exponentially with the depth of calls and loops.
const (
	costly      = 150  // A call with more steps is not repeated with the same arguments.
	maxVariants = 6    // After so many costly calls of a function, only the taints in its arguments count.
	loopSteps   = 1500 // After so many steps, the remaining rounds of a loop become one.
)

var setsUpTools = lazyregexp.New(`(?i)register\w*tools|tool_?definitions`)

type callKey struct {
	node      *syntax.Node
	scope     *scope
	arguments string
}

// remembered is the effect of a costly call.
type remembered struct {
	result value
	known  facts
}

type memo struct {
	calls    map[callKey]remembered
	variants map[*syntax.Node]int
	blurred  int // blurred counts the running loops whose rounds have become one.
}

// keyOf identifies a call by what matters for its effect. It reports whether an argument of the tool takes part.
func (m *machine) keyOf(fn *closure, c *call) (key callKey, tainted bool) {
	var b strings.Builder

	all := append(slices.Clone(c.args), c.named)
	if fn.self != nil && len(fn.self.objects) > 0 {
		all = append(all, fn.self.objects[0].values()...)
	}

	for i, v := range all {
		for _, t := range v.flat().given(m.known).taints {
			fmt.Fprintf(&b, "%d %p %x %q;", i, t.source, t.hazards, t.before)

			tainted = tainted || !t.secret()
		}

		if i < len(c.args) && (v.ref == toolName || m.variants[fn.node] < maxVariants) {
			fmt.Fprintf(&b, "%q %d %p;", v.text, v.truth, v.objects)
		}

		if i < len(c.args) && len(v.funcs) > 0 {
			fmt.Fprintf(&b, "%p %p;", v.funcs[0].node, v.funcs[0].scope)
		}
	}

	m.charge(len(all) + b.Len()/20)

	return callKey{fn.node, fn.scope, b.String()}, tainted
}

// invoke calls a function of the analyzed code. Recursive and very deep calls give an unknown value. The result of a costly call
// of a top-level function is remembered, unless the call registered a handler.
func (m *machine) invoke(fn *closure, c *call) value {
	if fn.native != nil {
		return fn.native(c)
	}

	if slices.Contains(m.stack, fn.node) || len(m.stack) >= maxCalls {
		return value{}
	}

	// Closures inside of functions can use variables of the caller, and handlers start a call of a tool.
	if fn.scope.function != fn.scope.module.scope || len(m.stack) == 0 {
		return m.enter(fn, c)
	}

	// Each call can register other tools, which the key does not show.
	if m.run == nil && setsUpTools.MatchString(fn.node.Text) {
		return m.enter(fn, c)
	}

	key, tainted := m.keyOf(fn, c)
	if r, ok := m.calls[key]; ok {
		m.learn(r.known)
		return r.result
	}

	if len(m.stack) >= maxCalls/2 && !tainted { // Such deep calls rarely matter.
		return value{}
	}

	before := m.total
	registrations := m.registrations + len(m.unregistered)
	v := m.enter(fn, c)

	if m.total-before > costly && m.ended == running && registrations == m.registrations+len(m.unregistered) {
		r := remembered{v, m.known}
		if !tainted {
			r.known = nil
			r.result.ifTrue = nil
			r.result.ifFalse = nil
			r.result.truth = 0
			r.result.exact = false
		}

		m.calls[key] = r
		m.variants[fn.node] = m.variants[fn.node] + 1
	}

	return v
}

// rounds runs a body for each item while that is cheap or registers tools, and then once for all others.
func (m *machine) rounds(items []value, body func(item value)) {
	before := m.total
	registrations := m.registrations + len(m.names)

	for i, item := range items {
		if m.total-before > loopSteps && registrations == m.registrations+len(m.names) {
			m.blurred++

			body(joinAll(items[i:]))

			m.blurred--

			return
		}

		body(item)
	}
}
