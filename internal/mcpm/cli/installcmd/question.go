package installcmd

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// showStep prints what a user must know to accept a version: who made it, what it can access, what it needs, and how far it
// was checked. An update shows its changes instead of the first three. Everything else is in showDetails.
func (pl *changePlan) showStep(ctx context.Context, a *app.App, st installer.Step, origin string) {
	remote := len(declared.RemoteHosts(st.New.Manifest)) > 0
	confined := !remote && pl.confined(a, st)

	if st.Previous != nil {
		showChange(a, st, pl.changesOf(a, st))
	}

	if st.Previous == nil || st.Old == nil {
		fmt.Fprintf(a.IO.Err, "%s\n", a.IO.Wrap(a.IO.Accent(stepLabel(st))+" "+progress.Clean(sourceOf(st, origin)), 0))
		pl.showAccess(ctx, a, st, confined)
	}

	showTrust(a, st)

	if a.IO.Verbosity > 0 {
		showDetails(a, st)
	}
}

// factIndent is the column at which the text of a line starts.
const factIndent = 12

// showFact prints one line of the question, unless its text is empty.
func showFact(a *app.App, label, text string) { showLabeled(a, a.IO.Dim, label, text) }

// showWarning prints a line that may change the user's decision.
func showWarning(a *app.App, label, text string) { showLabeled(a, a.IO.Yellow, label, text) }

func showLabeled(a *app.App, paint func(string) string, label, text string) {
	if text != "" {
		fmt.Fprintf(a.IO.Err, "  %s%s\n", paint(fmt.Sprintf("%-*s", factIndent-2, label)), a.IO.Wrap(progress.Clean(text), factIndent))
	}
}

// showTrust prints the verdict, and who vouches for the version. Only a verdict that warns takes more than one line.
func showTrust(a *app.App, st installer.Step) {
	vouches := "publisher not verified"
	if !st.Name.Unlisted() {
		vouches = st.New.Trust.Brief()
	}

	if !st.New.Verdict.Level.Warns() {
		showFact(a, "Trust", scoredOf(st).Short()+"; "+vouches)
		return
	}

	showFact(a, "Trust", vouches)
	showWarning(a, "Security", scoredOf(st).Headline())

	for _, line := range scoredOf(st).Worst() {
		showWarning(a, "Finding", line)
	}
}
