package sandboxpolicy

import (
	"maps"
	"slices"
	"strings"
)

// optOuts turn off the update checks and usage reports of common libraries, whose connections the sandbox would refuse.
var optOuts = map[string]string{
	"DO_NOT_TRACK":              "1",
	"FASTMCP_CHECK_FOR_UPDATES": "off",
	"NO_UPDATE_NOTIFIER":        "1",
}

// withOptOuts adds the opt-outs for which an environment has no value.
func withOptOuts(env []string) []string {
	for _, name := range slices.Sorted(maps.Keys(optOuts)) {
		if !slices.ContainsFunc(env, func(kv string) bool { return strings.HasPrefix(kv, name+"=") }) {
			env = append(env, name+"="+optOuts[name])
		}
	}

	return env
}
