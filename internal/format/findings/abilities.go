package findings

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// The rules for what a running server used. Their findings are on the list CanDo.
const (
	UsesHost    = "behavior/uses-host"    // Host has the host.
	UsesProgram = "behavior/uses-program" // Excerpt has the name of the program.
	ReadsFile   = "behavior/reads-file"   // File has the path.
	WritesFile  = "behavior/writes-file"  // File has the path.
)

// Abilities is what a server can do, as far as a scan saw it.
type Abilities struct {
	Hosts    []string `json:"hosts,omitempty" doc:"Hosts that it connects to." example:"[\"any URL (tool fetch)\",\"api.github.com\"]"`
	Programs []string `json:"programs,omitempty" doc:"Programs that it starts, and code and SQL that it runs." example:"[\"any command (tool run)\",\"git\"]"`
	Files    []string `json:"files,omitempty" doc:"Files that it reads or writes." example:"[\"~/.config/acme (writes)\"]"`
}

func shownPath(path string) string { return strings.Replace(path, "${workspace}", "PROJECT", 1) }

// Abilities sums up the list CanDo. What a caller of a tool can choose comes first.
func (r *Report) Abilities() Abilities {
	var a Abilities

	tools := map[string][]string{}

	for _, f := range r.On(CanDo) {
		switch f.Rule {
		case UsesHost:
			a.Hosts = append(a.Hosts, strings.TrimSuffix(f.Host, ":443"))
		case UsesProgram:
			a.Programs = append(a.Programs, f.Excerpt)
		case ReadsFile:
			a.Files = append(a.Files, shownPath(f.File))
		case WritesFile:
			a.Files = append(a.Files, shownPath(f.File)+" (writes)")
		default:
			tools[f.Kind()] = append(tools[f.Kind()], cmp.Or(f.Tool, "*"))
		}
	}

	offered := func(kind, what string) []string {
		names := sortedSet(tools[kind])

		switch len(names) {
		case 0:
			return nil
		case 1:
			return []string{what + " (tool " + names[0] + ")"}
		default:
			return []string{what + " (tools " + core.Some(names, 3) + ")"}
		}
	}

	return Abilities{
		Hosts: slices.Concat(offered("fetches-urls", "any URL"), sortedSet(a.Hosts)),
		Programs: slices.Concat(
			offered("runs-commands", "any command"),
			offered("runs-code", "any code"),
			offered("runs-sql", "any SQL"),
			sortedSet(a.Programs),
		),
		Files: slices.Concat(offered("opens-any-path", "any path"), sortedSet(a.Files)),
	}
}

func sortedSet(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
