package guardcmd

import (
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/guard"
)

// WarnWeak warns about each of the secrets among values that the guard cannot mask everywhere.
func WarnWeak(io *term.IO, values map[string]string, secrets []string) {
	for _, name := range secrets {
		if v := values[name]; v != "" && guard.Weak(v) {
			io.Warnf("%s is short or looks like a common word, so the guard does not mask it in ordinary text. Use a longer, random value", progress.Clean(name))
		}
	}
}
