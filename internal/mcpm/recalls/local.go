package recalls

import (
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
)

// Local answers from the recalls that this machine has already downloaded. It implements launcher.Recalls.
type Local struct {
	Machine store.Machine
	Now     func() time.Time
}

// Of returns the reasons why a server must not run.
func (l Local) Of(p store.Project, name core.Name, locked *store.Locked) []Finding {
	s, err := l.Machine.Settings()
	if err != nil || locked == nil {
		return nil
	}

	h, err := l.Machine.Home()
	if err != nil || !Any(h) {
		return nil
	}

	auditor := NewAuditor(h, s)
	defer auditor.Close()

	auditor.Now = l.Now
	auditor.Exceptions, _ = ReadExceptions(l.Machine, p, l.Now()) // If a file is invalid, no exception applies. mcpm run reports the error.

	result, _ := auditor.Check(name, locked) // The command mcpm run reports and replaces damaged files.

	return result.Recalls()
}

// Admit returns an error if a server was recalled.
func (l Local) Admit(in *launcher.Installed) error {
	found := l.Of(in.Project, in.Name, in.Locked)
	if len(found) == 0 {
		return nil
	}

	steps := []string{"see " + found[0].Page()}
	if h, err := l.Machine.Home(); err == nil {
		steps = append(steps, HowToAccept(h, in.Project, &found[0], l.Now())...)
	}

	return store.Refused("it was recalled: %s", found[0].Title()).WithHint("%s", strings.Join(steps, "\n"))
}
