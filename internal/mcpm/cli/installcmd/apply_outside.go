package installcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// outsideText names the hosts of a server's packages that are in no registry, except those in a previous entry. It returns
// "" without any.
func outsideText(st installer.Step, e *store.Locked) string {
	known := packages.Outside(st.Previous)

	added := slices.DeleteFunc(packages.Outside(e), func(one string) bool { return slices.Contains(known, one) })
	if len(added) == 0 {
		return ""
	}

	return progress.Clean(fmt.Sprintf("%s includes code that is in no package registry: %s.", st.ID(), core.Some(added, 10)))
}

// showOutside names those hosts before the user's consent, for servers whose packages are locked by then.
func showOutside(a *app.App, steps []installer.Step) {
	for _, st := range steps {
		if text := outsideText(st, st.New.Locked); text != "" {
			a.IO.Warnf("%s", text)
		}
	}
}

// confirmOutside asks about the hosts that were only found during the download, before anything of a server runs.
func (o *changeOptions) confirmOutside(ctx context.Context, a *app.App, pl *changePlan) error {
	found := false

	for _, st := range pl.Steps {
		if text := outsideText(st, pl.Next.Servers[st.ID()]); text != "" && st.New.Locked == nil {
			a.IO.Warnf("%s", text)

			found = true
		}
	}

	if !found || !o.Asks(a) {
		return nil
	}

	return o.whileAsking(ctx, a, pl, func() error {
		answer, err := a.IO.Choose(ctx, "  Continue? [y/N]", "ny")
		if err == nil && answer != 'y' {
			return app.ErrDeclined
		}

		return err
	})
}
