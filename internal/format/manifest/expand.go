package manifest

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Variables have the form ${NAME}. $${NAME} stands for the text ${NAME}. There is no other syntax, and no shell is
// involved.
var (
	variableRE = lazyregexp.New(`\$?\$\{([A-Za-z_][A-Za-z0-9_.-]*)\}`)
	soleRE     = lazyregexp.New(`^\$\{([A-Za-z_][A-Za-z0-9_.-]*)\}$`)
)

// knownVariables are set by mcpm and need no configuration.
var knownVariables = []string{"version", "name", "workspace", "bundle", "HOME", "USER", "TMPDIR", "PATH"}

// KnownVariable reports whether mcpm sets ${name}.
func KnownVariable(name string) bool { return slices.Contains(knownVariables, name) }

// Expand replaces each ${NAME} in s with the result of get(NAME). $${NAME} becomes ${NAME}.
func Expand(s string, get func(name string) string) string {
	if !strings.Contains(s, "${") {
		return s
	}

	return variableRE.ReplaceAllStringFunc(s, func(found string) string {
		if strings.HasPrefix(found, "$$") {
			return found[1:]
		}

		return get(found[2 : len(found)-1])
	})
}

// variablesIn returns the names of the variables in s.
func variablesIn(s string) []string {
	var names []string

	Expand(s, func(name string) string { names = append(names, name); return "" })

	return names
}

// soleVariable returns the name if s is just one variable, or "".
func soleVariable(s string) string {
	if p := soleRE.FindStringSubmatch(s); p != nil {
		return p[1]
	}

	return ""
}
