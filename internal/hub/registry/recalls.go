package registry

import (
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// RecallMark starts the message of a version that is yanked because an advisory about malware, or the hub that it is mirrored
// from, recalls it.
const RecallMark = "Recalled as malware by "

// Recalled reports whether the hub must not hand out or run a version.
func Recalled(v *core.Version) bool {
	return v.State == core.Quarantined || (v.State == core.Yanked && strings.HasPrefix(v.Message, RecallMark))
}

// Available reports whether a version can be installed. Its state does not tell, since a recalled version is only yanked.
func Available(v *core.Version) bool { return v.State.Fetchable() && !Recalled(v) } //nolint:forbidigo // This is the replacement.

// RefuseRecalled fails with Forbidden and the reason for a recalled version.
func RefuseRecalled(v *core.Version) error {
	if !Recalled(v) {
		return nil
	}

	return core.Errorf(core.Forbidden, "%s is %s%s", label(v.Name, v.Version), v.State, because(v.Message)).WithHint("choose another version")
}

// keepsRecall refuses a change by a maintainer that would end a recall, or imitate one.
func keepsRecall(actor core.Actor, v *core.Version, c Change) error {
	switch {
	case actor.Admin():
	case Recalled(v) && c.To != core.Unpublished:
		return core.Errorf(core.Forbidden, "%s can't be changed%s", label(v.Name, v.Version), because(v.Message)).WithHint("if the advisory is wrong, withdraw it")
	case strings.HasPrefix(c.Message, RecallMark):
		return core.Errorf(core.Invalid, "only the hub writes messages that start with %q", RecallMark).
			WithHint("to recall a version, publish an advisory about malware")
	}

	return nil
}
