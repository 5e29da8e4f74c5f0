package installcmd

import (
	"bytes"
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/recall"
)

// refuseRecalls fails if a rollback would bring back a recalled version or package. What stays as it is does not count.
func (b *back) refuseRecalls(ctx context.Context, a *app.App) (map[core.Name]launcher.Cleared, error) {
	changed := recall.Servers{}

	for name, e := range b.lock.Servers {
		if now := b.now.Servers[name]; now == nil || now.Version != e.Version || !bytes.Equal(core.JSON(now.Artifacts), core.JSON(e.Artifacts)) {
			changed[name] = e
		}
	}

	return recall.Admit(ctx, a, b.project, changed, "choose another generation: mcpm rollback"+b.project.Flag()+" --list")
}
