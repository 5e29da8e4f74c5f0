package auditcmd

import (
	"context"
	"slices"
	"sync"

	"github.com/mcphub/mcphub/internal/advisory/local"
	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/cli/recall"
	"github.com/mcphub/mcphub/internal/report"
	"github.com/spf13/cobra"
)

// warning are the commands that end with a warning about vulnerable servers.
var warning = []string{"install", "update", "outdated"}

// Warner warns of vulnerabilities after another command. It only asks hubs that the command used anyway.
type Warner struct {
	app    *app.App
	global bool

	mu   sync.Mutex
	used []string
}

// Start returns the Warner of a command, or nil if it has none.
func Start(a *app.App, c *cobra.Command) *Warner {
	dryRun, _ := c.Flags().GetBool("dry-run") // false without such a flag
	if dryRun || c.Parent() != c.Root() || !slices.Contains(warning, c.Name()) {
		return nil
	}

	w, next := &Warner{app: a}, a.OnHub
	w.global, _ = c.Flags().GetBool("global")

	a.OnHub = func(registry string) {
		w.mu.Lock()
		w.used = append(w.used, registry)
		w.mu.Unlock()

		if next != nil {
			next(registry)
		}
	}

	return w
}

// End prints the warnings. It never fails the command.
func (w *Warner) End(ctx context.Context) {
	if w == nil {
		return
	}

	if err := w.warn(ctx); err != nil {
		w.app.IO.Debugf("mcpm: could not check for vulnerabilities: %s\n", report.Clean(err.Error()))
	}
}

func (w *Warner) update(ctx context.Context) {
	w.mu.Lock()
	used := slices.Clone(w.used)
	w.mu.Unlock()

	for _, url := range used {
		recall.Update(ctx, w.app, url)

		h, err := w.app.Store()
		if _, asked := w.app.Advised.Load(url); err != nil || !asked {
			continue
		}

		if doubt := local.Of(h, url).Doubt(w.app.Now()); doubt != "" {
			w.app.IO.Warnf("%s", doubt)
		}
	}
}

func (w *Warner) warn(ctx context.Context) error {
	w.update(ctx)

	auditor, err := recall.Auditor(w.app)
	if err != nil || !local.Any(auditor.Home) {
		return err
	}
	defer auditor.Close()

	project, err := w.app.Project(w.global)
	if err != nil {
		return err
	}

	lock, err := local.ReadLockfile(project.Lock())
	if err != nil {
		return err
	}

	var vulnerable []local.Finding

	for _, id := range lock.Names() {
		r, failed := auditor.Check(id, lock.Servers[id])
		if failed != nil {
			err = failed
		}

		if recalls := r.Recalls(); len(recalls) > 0 {
			w.app.IO.Warnf("%s %s was recalled and will not start: %s", id, lock.Servers[id].Version, recall.Why(&recalls[0]))
		}

		vulnerable = append(vulnerable, r.Findings...)
	}

	if len(vulnerable) > 0 {
		w.app.IO.Warnf("found %s. For details, run mcpm audit%s", recall.Count(vulnerable), project.Flag())
	}

	return err
}
