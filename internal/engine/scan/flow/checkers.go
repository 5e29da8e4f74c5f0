package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// listLength is the ref of the number of items in a list.
const listLength = "length of a list"

// branch returns the code of one side of a condition. untaken is what holds if the other side runs instead.
func (m *machine) branch(n *syntax.Node, untaken facts) func() value {
	return func() value {
		outer := m.frame.untaken
		m.frame.untaken = untaken
		v := m.eval(n)
		m.frame.untaken = outer

		return v
	}
}

// noteGrowth records that a list only stays empty if the running branch is not taken. Checks often collect their complaints, and
// refuse a value if there are any.
func (m *machine) noteGrowth(list *object) { list.ifEmpty = list.ifEmpty.and(m.frame.untaken) }

func (v value) length() value { return value{ref: listLength, ifFalse: v.objects[0].ifEmpty} }

var checkerName = lazyregexp.New(`(?i)valid|check|assert|ensure|verify|guard|safe|reject|saniti[sz]e|escape|quote`)

// isText evaluates the test whether a value is a text. A check lets other values pass because they have no characters to refuse.
func (m *machine) isText(ifHarmless facts) value {
	if m.frame.fn != nil && checkerName.MatchString(m.frame.fn.node.Text) {
		return value{ifFalse: ifHarmless}
	}

	return value{}
}

var optionName = lazyregexp.New(`^--?[a-zA-Z][\w-]*=?$`)

// notAmongOptions returns what follows if a word is not on a list of options. Its author knows which options of the program are
// dangerous, and the analysis does not.
func (m *machine) notAmongOptions(word, list value) (f facts) {
	hasOptions := slices.ContainsFunc(m.items(list), func(item value) bool { return item.exact && optionName.MatchString(item.text) })

	for _, t := range word.taints {
		if !t.secret() && list.isList() && (hasOptions || t.argument().seesDash) {
			f = f.and(facts{t.argument(): dash})
		}
	}

	return f
}

// seeDash records that code asks whether a value is an option.
func (v value) seeDash(prefix value) {
	if prefix.exact && prefix.text != "" && strings.Trim(prefix.text, "-") == "" {
		for _, t := range v.taints {
			t.argument().seesDash = true
		}
	}
}

// sharedCharacters evaluates the intersection of the characters of a text with fixed ones.
func (m *machine) sharedCharacters(text, fixed value) value {
	var characters strings.Builder

	for _, item := range m.valuesOf(fixed) {
		if item.exact && len(item.text) == 1 {
			characters.WriteString(item.text)
		}
	}

	return value{ifFalse: text.checked(withoutAny(characters.String()))}
}

// equalItems compares two tuples, such as the schemes and hosts of two addresses. It leaves out inner lists, which can contain
// themselves.
func (m *machine) equalItems(a, b []value) (v value) {
	for i := range min(len(a), len(b)) {
		if !a[i].isList() {
			v.ifTrue = v.ifTrue.and(m.equal(a[i], b[i]).ifTrue)
		}
	}

	return v
}

// wholeDomain matches an expression that only accepts certain domains, or names below them.
var wholeDomain = lazyregexp.New(`^(?:\(\?i\))?(?:\^|\\\.|\((?:\?:)?\^\|\\\.\)).*\\\.[a-z(][a-z|?:()]*\$$`)

func (v value) isHost() bool { return len(v.taints) > 0 && v.taints[0].name == hostPart }

// refinement returns the context that Zod passes to a check. Adding an issue to it refuses the value.
func (m *machine) refinement() value {
	context := &object{}

	m.setField(context, "addIssue", native(func(*call) value {
		m.ended = left
		return value{}
	}))

	return context.value()
}
