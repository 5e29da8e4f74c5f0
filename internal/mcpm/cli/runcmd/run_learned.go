package runcmd

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

// showLearned prints the result to stderr, because stdout belongs to the server.
func showLearned(io *term.IO, l *learn.Learned) {
	fmt.Fprintf(io.Err, "\nmcpm: permissions that %s needed in this run:\n\n", io.Accent(progress.Clean(strings.TrimSpace(l.Name+" "+l.Version))))
	fmt.Fprintf(io.Err, "%s\n\n", permissionsJSON(l))

	label := func(name, format string, args ...any) {
		fmt.Fprintf(io.Err, "  %s%s\n", io.Dim(fmt.Sprintf("%-10s", name)), io.Wrap(progress.Clean(fmt.Sprintf(format, args...)), 12))
	}

	for _, h := range l.Hosts {
		if h.Direct && slices.ContainsFunc(l.Hosts, func(o learn.Host) bool { return !o.Direct && o.Rule() == h.Rule() }) {
			continue // The same host also has an entry through the proxy, which has the result.
		}

		label("network", "%s: %s", h.Rule(), h.Outcome())
	}

	for _, f := range l.Files {
		label(f.Access, "%s", f.Path)
	}

	for _, p := range l.Programs {
		label("starts", "%s", p)
	}

	for _, w := range l.Wide {
		label("too wide", "%s; allow only the directory that it needs", w)
	}

	for _, w := range l.Lost {
		label("apart", "%s, which it saved in its own home directory, not in yours", w)
	}

	for _, u := range l.Unused {
		label("unused", "%s, which its mcp.json declares", u)
	}

	for _, d := range l.Doubtful {
		io.Warnf("mcpm does not propose %s, because %s", progress.Clean(d.Rule), d.Reason)
	}

	for _, s := range l.Secrets {
		io.Warnf("it tried to read %s, which contains secrets; mcpm never proposes this", progress.Clean(s))
	}

	for _, path := range l.RunLater {
		io.Warnf("it tried to change %s, which other programs run; mcpm never proposes this", progress.Clean(path))
	}

	if l.Container {
		io.Warnf("it ran in a container: mcpm can only check hosts, not files and programs")
	}

	if l.CutOff {
		io.Warnf("this list is incomplete, because the server tried too many things")
	}

	fmt.Fprintf(io.Err, "\n%s\n",
		io.Wrap("This only includes what the server did in this run. Try all its features, and review each permission before you add it to mcp.json.", 0))

	if allow := l.Allow(); allow != "" {
		fmt.Fprintf(io.Err, "To allow all: mcpm allow %s%s\n", progress.Clean(l.Name), allow)
	}
}

// permissionsJSON returns the permissions for mcp.json.
func permissionsJSON(l *learn.Learned) string {
	data, err := json.MarshalIndent(map[string]any{"permissions": l.Permissions}, "", "  ")
	if err != nil {
		return err.Error()
	}

	return string(data)
}
