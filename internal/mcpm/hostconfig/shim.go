package hostconfig

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// maxShim is in bytes.
const maxShim = 16 << 10

var (
	shellScriptRE = lazyregexp.New(`^#![^\n]*[/ ](?:ba|da|z)?sh\s`)
	// scriptPathRE matches a path in a script, with the variable or the ~ at its start as a group of its own.
	scriptPathRE = lazyregexp.New(`(~|\$\{?\w+\}?)?"?(/[^\s"';]+)`)
)

// isShim reports whether a file is a shell script that names this program. The shims of version managers do not: they choose a
// version by the working directory and the variables of a shell, which an application does not have.
func (p Program) isShim(path string) bool {
	data, err := store.ReadFile(path, maxShim)
	if err != nil {
		return false
	}

	script := string(data)
	if !shellScriptRE.MatchString(script) {
		return false
	}

	if strings.Contains(script, `"`+p.Exe+`"`) || strings.Contains(script, "'"+p.Exe+"'") {
		return true
	}

	return slices.ContainsFunc(scriptPathRE.FindAllStringSubmatch(script, -1), func(found []string) bool {
		if strings.Trim(found[1], "${}") == "HOME" || found[1] == "~" {
			return SameFile(filepath.Join(p.UserHome, found[2]), p.Exe)
		}

		return SameFile(found[2], p.Exe) || SameFile(filepath.Join(filepath.Dir(path), found[2]), p.Exe)
	})
}
