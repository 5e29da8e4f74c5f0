// Package changes compares two states of a server, and classifies each difference by what it means for those who use it. The hub,
// the guard, update, outdated, and publish all use it, so that they agree.
package changes

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Classes of changes.
const (
	Harmless = "harmless" // Calls that worked still do, and no check found anything suspicious.
	Breaking = "breaking" // A call or a setup which worked can fail.
	Risky    = "risky"    // The server can do more, or has a text that the scan flags.
)

// Reworded ends the text of a change that only concerns a description.
const Reworded = "was reworded"

// classes is in the order of their importance.
var classes = []string{Risky, Breaking, Harmless}

// maxText limits the text of one change, in bytes, since servers choose the names in it.
const maxText = 300

// List has changes, the most important first.
type List []wire.Change

func (l *List) add(class, part, name, format string, args ...any) {
	*l = append(*l, wire.Change{
		Class: class,
		Part:  part,
		Name:  human.Shorten(name, maxText),
		Text:  human.Shorten(fmt.Sprintf(format, args...), maxText),
	})
}

// sorted sorts the changes by importance. It also removes duplicates, which occur for servers with several entries.
func (l List) sorted() List {
	seen := map[wire.Change]bool{}

	l = slices.DeleteFunc(l, func(c wire.Change) bool {
		again := seen[c]
		seen[c] = true

		return again
	})

	slices.SortStableFunc(l, func(a, b wire.Change) int {
		return cmp.Compare(slices.Index(classes, a.Class), slices.Index(classes, b.Class))
	})

	return l
}

// With returns the changes of both lists, each once.
func (l List) With(other List) List {
	all := slices.Clone(l)

	for _, c := range other {
		if !slices.ContainsFunc(l, func(known wire.Change) bool { return known.Text == c.Text }) {
			all = append(all, c)
		}
	}

	return all.sorted()
}

// Class returns the class of the most important change, or "" if there is none.
func (l List) Class() string {
	if len(l) == 0 {
		return ""
	}

	return l[0].Class
}

// Of returns the changes of one class.
func (l List) Of(class string) List {
	return slices.DeleteFunc(slices.Clone(l), func(c wire.Change) bool { return c.Class != class })
}

// Counts returns a text such as "1 risky, 2 harmless".
func (l List) Counts() (text string) {
	for _, class := range classes {
		if n := len(l.Of(class)); n > 0 {
			text += fmt.Sprintf(", %d %s", n, class)
		}
	}

	return text[min(len(text), 2):]
}

// Summary names the first changes, and counts the rest.
func (l List) Summary(n int) string {
	texts := make([]string, len(l))
	for i, c := range l {
		texts[i] = c.Text
	}

	return core.Some(texts, n)
}

// Compatible reports whether semantic versioning promises that to can replace from, that is, whether to is in the range ^from.
func Compatible(from, to string) bool {
	rng, err := semver.ParseRange("^" + from)
	return err == nil && from != to && rng.Fits(to, nil)
}
