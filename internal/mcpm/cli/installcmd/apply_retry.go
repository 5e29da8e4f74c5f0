package installcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
)

// maxRetries limits how often more permissions are proposed for a server that does not start.
const maxRetries = 3

// retryStart proposes the permissions that a new server or version lacked, and starts it again. The trial start before the user's consent
// ends at the first refusal, so it cannot show what a server needs once it can read the project.
func (o *changeOptions) retryStart(ctx context.Context, a *app.App, pl *changePlan, st *installer.Step, in *launcher.Installed, attempt launcher.Attempt) error {
	for round := 0; round < maxRetries && st.Failure != nil && !a.Assisted && !launcher.WritesItself(st.Failure); round++ {
		more, err := o.allowLacking(ctx, a, pl, st, in, attempt)
		if err == nil && !more {
			more, err = o.allowLogin(ctx, a, pl, in, st.Failure)
		}

		if err != nil {
			return err
		}

		if !more {
			return nil
		}

		st.Started, st.Failure = a.Launcher().Try(ctx, in, attempt)
	}

	return ctx.Err()
}

// allowLacking offers the permissions that the sandbox refused at the start. It only applies to servers whose permissions mcpm
// proposed, not to those whose publisher declared them.
func (o *changeOptions) allowLacking(ctx context.Context, a *app.App, pl *changePlan, st *installer.Step, in *launcher.Installed, attempt launcher.Attempt) (bool, error) {
	_, proposed := pl.proposals[st.ID()]
	proposed = proposed && st.New.Registry == store.Official
	if !proposed && !trial.Described(st.Name) {
		return false, nil
	}

	lacking := trial.Proposable(a.Launcher().Lacking(ctx, in, attempt))
	if lacking == nil {
		return false, nil
	}

	printFailure(a, st.ID(), st.Failure)
	a.IO.Notef("  Guess: to start, it also needs what the sandbox refused:\n")

	if a.IO.Verbosity >= 0 || o.Asks(a) {
		app.PrintAsks(a.IO, a.IO.Err, declared.Asks(&manifest.Manifest{Permissions: lacking}))
	}

	if yes, err := o.askYesNo(ctx, a, pl, "  Allow? [y/N]", o.Yes && (st.Previous == nil || o.widen)); err != nil || !yes {
		return false, err
	}

	if proposed {
		pl.propose(st.ID(), lacking)
		return true, pl.grantProposals(o.ProjectLock.Home)
	}

	err := pl.Widen(st, lacking)
	in.Manifest = st.New.Manifest

	return true, err
}

// printFailure shows the server's own error, which comes before any guess at its cause.
func printFailure(a *app.App, id core.Name, failure error) {
	line := failure.Error()
	if e, ok := errors.AsType[*core.Error](failure); ok && len(e.Issues) > 0 {
		line = e.Issues[0].Message
	}

	a.IO.Notef("  %s\n", a.IO.Wrap(id.String()+" does not start: "+progress.Clean(line), 4))
}

// allowLogin asks whether a server may use the user's login for the service that it is named after. --yes does not answer this
// question.
func (o *changeOptions) allowLogin(ctx context.Context, a *app.App, pl *changePlan, in *launcher.Installed, failure error) (bool, error) {
	login, lacks := a.Launcher().LackingLogin(in)
	if !lacks {
		return false, nil
	}

	if o.Asks(a) {
		printFailure(a, in.Name, failure)
	}

	question := a.IO.Wrap(fmt.Sprintf("Guess: it lacks your login. May it %s? [y/N]", login.Action()), 2)
	yes, err := o.askYesNo(ctx, a, pl, "  "+question, false)
	if err != nil {
		return false, err
	}

	if !yes {
		return false, nil
	}

	pl.proposals[in.Name] = append(pl.proposals[in.Name], login.Permission())

	return true, pl.grantProposals(o.ProjectLock.Home)
}

// askYesNo asks the user a yes-or-no question. If the user cannot be asked, it returns the parameter otherwise.
func (o *changeOptions) askYesNo(ctx context.Context, a *app.App, pl *changePlan, question string, otherwise bool) (yes bool, err error) {
	if !o.Asks(a) {
		return otherwise, nil
	}

	err = o.whileAsking(ctx, a, pl, func() error {
		answer, err := a.IO.Choose(ctx, question, "ny")
		if err != nil {
			return err
		}

		yes = answer == 'y'

		return nil
	})

	return yes, err
}
