package flow

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
)

// In texts, these characters stand for parts that are not known.
const (
	hole    = "\x00"
	chosen  = "\x01" // The caller of the tool chooses this part.
	current = "\x02" // The working directory.
)

// These limits keep the cost of each step constant.
const (
	maxText         = 2000
	maxAlternatives = 64
	maxItems        = 500
)

// source is where a value comes from: the arguments of a call, a part of them, or a secret.
type source struct {
	parent   *source
	name     string // Names of parts that are no fields start with #.
	children map[string]*source
	schema   *schema // schema is what the code enforces.
	tested   hazard  // tested has what a check of the directory has looked for, even if some way leads around it.
	screened hazard  // screened has what the code refuses with an error, even if only in one branch.
	compared bool    // The code has looked for a host in it, however badly.
	run      *run    // run is nil for a secret.

	handling
}

func (s *source) child(name string) *source {
	if s.children[name] == nil {
		if s.children == nil {
			s.children = map[string]*source{}
		}

		s.children[name] = &source{parent: s, name: name, run: s.run}
	}

	return s.children[name]
}

// isScreened reports whether some branch refuses hazards in the source, or in the value that it is a part of.
func (s *source) isScreened(h hazard) bool {
	for ; s != nil && h != 0; s = s.parent {
		h &^= s.screened
		if s.name == decodedPart {
			break
		}
	}

	return h == 0
}

// path returns the names of the fields that lead to an argument.
func (s *source) path() (names []string) {
	for ; s.parent != nil; s = s.parent {
		if !strings.HasPrefix(s.name, "#") {
			names = append(names, s.name)
		}
	}

	slices.Reverse(names)

	return names
}

// enforced returns the schema that the source has itself, or as a part of another.
func (s *source) enforced() *schema {
	if s.schema != nil || s.parent == nil {
		return s.schema
	}

	if strings.HasPrefix(s.name, "#") {
		return s.parent.enforced()
	}

	return s.parent.enforced().field(s.name)
}

// facts say which hazards each source is known to lack. A facts map is never modified.
type facts map[*source]hazard

func (f facts) of(s *source) (h hazard) {
	for ; s != nil; s = s.parent {
		h |= f[s]
		if s.name == decodedPart {
			break
		}
	}

	return h
}

func (f facts) include(g facts) bool {
	for s, h := range g {
		if h&^f.of(s) != 0 {
			return false
		}
	}

	return true
}

func (f facts) and(g facts) facts {
	if len(f) < len(g) {
		f, g = g, f
	}

	both := f
	copied := false

	for s, h := range g {
		if f[s]&h != h && len(f) < maxItems {
			if !copied {
				both = maps.Clone(f)
				copied = true
			}

			both[s] |= h
		}
	}

	return both
}

func (f facts) or(g facts) (either facts) {
	for _, side := range []facts{f, g} {
		for s := range side {
			if h := f.of(s) & g.of(s); h != 0 {
				if either == nil {
					either = facts{}
				}

				either[s] = h
			}
		}
	}

	return either
}

// form says what a value has been parsed into.
type form uint8

const (
	plain form = iota
	asPath
	asURL
	asRelative // It is a path relative to a directory, which starts with .. if it leads outside.
	asWords    // It has been split into the words of a command.
)

// taint is the place of a source in a value.
type taint struct {
	*source

	before, after string
	hazards       hazard
	form          form
	caught        bool // It was in an error that the code has caught.
	normal        bool // .. has been resolved.
}

func (t taint) whole() bool  { return t.before == "" && t.after == "" }
func (t taint) secret() bool { return t.run == nil }

type truth int8

const yes, no truth = 1, -1

// value is everything that an expression can be. The zero value is unknown and harmless.
type value struct {
	text    string // text is one of the possible texts, if shaped is set.
	shaped  bool
	exact   bool // No other text is possible.
	taints  []taint
	ref     string // ref says how the value came from a library, as in "sqlite3.connect().cursor".
	funcs   []*closure
	objects []*object
	schema  *schema
	expr    *expression

	truth           truth
	ifTrue, ifFalse facts
}

func literal(text string) value {
	v := value{text: text[:min(len(text), maxText)], shaped: true, exact: len(text) <= maxText, truth: yes}
	if text == "" {
		v.truth = no
	}

	return v
}

func boolean(b bool) value {
	if b {
		return value{truth: yes}
	}

	return value{truth: no}
}

func from(s *source) value { return value{taints: []taint{{source: s, hazards: everything}}} }

func (v value) String() string {
	switch {
	case v.shaped:
		return v.text
	case v.tainted():
		return chosen
	}

	return hole
}

// tainted reports whether the value contains an argument.
func (v value) tainted() bool {
	return slices.ContainsFunc(v.taints, func(t taint) bool { return !t.secret() })
}

// each returns the value with changed taints, and without those that have no hazard left.
func (v value) each(change func(t *taint)) value {
	if len(v.taints) == 0 {
		return v
	}

	kept := make([]taint, 0, len(v.taints))

	for _, t := range v.taints {
		change(&t)

		if t.hazards != 0 {
			kept = append(kept, t)
		}
	}

	v.taints = kept
	if len(kept) == 0 {
		v.text = strings.ReplaceAll(v.text, chosen, hole)
	}

	return v
}

// lose removes hazards from the arguments in a value.
func (v value) lose(h hazard) value {
	return v.each(func(t *taint) {
		if !t.secret() {
			t.hazards &^= h
		}
	})
}

