package app

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest/edit"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
)

// DependencyLines returns the line of each dependency in mcp.json.
func DependencyLines(text []byte) map[core.Name]int {
	lines := map[core.Name]int{}

	doc, err := jsonc.Parse(store.ManifestFile, text, true)
	if err != nil {
		return lines // missing, or reported by the code that needs it
	}

	for _, group := range []string{edit.DevDependencies, edit.Dependencies} { // the later group wins
		if deps := doc.Get(group); deps != nil {
			for _, m := range deps.Members {
				if n, err := core.ParseLocalName(m.Name); err == nil {
					lines[n] = m.Line
				}
			}
		}
	}

	return lines
}

// CompareNames orders names for slices.SortFunc.
func CompareNames(a, b core.Name) int { return strings.Compare(string(a), string(b)) }

// HostNames returns the names of AI applications as a list: "Claude Desktop, Cursor and VS Code".
func HostNames(ids []string) string {
	var names []string

	for _, id := range ids {
		if h, ok := hosts.ByID(id); ok {
			names = append(names, h.Name)
		}
	}

	return core.List(names)
}

// SortNames orders names.
func SortNames(names []core.Name) { slices.SortFunc(names, CompareNames) }
