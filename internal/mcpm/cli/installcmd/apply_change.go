package installcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

// showChange prints what an update changes in one server.
func showChange(a *app.App, st installer.Step, list changes.List) {
	leap := versions.Leap(st.Previous.Version, st.Version)
	if leap != "" {
		leap = " (" + leap + ")"
	}

	fmt.Fprintf(a.IO.Err, "%s %s -> %s%s\n", a.IO.Accent(st.ID().String()), st.Previous.Version, st.Version, leap)

	handed := publisherChanges(st)
	if st.Old == nil {
		showLines(a, handed)
		fmt.Fprintf(a.IO.Err, "  the old version is not on this machine, so the changes are unknown\n")
		showClasses(a, list)

		return
	}

	lines := append(handed, briefly(a, st.Seen.CapabilityChanges(st.Old, st.New.Manifest))...)
	lines = append(lines, declared.InputChanges(st.Old, st.New.Manifest)...)
	lines = append(lines, declared.PermissionChanges(st.Old, st.New.Manifest)...)
	showLines(a, lines)

	showClasses(a, list)

	if unknown := declared.UnknownTools(st.Old, st.New.Manifest); unknown != "" && !st.Seen.Known() {
		fmt.Fprintf(a.IO.Err, "  %-12s? %s\n", "tools", a.IO.Wrap(unknown, 16))
		return
	}

	if len(lines) == len(handed) && len(list) == 0 {
		same, whole := declared.SameTools(st.New.Manifest)

		if st.Seen.Known() && !whole {
			same = "the hub saw the same tools"
		}

		same += ", same permissions"
		if !whole {
			same += "; tools are checked when it starts"
		}

		fmt.Fprintf(a.IO.Err, "  %s\n", a.IO.Wrap(same, 2))
	}
}

// maxDetailed is how many lines about changed tools an update shows without -v.
const maxDetailed = 12

// briefly replaces many lines about changed tools by one, so that the new and removed tools and the risky changes stay in sight.
func briefly(a *app.App, lines []declared.Difference) []declared.Difference {
	var (
		kept    []declared.Difference
		changed []string
	)

	for _, l := range lines {
		if l.Label != "tools" || l.Mark == "+" || l.Mark == "-" {
			kept = append(kept, l)
			continue
		}

		name, _, _ := strings.Cut(l.Text, ": ")
		changed = append(changed, name)
	}

	if len(changed) <= maxDetailed || a.IO.Verbosity > 0 {
		return lines
	}

	slices.Sort(changed)

	summary := core.Some(slices.Compact(changed), maxNamedTools) + " changed (-v shows how)"

	return slices.Insert(kept, 0, declared.Difference{Label: "tools", Mark: "~", Text: summary})
}

// warnRisky names the risky changes of an update, where no question shows them.
func (pl *changePlan) warnRisky(a *app.App, st installer.Step) {
	if st.Previous == nil {
		return
	}

	risky := pl.changesOf(a, st).Of(changes.Risky)
	risky = slices.DeleteFunc(risky, func(c wire.Change) bool { return c.Part == wire.PartPermission || c.Part == wire.PartHost }) // These need their own flag.

	if len(risky) > 0 {
		a.IO.Warnf("in %s, %s", stepLabel(st), progress.Clean(risky.Summary(maxSerious)))
	}
}

// maxSerious is how many risky or breaking changes an update names without -v.
const maxSerious = 8

// showClasses says which changes are risky or breaking.
func showClasses(a *app.App, list changes.List) {
	for _, class := range []string{changes.Risky, changes.Breaking} {
		serious, more := core.First(list.Of(class), maxSerious)
		if a.IO.Verbosity > 0 {
			serious = list.Of(class)
			more = 0
		}

		label := class

		for _, c := range serious {
			fmt.Fprintf(a.IO.Err, "  %s%s\n", a.IO.Yellow(fmt.Sprintf("%-12s", label)), a.IO.Wrap(progress.Clean(c.Text), 14))
			label = ""
		}

		if more > 0 {
			fmt.Fprintf(a.IO.Err, "  %-12sand %d more (-v shows all)\n", "", more)
		}
	}

	if list.Class() == changes.Harmless {
		fmt.Fprintf(a.IO.Err, "  no risky or breaking change in what it declares\n")
	}
}

// showLines prints differences, grouped by kind.
func showLines(a *app.App, lines []declared.Difference) {
	label := ""

	for _, l := range lines {
		shown := l.Label
		if shown == label {
			shown = ""
		}

		label = l.Label

		mark := l.Mark
		switch mark {
		case "+":
			mark = a.IO.Green(mark)
		case "-":
			mark = a.IO.Red(mark)
		default:
			mark = a.IO.Yellow(mark)
		}

		fmt.Fprintf(a.IO.Err, "  %-12s%s %s\n", shown, mark, a.IO.Wrap(progress.Clean(l.Plain()), 16))
	}
}
