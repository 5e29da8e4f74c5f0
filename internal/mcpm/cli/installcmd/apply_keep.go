package installcmd

import (
	"context"
	"errors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// replacesVersion reports whether a step replaces an installed version with another one.
func replacesVersion(st installer.Step) bool {
	return st.Previous != nil && st.Previous.Version != st.Version
}

// lacksNewValue returns an error if a new version cannot start without a value that the installed one did not need.
func lacksNewValue(ctx context.Context, a *app.App, st installer.Step, in *launcher.Installed, given map[string]string) error {
	if st.Old == nil {
		return nil
	}

	before, _, err := a.Launcher().MissingValues(ctx, in.Project, in.Name, st.Old, st.Previous.Options)
	if err != nil {
		return nil //nolint:nilerr // The installed version does not start either.
	}

	if len(before) > 0 {
		return nil
	}

	missing, _, err := a.Launcher().MissingValues(ctx, in.Project, in.Name, in.Manifest, in.Locked.Options)
	if err != nil {
		return err
	}

	for _, m := range missing {
		if given[m.Name] == "" {
			return core.Errorf(core.Invalid, "it needs a value for %s", progress.Clean(m.Name)).
				WithHint("update it in a terminal without --yes, which asks for the value")
		}
	}

	return nil
}

// keepOldVersions takes the new versions that do not start out of an update. Its error is only returned after the other servers are
// updated. If nothing else remains, or the versions belong together, nothing changes.
func (o *changeOptions) keepOldVersions(a *app.App, pl *changePlan) error {
	var failed []installer.Step

	for _, st := range pl.Steps {
		if st.Failure != nil && replacesVersion(st) {
			failed = append(failed, st)
		}
	}

	for i, st := range failed {
		failure := oldVersionStays(st)
		if o.Verb != "update" || !pl.KeepLocked(st.ID()) {
			return app.No(failure)
		}

		if i < len(failed)-1 {
			app.Report(a.IO, failure, false)
		}

		pl.notUpdated = app.No(failure)
	}

	if len(pl.Steps) == 0 {
		return pl.notUpdated
	}

	return nil
}

// oldVersionStays returns the error for a new version that does not start, with the server's own output.
func oldVersionStays(st installer.Step) error {
	e := core.Errorf(core.Unavailable, "%s does not start, so %s stays: %s", stepLabel(st), st.Previous.Version, st.Failure).WithCause(st.Failure)
	hint := ""

	if cause, ok := errors.AsType[*core.Error](st.Failure); ok {
		e.Issues = cause.Issues

		if cause.Hint != "" {
			hint = cause.Hint + "\n"
		}
	}

	return e.WithHint("%sto update it anyway, add --no-start", hint)
}
