package installcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// announce prints the warnings about the versions in a plan, and returns the steps that need consent.
func (pl *changePlan) announce(a *app.App) []installer.Step {
	var asking []installer.Step

	for _, st := range pl.Steps {
		d := st.New.Detail
		for _, n := range st.Notes {
			a.IO.Warnf("%s", progress.Clean(fmt.Sprintf("%s %s %s", st.ID(), st.Version, n)))
		}

		warnState(a, st.ID(), st.Version, d.State, d.Message, d.Replacement)

		if st.Previous == nil || st.Previous.Version != st.Version {
			asking = append(asking, st)
		}
	}

	return asking
}

// consent shows the permissions of new servers and the changes of updates, and asks the user to confirm.
func (o *changeOptions) consent(ctx context.Context, a *app.App, pl *changePlan, asking []installer.Step) error {
	quiet := a.IO.Verbosity < 0 && (o.Yes || !a.IO.Interactive())
	if a.JSON || len(asking) == 0 || quiet {
		for _, st := range asking {
			for _, d := range publisherChanges(st) {
				a.IO.Warnf("%s", progress.Clean(fmt.Sprintf("%s %s comes from another %s: %s", st.ID(), st.Version, d.Label, d.Text)))
			}

			warnFindings(a, st)
			pl.warnRisky(a, st)
		}

		return o.decide(ctx, a, pl, asking, false)
	}

	origins := originsOf(ctx, a, asking)
	asking = slices.Clone(asking) // The steps are replaced by copies with proposed permissions, so that the details show those too.

	for i, st := range asking {
		if st.Previous == nil {
			shown, err := o.withProposal(ctx, a, pl, st)
			if err != nil {
				return err
			}

			asking[i] = shown
		}

		pl.showStep(ctx, a, asking[i], origins[i])
	}

	return o.decide(ctx, a, pl, asking, true)
}

// decide returns the answer: from --yes, from the user, or no. It also asks about servers without declared permissions,
// because they may run with full access.
func (o *changeOptions) decide(ctx context.Context, a *app.App, pl *changePlan, asking []installer.Step, shown bool) error {
	showOutside(a, asking)
	o.showManaged(a, asking)

	switch {
	case len(asking) == 0 || o.DryRun:
		return nil
	case o.Yes || !a.IO.Interactive():
		if err := o.refuseWidened(asking, shown); err != nil {
			return err
		}

		if o.Yes {
			return nil
		}
	}

	switch {
	case !a.IO.Interactive() || !shown:
		var names []string
		for _, st := range asking {
			names = append(names, st.ID().String())
		}

		verb := "install"
		if o.Trying {
			verb = "try"
		}

		flags, _ := pl.neededFlags()

		return app.Usage("Confirmation needed to %s %s", verb, core.List(names)).
			WithHint("check the permissions, then run again with %s", strings.Join(flags, " "))
	}

	return o.ProjectLock.Ask(ctx, pl.Sources(), func() error { return o.ask(ctx, a, asking) })
}

// ask asks the user, and shows details as often as they want.
func (o *changeOptions) ask(ctx context.Context, a *app.App, asking []installer.Step) error {
	question := "Install? [y/N/d for details]"
	answers := "nyd"

	switch {
	case o.Trying:
		question = "Try it? [y/N/d for details]"
	case o.Verb == "update":
		question = "Update? [y/N/d for details]"
	case o.Verb == "install":
		question = "Install? [y/N/d for details/c to customize]"
		answers = "nydc"
	}

	for {
		asked := a.Now()
		answer, err := a.IO.Choose(ctx, question, answers)
		o.waited += a.Now().Sub(asked)

		switch {
		case err != nil:
			return err
		case answer == 'y' || answer == 'c':
			o.everySetting = answer == 'c'
			return nil
		case answer == 'n':
			return app.ErrDeclined
		}

		for _, st := range asking {
			showDetails(a, st)
		}
	}
}

// refuseWidened refuses versions that need more permissions than before, which --yes alone does not accept: a trusted
// server must not get more access without the user's knowledge. It doesn't repeat what was already shown.
func (o *changeOptions) refuseWidened(asking []installer.Step, shown bool) error {
	if o.widen {
		return nil
	}

	var (
		issues []core.Issue
		names  []string
	)

	for _, st := range asking {
		wider := addedPermissions(st)
		for _, w := range wider {
			if shown {
				break
			}

			issues = append(issues, core.Issue{Message: progress.Clean(fmt.Sprintf("%s %s -> %s   %s", st.ID(), st.Previous.Version, st.Version, w))})
		}

		if len(wider) > 0 {
			names = append(names, st.ID().String())
		}
	}

	if len(names) == 0 {
		return nil
	}

	verb := "needs"
	if len(names) > 1 {
		verb = "need"
	}

	return store.Refused("%s %s more permissions than before. No changes were made.", core.List(names), verb).WithIssues(issues).
		WithHint("to accept them, run again with --yes --accept-permissions")
}

// neededFlags returns the flags that accept a plan without a question, and the servers that need more permissions than
// before.
func (pl *changePlan) neededFlags() (flags, wider []string) {
	for _, st := range pl.Steps {
		if st.Previous != nil && st.Previous.Version == st.Version {
			continue
		}

		flags = []string{"--yes"}

		if len(addedPermissions(st)) > 0 {
			wider = append(wider, st.ID().String())
		}
	}

	if len(wider) > 0 {
		flags = append(flags, "--accept-permissions")
	}

	if pl.sandboxes.NeedsFlag() {
		flags = append(flags, "--sandbox=false")
	}

	return flags, wider
}

// scriptHint says after --dry-run what will be asked, and which flags answer it.
func (pl *changePlan) scriptHint() string {
	flags, wider := pl.neededFlags()
	switch {
	case len(flags) == 0:
		return ""
	case len(wider) == 1:
		return " In scripts, add " + strings.Join(flags, " ") + ": " + wider[0] + " needs more permissions than before."
	case len(wider) > 1:
		return " In scripts, add " + strings.Join(flags, " ") + ": " + core.List(wider) + " need more permissions than before."
	}

	return " In scripts, add " + strings.Join(flags, " ") + "."
}

// addedPermissions returns the permissions that a new version adds. If the old manifest is no longer stored, it compares with
// the permissions in the lockfile.
func addedPermissions(st installer.Step) []string {
	if st.Previous == nil {
		return nil
	}

	old := st.Old
	new := st.New.Manifest
	if old == nil {
		old = &manifest.Manifest{Permissions: st.Previous.Permissions}
		new = &manifest.Manifest{Permissions: new.Permissions}
	}

	var out []string

	for _, d := range declared.PermissionChanges(old, new) {
		if d.Mark == "+" {
			out = append(out, strings.TrimSuffix(d.Text, declared.NewMark))
		}
	}

	return out
}

// publisherChanges returns changes of the publisher or hub of a server.
func publisherChanges(st installer.Step) []declared.Difference {
	if st.Previous == nil {
		return nil
	}

	return declared.PublisherChanges(st.Previous, st.New.Entry())
}
