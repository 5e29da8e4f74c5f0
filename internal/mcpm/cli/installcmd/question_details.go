package installcmd

import (
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// showDetails prints what the question leaves out: tools, packages, all settings, and what was checked.
func showDetails(a *app.App, st installer.Step) {
	m := st.New.Manifest
	line := func(label, text string) {
		fmt.Fprintf(a.IO.Err, "    %s%s\n", a.IO.Dim(fmt.Sprintf("%-13s", label)), a.IO.Wrap(text, 17))
	}

	fmt.Fprintf(a.IO.Err, "  %s\n", a.IO.Accent(stepLabel(st)))

	if m.Description != "" {
		line("description", progress.Clean(m.Description))
	}

	for _, c := range manifest.CapabilitiesOf(m) {
		line(string(c.Type), strings.TrimSpace(a.IO.Accent(progress.Clean(c.Name))+"  "+cleanLines(c.Description)))
	}

	for _, art := range st.New.Entry().Artifacts {
		line(art.Type, progress.Clean(strings.TrimSpace(art.Identifier+" "+art.Version+" "+art.Integrity)))
	}

	app.PrintAsks(a.IO, a.IO.Err, declared.Asks(m))

	checks := scanLines(st)
	if !st.Name.Unlisted() {
		checks = append([]string{st.New.Trust.Label()}, checks...)
	}

	label := "checks"

	for _, text := range checks {
		line(label, progress.Clean(text))
		label = ""
	}
}

// scanLines returns the result of the scan, or how to get one.
func scanLines(st installer.Step) []string {
	if st.New.Security != nil {
		return scoredOf(st).Brief()
	}

	name := st.Name.String()
	if st.Previous != nil && !st.Name.Unlisted() { // Without a version, mcpm scan would scan the installed one.
		name += "@" + st.Version
	}

	return []string{"To scan it: mcpm scan " + name}
}

// cleanLines makes untrusted text safe to display, and keeps its lines. It removes empty ones.
func cleanLines(s string) string {
	var lines []string

	for line := range strings.Lines(s) {
		line = strings.TrimRight(progress.Clean(line), " ")
		if line != "" {
			lines = append(lines, line)
		}
	}

	return strings.Join(lines, "\n")
}
