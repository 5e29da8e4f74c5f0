package apply

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/permissions"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

// showChange prints what an update changes in one server.
func showChange(ctx context.Context, a *app.App, st installer.Step, confined bool) {
	leap := versions.Leap(st.Previous.Version, st.Version)
	if leap != "" {
		leap = " (" + leap + ")"
	}

	fmt.Fprintf(a.IO.Err, "  %s %s -> %s%s\n", a.IO.Accent(st.ID().String()), st.Previous.Version, st.Version, leap)

	handed := handedOver(st)
	if st.Old == nil {
		showLines(a, handed)
		fmt.Fprintf(a.IO.Err, "    the old version is not on this machine, so the changes are unknown\n")
		showNew(a, st, originOf(ctx, a, st), confined)

		return
	}

	lines := append(handed, permissions.CapabilityChanges(st.Old, st.New.Manifest)...)
	lines = append(lines, permissions.InputChanges(st.Old, st.New.Manifest)...)
	lines = append(lines, permissions.PermissionChanges(st.Old, st.New.Manifest)...)
	showLines(a, lines)

	if len(lines) == len(handed) {
		same, whole := permissions.SameTools(st.New.Manifest)

		same += ", same permissions"
		if !whole {
			same += "; tools are checked when it starts"
		}

		fmt.Fprintf(a.IO.Err, "    %s\n", a.IO.Wrap(same, 4))
	}
}

// showLines prints differences, grouped by kind.
func showLines(a *app.App, lines []permissions.Difference) {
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

		fmt.Fprintf(a.IO.Err, "    %-12s%s %s\n", shown, mark, a.IO.Wrap(progress.Clean(l.Plain()), 18))
	}
}
