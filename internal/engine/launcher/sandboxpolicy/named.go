package sandboxpolicy

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
)

// HostsIn returns network rules for the hosts in a URL, such as that of a database. Other texts have none.
func HostsIn(text string) []string {
	if compoundRE.MatchString(text) {
		return hostsInFields(text)
	}

	if !strings.Contains(text, "://") || strings.HasPrefix(text, "file:") {
		return nil
	}

	rules, err := hostsOf(text)
	if err != nil {
		return nil
	}

	return rules
}

// DataDir reports whether a path looks like the directory of one program in the home directory: ~/.notes, or
// ~/.local/share/notes.
func DataDir(home, path string) bool {
	parent, err := filepath.Rel(home, filepath.Dir(path))

	return err == nil && slices.Contains([]string{".", ".config", ".local/share", ".local/state"}, filepath.ToSlash(parent)) &&
		!strings.Contains(filepath.Base(path)[1:], ".") && !mask.Private(home, path)
}
