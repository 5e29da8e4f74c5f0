// Package syntax parses JavaScript, TypeScript, Python, and Go with tree-sitter, and translates them into one small language,
// so that one analysis serves all of them.
package syntax

import (
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Op is the kind of a node.
type Op uint8

// The comment of each kind lists its children.
const (
	Unknown   Op = iota // It has any children, and no known value.
	String              // Text is the value.
	Number              // Text is the value.
	Constant            // Text is "true", "false", or "nil".
	Regexp              // Text is the expression, and Doc has its flags.
	Name                // Text is the name.
	Member              // It has the object. Text is the name.
	Index               // It has the object and the keys.
	Slice               // It has the object.
	Call                // It has the function and the arguments.
	Pair                // It has the key and the value.
	Spread              // It has the value. Text is "**" for named arguments.
	Concat              // It has the parts of a text.
	Binary              // It has both operands. Text is the operator.
	Not                 // It has the operand.
	If                  // It has the condition and both branches, and their value.
	List                // It has the items. Text is Results for those of a Go function.
	Object              // It has pairs and spreads.
	Collect             // It has a loop, and its value is what that emits. Text is Entries for a dictionary.
	Emit                // It has the value.
	Func                // It has the parameters and the body.
	Default             // It has a pattern and its default.
	Class               // It has a list of the bases, and the members.
	Assign              // It has a pattern and the value.
	Declare             // It is an Assign that creates variables in the block.
	Local               // It is an Assign that creates variables in the function.
	Block               // It has statements, and the value of the last one. Text is Inline if it is no scope.
	Loop                // It has a pattern, a collection, and the body. Text is Keys, Entries, or "".
	Try                 // It has the body, a pattern for the error, and the handler.
	Return              // It has the value.
	Throw               // It has the value.
	Break               // It also stands for continue.
	Import              // Text is the module.
	ImportAll           // It has an Import, whose names become visible.
)

// Values of Text.
const (
	Inline  = "inline"
	Results = "results"
	Keys    = "keys"
	Entries = "entries"
)

// Node is a statement, an expression, or a pattern. No child is nil.
type Node struct {
	Op         Op
	Text       string
	Kids       []*Node
	At         int    // At is the offset in the file.
	Source     string // Source is the code.
	Doc        string // Doc is a docstring, or the tag of a field.
	Type       *Node  // Type is the annotation of a parameter or a field in Python or Go.
	Decorators []*Node
}

func (t *tree) pair(key string, value *Node) *Node {
	return t.node(Pair, "", t.node(String, key), value)
}

func (t *tree) declare(op Op, name string, value *Node) *Node {
	return t.node(op, "", t.node(Name, name), value)
}

// once returns a loop with one round, which a break can leave.
func (t *tree) once(body ...*Node) *Node {
	return t.node(Loop, "", t.node(Unknown, ""), t.node(Unknown, ""), t.node(Block, "", body...))
}

// repeat returns a loop with one round. Unless its condition always holds, the code after it runs even if that round never ends.
func (t *tree) repeat(condition *Node, body ...*Node) *Node {
	loop := t.once(append([]*Node{condition}, body...)...)
	if condition.Op != Unknown && condition.Op != Constant && condition.Op != Number {
		loop.Kids[1] = t.node(Constant, "nil")
	}

	return loop
}

// maybe returns a statement that runs body under an unknown condition.
func (t *tree) maybe(body *Node) *Node {
	return t.node(If, "", t.node(Unknown, ""), body, t.node(Unknown, ""))
}

// clause is a case of a switch. It has no labels if it is the default.
type clause struct{ labels, body []*Node }

// choose translates a switch into conditions. Without a subject, the labels are conditions themselves.
func (t *tree) choose(subject *Node, clauses []clause) *Node {
	rest := t.node(Block, "")

	for _, c := range clauses {
		if c.labels == nil {
			rest.Kids = c.body
		}
	}

	for i := len(clauses) - 1; i >= 0; i-- {
		var test *Node

		for _, label := range clauses[i].labels {
			if subject != nil {
				label = t.node(Binary, "==", t.node(Name, "switch"), label)
			}

			if test != nil {
				label = t.node(Binary, "||", test, label)
			}

			test = label
		}

		if test != nil {
			rest = t.node(If, "", test, t.node(Block, "", clauses[i].body...), rest)
		}
	}

	if subject == nil {
		return t.once(rest)
	}

	return t.once(t.declare(Declare, "switch", subject), rest)
}

// binary gives the operators of all languages the same names.
func (t *tree) binary(op string, left, right *Node) *Node {
	op = strings.Join(strings.Fields(op), " ")
	switch op {
	case "!=", "!==", "is not":
		return t.node(Not, "", t.node(Binary, "==", left, right))
	case "not in":
		return t.node(Not, "", t.node(Binary, "in", left, right))
	case "===", "is":
		op = "=="
	case "and":
		op = "&&"
	case "or", "??":
		op = "||"
	}

	return t.node(Binary, op, left, right)
}

// unescape keeps the backslash of sequences that it does not know, as Python does.
func unescape(text string) string {
	var b strings.Builder

	for {
		before, after, found := strings.Cut(text, `\`)
		b.WriteString(before)

		if !found || after == "" {
			return b.String()
		}

		r, _, rest, err := strconv.UnquoteChar(text[len(before):], 0)

		switch {
		case strings.Contains("'\"`$/", after[:1]):
			r = rune(after[0])
			rest = after[1:]
		case err != nil && wideEscape.MatchString(after[:min(len(after), longestEscape)]):
			r, rest = unescapeWide(after)
		case err != nil:
			r = '\\'
			rest = after
		}

		// The analysis reserves the first control characters as placeholders for unknown text.
		b.WriteRune(max(r, '\a'))

		text = rest
	}
}

const longestEscape = len(`ud83d\ude00`)

// wideEscape matches what follows the backslash in JavaScript's two ways to write a character beyond U+FFFF.
var wideEscape = lazyregexp.New(`^u(?:\{([[:xdigit:]]{1,6})\}|([[:xdigit:]]{4})\\u([[:xdigit:]]{4}))`)

func unescapeWide(text string) (r rune, rest string) {
	m := wideEscape.FindStringSubmatch(text[:min(len(text), longestEscape)])
	number := func(digits string) rune {
		n, _ := strconv.ParseInt(digits, 16, 32) // The expression has checked the digits.
		return rune(n)
	}

	if m[1] != "" {
		return number(m[1]), text[len(m[0]):]
	}

	return utf16.DecodeRune(number(m[2]), number(m[3])), text[len(m[0]):]
}

// unquote returns the value of a literal with one character at each end.
func unquote(literal string) string {
	if len(literal) < 2 {
		return ""
	}

	return unescape(literal[1 : len(literal)-1])
}

// Code returns the code of a node, or "" for nil.
func (n *Node) Code() string {
	if n == nil {
		return ""
	}

	return n.Source
}
