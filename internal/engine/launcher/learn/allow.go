package learn

import (
	"strings"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Outcome describes whether the server could connect to the host.
func (h Host) Outcome() string {
	switch {
	case h.Passed:
		return "passed"
	case h.Direct && h.never():
		return "blocked, because the sandbox has its own localhost; net=localhost:" + h.Port + " allows this port of your machine"
	case h.Direct:
		return "refused: " + egress.NoRule
	}

	return "refused: " + h.Reason
}

// Allow returns the arguments of mcpm allow for these permissions.
func (l *Learned) Allow() string {
	var flags []string

	add := func(kind, value string) { flags = append(flags, " "+shell.Quote(kind+"="+value)) }

	if l.Permissions.Network != nil {
		for _, rule := range l.Permissions.Network.Outbound {
			add("net", rule)
		}
	}

	for _, f := range l.Permissions.Filesystem {
		path := f.Path
		for name, short := range map[string]string{"${workspace}": ".", "${HOME}": "~"} {
			if rest, ok := strings.CutPrefix(path, name); ok {
				path = short + rest
			}
		}

		add(f.Access, path)
	}

	if l.Permissions.Subprocess {
		flags = append(flags, " subprocess")
	}

	return strings.Join(flags, "")
}