// given makes facts a part of the value, so that they still hold after the branch in which they are known.
func (v value) given(known facts) value {
	return v.each(func(t *taint) {
		if !t.secret() {
			t.hazards &^= known.of(t.source) | t.enforced().excluded()
		}
	})
}

// derived keeps what a text that was made from the value still has.
func (v value) derived() value { return value{text: v.text, shaped: v.shaped, taints: v.taints} }

// when returns the facts that follow from the truth of the value.
func (v value) when(isTrue bool) facts {
	if isTrue {
		return v.ifTrue
	}

	if len(v.taints) == 1 && v.taints[0].whole() {
		return v.ifFalse.and(facts{v.taints[0].source: everything})
	}

	if len(v.objects) == 1 && v.isList() {
		return v.ifFalse.and(v.objects[0].ifEmpty)
	}

	return v.ifFalse
}

// stamped records that the value only exists where facts hold.
func (v value) stamped(known facts) value {
	v = v.given(known)
	v.ifTrue = v.ifTrue.and(known)
	v.ifFalse = v.ifFalse.and(known)

	return v
}

func (v value) not() value {
	return value{truth: -v.truth, ifTrue: v.when(false), ifFalse: v.when(true)}
}

// uncertain is for values that code which did not run can have changed.
func (v value) uncertain() value {
	v.truth = 0
	v.exact = v.exact && v.text != ""
	return v
}

// join returns a value that can be either a or b, as after two branches. It has the taints, functions, and objects of both, and
// the more informative of their texts.
func join(a, b value) value {
	v := value{
		taints:  union(a.taints, b.taints),
		funcs:   union(a.funcs, b.funcs),
		objects: union(a.objects, b.objects),
		ref:     a.ref,
		schema:  cmp.Or(a.schema, b.schema),
		expr:    cmp.Or(a.expr, b.expr),
		exact:   a.exact && b.exact && a.text == b.text,
	}

	if v.ref == "" || (b.ref != "" && (a.ref[0] == '?' || a.ref == nilRef || strings.HasPrefix(a.ref, "process.env"))) {
		v.ref = b.ref
	}

	if v.ref == nilRef && a.ref != b.ref {
		v.ref = ""
	}

	// A default says more than an unknown setting, and an argument more than its default.
	best := a
	if (b.tainted() && !a.tainted()) || (b.tainted() == a.tainted() && len(b.text) > len(a.text)) {
		best = b
	}

	v.text = best.text
	v.shaped = best.shaped && (best.text != "" || (a.shaped && b.shaped))

	if a.truth == b.truth {
		v.truth = a.truth
	}

	v.ifTrue = joinFacts(a, b, true)
	v.ifFalse = joinFacts(a, b, false)

	return v
}

func joinFacts(a, b value, isTrue bool) facts {
	impossible := boolean(!isTrue).truth
	switch impossible {
	case a.truth:
		return b.when(isTrue)
	case b.truth:
		return a.when(isTrue)
	default:
		return a.when(isTrue).or(b.when(isTrue))
	}
}

func joinAll(all []value) (v value) {
	for i, next := range all {
		if i > 0 {
			next = join(v, next)
		}

		v = next
	}

	return v
}

func union[T comparable](a, b []T) []T {
	if len(a) == 0 {
		return b
	}

	a = slices.Clip(a)

	for _, item := range b {
		if len(a) < maxAlternatives && !slices.Contains(a, item) {
			a = append(a, item)
		}
	}

	return a
}

func clipped(text string) string {
	if len(text) > maxText {
		return text[:maxText/2] + hole + text[len(text)-maxText/2+1:]
	}

	return text
}

func concat(parts ...value) value {
	v := literal("")

	for _, part := range parts {
		part = part.flat()
		text := part.String()

		v = v.each(func(t *taint) { t.after += text[:min(len(text), max(0, 40-len(t.after)))] })
		part = part.each(func(t *taint) {
			if v.text != "" {
				t.before = clipped(v.text + t.before)
				t.hazards = t.hazards &^ (dash | absolute)
				t.form = plain
			}
		})

		v.exact = v.exact && part.exact && len(v.text)+len(text) <= maxText
		v.text = clipped(v.text + text)
		v.taints = union(v.taints, part.taints)
	}

	v.truth = 0
	if strings.Trim(v.text, hole+chosen) != "" {
		v.truth = yes
	}

	return v
}

// flat returns a value with the taints of everything inside of it, as when it is printed.
func (v value) flat() value {
	seen := map[*object]bool{}

	for queue := slices.Clone(v.objects); len(queue) > 0 && len(seen) < maxAlternatives; queue = queue[1:] {
		if o := queue[0]; !seen[o] && o.printable() {
			seen[o] = true

			for _, inner := range o.values() {
				v.taints = union(v.taints, inner.taints)
				queue = append(queue, inner.objects...)
			}
		}
	}

	v.objects = nil

	return v
}

// closure is a function of the scanned code, or one that stands for a function of a library.
type closure struct {
	node   *syntax.Node
	scope  *scope
	owner  *object  // owner is the class of a method.
	wraps  *closure // wraps is the function whose signature a wrapper has taken.
	self   *value
	native func(c *call) value

	getter, static bool
}

func native(f func(c *call) value) value { return value{funcs: []*closure{{native: f}}} }
