package recall

import (
	"context"
	"io"
	"time"

	"github.com/mcphub/mcphub/internal/advisory/local"
	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/report"
)

// Patience is how long a command waits for a list of recalls before it uses the one that it has.
const Patience = 3 * time.Second

// Database returns the path of the configured hub's copy of OSV on this machine, or "" if there is none. Unless --offline is set,
// it first updates the copy, if the hub can be reached.
func Database(ctx context.Context, a *app.App) (string, error) {
	s, err := a.Settings()
	if err != nil {
		return "", err
	}

	r, err := Remote(a, s.Registry)
	if err != nil {
		return "", err
	}

	if !a.Offline {
		if err := r.Update(ctx, Patience, local.Whole); err != nil {
			a.IO.Debugf("mcpm: could not update the advisories: %s\n", report.Clean(err.Error()))
		}
	}

	return r.Database(), ctx.Err()
}

// updateTime limits how long an installation waits for advisories.
const updateTime = 15 * time.Second

// Update gets the recalls, and enough advisories to warn of vulnerabilities, from a hub that the command has used. It does so
// once, and leaves errors to later commands.
func Update(ctx context.Context, a *app.App, url string) {
	if _, err := a.TrustRoot(ctx, url, false); err != nil || a.Offline { // a hub that signs nothing has no list
		return
	}

	if _, done := a.Advised.LoadOrStore(url, true); done {
		return
	}

	r, err := Remote(a, url)
	if err != nil {
		return
	}

	if c, err := a.ClientAt(url); err == nil {
		r.Client = c.Anonymous() // its connection is still open
	}

	ctx, cancel := context.WithTimeout(ctx, updateTime)
	defer cancel()

	r.Report = report.To(io.Discard) // packages may be showing their progress
	if err := r.Update(ctx, Patience, local.Extract); err != nil {
		a.IO.Debugf("mcpm: could not update the advisories: %s\n", report.Clean(err.Error()))
	}
}

// Refuse returns an error if a server that is about to be installed is recalled, as far as this machine knows.
func Refuse(a *app.App, id hub.Name, e *install.Locked) error {
	auditor, err := Auditor(a)
	if err != nil || !local.Any(auditor.Home) {
		return err
	}
	defer auditor.Close()

	result, _ := auditor.Check(id, e) // mcpm run repairs and reports damaged files

	recalls := result.Recalls()
	if len(recalls) == 0 {
		return nil
	}

	return hub.Errorf(app.RecalledKind, "%s %s was recalled: %s", id, e.Version, Why(&recalls[0])).
		WithIssues([]hub.Issue{{Message: "details      " + recalls[0].Page()}}).
		WithHint("choose another version or another server; to install it for an analysis, add --no-start")
}
