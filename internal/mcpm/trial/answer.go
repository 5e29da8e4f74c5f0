package trial

import (
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// keepAnswer records the result of the trial start, so that the installation need not start the server again. It does so only if
// a second start could not differ: the server lacked nothing and gets no files. m must be complete.
func (t *Trial) keepAnswer(m *manifest.Manifest, e *store.Locked, first *outcome) {
	missed := first.needs.Network != nil || first.needs.Subprocess || len(first.needs.Filesystem)+len(first.ownDirs)+len(first.refused) > 0
	hasFiles := m.Permissions != nil && len(m.Permissions.Filesystem) > 0

	if missed || hasFiles {
		return
	}

	s, err := t.Launcher.Settings()
	if err != nil {
		return
	}

	if s.Contained {
		return
	}

	entry := *e
	entry.Manifest = digest.SHA256(m.Canonical())

	t.Launcher.KeepAnswer(&entry, first.report.Capabilities)
}
