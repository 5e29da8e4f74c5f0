package installcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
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

	showFact(a, "Trust", trustOf(st, confined))

	for _, line := range seriousFindings(st) {
		showWarning(a, "Finding", line)
	}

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

// trustOf says in one line what protects the user, and what was not checked.
func trustOf(st installer.Step, confined bool) string {
	var parts []string

	if confined {
		parts = append(parts, "sandboxed")
	}

	parts = append(parts, scanInBrief(st))

	if st.Name.Unlisted() {
		parts = append(parts, "publisher not verified")
	} else {
		parts = append(parts, st.New.Trust.Brief())
	}

	return strings.Join(parts, "; ")
}

func scanInBrief(st installer.Step) string {
	s := st.New.Security
	count := reportOf(st).Count()

	switch {
	case s == nil:
		return "not scanned"
	case st.New.Registry == store.Starter && count == "": // Scans in the starter catalog have no score, because they ran without advisories.
		return "scanned, no findings"
	case st.New.Registry == store.Starter:
		return count
	case !s.Score.Scanned && s.Full:
		return "not scanned completely" + phrase.Prefixed("; ", count)
	case !s.Score.Scanned: // The quick checks may have found something.
		return "not scanned" + phrase.Prefixed("; ", count)
	}

	return "security score " + scoreInBrief(s.Score) + phrase.Prefixed("; ", count)
}

// scoreInBrief leaves the number of measured parts to mcpm info.
func scoreInBrief(s findings.Score) string {
	if !s.Rating().Complete {
		return fmt.Sprintf("%d of 100, incomplete", s.Total)
	}

	return fmt.Sprintf("%d of 100", s.Total)
}

// seriousFindings returns the high and critical findings. The line about trust counts the others, too.
func seriousFindings(st installer.Step) []string {
	serious := slices.DeleteFunc(reportOf(st).Findings(), func(f findings.Finding) bool { return f.Severity.Rank() < core.High.Rank() })

	return (&findings.Report{Results: []findings.Result{{Findings: serious}}}).Worst()
}
