package app

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"
)

// AcceptDownloads lets the flag --yes of a command also accept downloads of Node.js and Python.
func (a *App) AcceptDownloads(f *pflag.FlagSet) { a.yes, _ = f.GetBool("yes") }

// AcceptLocked allows the downloads and builds that a lockfile needs, for a runner. The owner of the project has agreed to them.
func (a *App) AcceptLocked() {
	a.yes = true
	a.builds.Allow = true
}

// MayDownload implements packages.DownloadConsent.
func (a *App) MayDownload() bool { return a.yes || (a.IO.Interactive() && !a.JSON) }

// ConfirmDownload implements packages.DownloadConsent.
func (a *App) ConfirmDownload(ctx context.Context, reason, offer string) (bool, error) {
	if a.yes {
		a.IO.Notef("  %s\n", a.IO.Wrap(reason+".", 2))
		return true, nil
	}

	return a.Confirm(ctx, fmt.Sprintf("%s. mcpm can download %s and add it to the lockfile. Only mcpm's servers will use it.", reason, offer), "Download?")
}

// ConfirmLarge asks before a large download that no lockfile records.
func (a *App) ConfirmLarge(ctx context.Context, text string) (bool, error) {
	if a.yes {
		a.IO.Notef("  %s\n", a.IO.Wrap(text, 2))
		return true, nil
	}

	return a.Confirm(ctx, text, "Download?")
}
