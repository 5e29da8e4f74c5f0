package app

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
)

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
