package recall

import (
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
)

// admitManaged applies the managed configuration, after it got the current one if that is due.
func (g *Gate) admitManaged(in *launcher.Installed) error {
	m := g.app.Managed()
	if m.Due() {
		_ = m.Update(g.ctx, managed.AtStart) // The stored one serves until its grace period ends.
	}

	m.WarnMissing()

	return m.Admit(in.Name, in.Locked)
}

// updateManaged gets the configuration in the background if that is due. The caller holds g.mu.
func (g *Gate) updateManaged() {
	if m := g.app.Managed(); g.ctx.Err() == nil && m.Due() {
		g.work.Go(func() { _ = m.Update(g.ctx, managed.Patiently) }) // The stored one serves until its grace period ends.
	}
}
