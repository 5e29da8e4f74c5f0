package flow

import (
	"slices"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
)

// These limits end the analysis of hostile or huge code. The check then says that it is incomplete.
const (
	maxSteps      = 400_000 // maxSteps is for one module or one call of a tool.
	maxTotalSteps = 10_000_000
	maxCalls      = 16   // maxCalls limits the depth of calls.
	maxNesting    = 5000 // maxNesting limits the depth of nodes through all calls.
)

const nilRef = "nil"

// cell is a variable or a field.
type cell struct {
	value

	frame *frame // frame is nil for a field.
	unset bool
}

type scope struct {
	cells    map[string]*cell
	parent   *scope
	function *scope
	file     *syntax.File
	module   *module
}

func (s *scope) inner() *scope {
	return &scope{parent: s, function: s.function, file: s.file, module: s.module}
}

func (s *scope) find(name string) *cell {
	for ; s != nil; s = s.parent {
		if c := s.cells[name]; c != nil {
			return c
		}
	}

	return nil
}

// exits collects the ways in which the code leaves a function or a loop.
type exits struct {
	values []value
	known  facts
}

func (e *exits) add(v value, known facts) {
	if len(e.values) > 0 {
		known = known.or(e.known)
	}

	e.values = append(e.values, v)
	e.known = known
}

type frame struct {
	fn      *closure
	caller  *frame
	site    place // site is the call that entered the function. It has no node if a library made the call.
	returns exits
	loop    *exits
	emitted *object
	untaken facts // untaken is what holds if the running branch does not run.

	switched bool // A setting decides whether the checks from here on apply.
}

type ending uint8

const (
	running ending = iota
	broken
	left
)

type write struct {
	cell *cell
	old  cell
}

// machine runs code without real values. It takes both sides of each condition, and joins the results.
type machine struct {
	program
	registry
	report
	memo

	scope  *scope
	frame  *frame
	stack  []*syntax.Node
	known  facts
	ended  ending
	thrown value
	trail  []write // trail lets a branch be undone.

	steps, total, nesting int
	exhausted             bool
	canceled              func() bool

	mentioned map[mention]bool
	hasPort   bool // The server can serve MCP over HTTP.
	filters   bool // The server has an HTTP agent that checks addresses.

	expressions map[string]*expression
	options     map[string]value // options has the defaults of command-line options.
}

func (m *machine) language() files.Language { return m.scope.module.language }

func (m *machine) isJS() bool { return m.language() != files.Python && m.language() != files.Go }

func (m *machine) charge(steps int) { m.steps, m.total = m.steps+steps, m.total+steps }

// step reports whether the analysis may go on.
func (m *machine) step() bool {
	m.charge(1)

	if m.canceled() {
		m.total = maxTotalSteps
	}

	over := m.steps > maxSteps || m.total >= maxTotalSteps || m.nesting > maxNesting
	m.exhausted = m.exhausted || over

	return !over && m.ended == running
}

func (m *machine) set(c *cell, v value) {
	m.trail = append(m.trail, write{c, *c})
	c.value = v
	c.unset = false
}

func (m *machine) declare(s *scope, name string, v value) {
	if s.cells == nil {
		s.cells = map[string]*cell{}
	}

	if s.cells[name] == nil {
		s.cells[name] = &cell{frame: m.frame, unset: true}
	}

	m.set(s.cells[name], v)
}

func (m *machine) learn(f facts) { m.known = m.known.and(f) }

// outcome is the state at the end of a branch.
type outcome struct {
	value  value
	known  facts
	ended  ending
	cells  []*cell // cells has the keys of writes in order, so that results are the same each time.
	writes map[*cell]value
}

// attempt runs code, and undoes its effects on variables.
func (m *machine) attempt(assumed facts, code func() value) outcome {
	known := m.known
	ended := m.ended
	mark := len(m.trail)
	m.learn(assumed)

	o := outcome{value: code()}
	o.value = o.value.stamped(m.known)
	o.known = m.known
	o.ended = m.ended
	m.waive(o.known, o.value.ifTrue)

	for i := len(m.trail) - 1; i >= mark; i-- {
		w := m.trail[i]
		if _, later := o.writes[w.cell]; !later {
			if o.writes == nil {
				o.writes = map[*cell]value{}
			}

			o.writes[w.cell] = w.cell.value
			o.cells = append(o.cells, w.cell)
		}

		*w.cell = w.old
	}

	m.charge((len(o.cells) + len(m.known)) / 4)
	m.known = known
	m.ended = ended
	m.trail = m.trail[:mark]

	return o
}

// either runs both sides of a condition, or only one if the other is impossible.
func (m *machine) either(condition value, then, otherwise func() value) value {
	switch condition.truth {
	case yes:
		m.learn(condition.when(true))
		return then()
	case no:
		m.learn(condition.when(false))
		return otherwise()
	}

	return m.merge(m.attempt(condition.when(true), then), m.attempt(condition.when(false), otherwise))
}

// maybe runs code that can also not run, such as a callback.
func (m *machine) maybe(code func()) {
	m.either(value{}, func() value { code(); return value{} }, func() value { return value{} })
}

func (m *machine) merge(outcomes ...outcome) value {
	var alive exits

	done := map[*cell]bool{}
	m.ended = left

	for _, o := range outcomes {
		m.ended = min(m.ended, o.ended)
		if o.ended == running {
			alive.add(o.value, o.known)
		}

		for _, c := range o.cells {
			if !done[c] {
				done[c] = true

				m.mergeCell(c, outcomes)
			}
		}
	}

	if m.ended == running {
		m.known = alive.known
	}

	return joinAll(alive.values)
}

func (m *machine) mergeCell(c *cell, outcomes []outcome) {
	var possible []value

	// If one branch leaves the variable empty, a later test of it shows which branch has run.
	tells := slices.ContainsFunc(outcomes, func(o outcome) bool { return o.writes[c].truth == no })

	for _, o := range outcomes {
		v, written := o.writes[c]
		if !written {
			v = c.value
		}

		// Local variables do not outlive a branch that leaves the function.
		if (written || !c.unset) && (o.ended != left || (written && c.frame != m.frame)) {
			v = v.given(o.known)
			if v.truth != 0 || tells {
				v = v.stamped(o.known)
			}

			possible = append(possible, v)
		}
	}

	if possible != nil {
		m.set(c, joinAll(possible))
	}
}

// leave goes on after a function or a loop, from all the places at which the code has left it.
func (m *machine) leave(e *exits, last value) value {
	if m.ended == running {
		e.add(last.stamped(m.known), m.known)
	}

	if len(e.values) > 0 {
		m.ended = running
		m.known = e.known
	}

	return joinAll(e.values)
}
