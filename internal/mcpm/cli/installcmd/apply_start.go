package installcmd

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"golang.org/x/sync/errgroup"
)

func (o *changeOptions) configuresServers() bool { return o.Verb == "install" || o.Verb == "update" }

// setUp configures the downloaded servers and starts each new version once, before the project changes.
func (o *changeOptions) setUp(ctx context.Context, a *app.App, pl *changePlan) error {
	if !o.configuresServers() {
		return nil
	}

	for _, st := range pl.Steps {
		if err := o.configure(ctx, a, pl, st); err != nil {
			return err
		}
	}

	var group errgroup.Group

	group.SetLimit(runtime.GOMAXPROCS(0))

	installed := make([]*launcher.Installed, len(pl.Steps))
	attempts := make([]launcher.Attempt, len(pl.Steps))

	for i := range pl.Steps {
		st := &pl.Steps[i]
		if !o.starts(*st) {
			continue
		}

		s := pl.setupOf(st.ID())
		installed[i] = pl.installed(*st)
		attempts[i] = launcher.Attempt{
			Values:     s.values,
			InArgs:     s.inArgs,
			Unconfined: o.Asks(a) || (replacesVersion(*st) && !pl.confined(a, *st)), // The installed version runs without a sandbox, too.
			Version:    app.Version,
			Always:     replacesVersion(*st),
			Heard:      func(r *transport.Report) { st.Report = r },
		}

		group.Go(func() error {
			st.Started, st.Failure = a.Launcher().Try(ctx, installed[i], attempts[i])
			return ctx.Err()
		})
	}

	if err := group.Wait(); err != nil {
		return err
	}

	for i := range pl.Steps {
		st := &pl.Steps[i]
		if err := o.retryStart(ctx, a, pl, st, installed[i], attempts[i]); err != nil {
			return err
		}

		if err := pl.explainTools(ctx, a, *st, installed[i], attempts[i]); err != nil {
			return err
		}

		if err := o.finishStart(ctx, a, pl, st, installed[i]); err != nil {
			return err
		}
	}

	return o.keepOldVersions(a, pl)
}

// finishStart deals with the outcome of a server's start.
func (o *changeOptions) finishStart(ctx context.Context, a *app.App, pl *changePlan, st *installer.Step, in *launcher.Installed) error {
	if o.starts(*st) && replacesVersion(*st) && !st.Started && st.Failure == nil {
		st.Failure = lacksNewValue(ctx, a, *st, in, pl.setupOf(st.ID()).values)
	}

	switch {
	case st.Failure == nil:
		return o.acceptShown(ctx, a, pl, *st)
	case replacesVersion(*st):
		reportFailure(ctx, a, *st)
		return nil
	}

	return o.handleStartFailure(ctx, a, pl, *st, in)
}

func (o *changeOptions) starts(st installer.Step) bool {
	return !o.noStart && !o.Trying && (st.Previous == nil || st.Previous.Version != st.Version)
}

// handleStartFailure reports a new server that does not start, and decides whether the installation fails. For a server from a hub, a script
// only gets a warning, because scripts install servers before the databases that they need are running.
func (o *changeOptions) handleStartFailure(ctx context.Context, a *app.App, pl *changePlan, st installer.Step, in *launcher.Installed) error {
	e := core.Errorf(core.Unavailable, "%s does not start: %s", st.ID(), st.Failure).WithCause(st.Failure)

	cause, ok := errors.AsType[*core.Error](st.Failure)
	if ok {
		e.Issues = cause.Issues
	}

	if errors.Is(st.Failure, transport.ErrCannotRun) { // This machine cannot run the program at all, so no later configuration would help.
		return app.No(e.WithHint("mcpm doctor shows what this machine lacks; to install it anyway, add --no-start"))
	}

	// A server that lacks a login is not refused, because mcpm allow only works once it is installed.
	login, lacksLogin := a.Launcher().LackingLogin(in)
	lacksLogin = lacksLogin && !launcher.WritesItself(st.Failure)

	if st.Name.Unlisted() && !o.Asks(a) && !lacksLogin {
		advice := cmp.Or(in.Guess(st.Failure), "check its arguments and variables")

		switch {
		case launcher.WritesItself(st.Failure):
			advice = cause.Hint
		case namesPort(in.Locked.Options):
			advice = "a guess: mcpm talks to it on stdin and stdout; if --port makes it serve HTTP instead, omit that argument"
		}

		return app.No(e.WithHint("%s; to install it anyway, add --no-start", advice))
	}

	a.IO.Warnf("%s", progress.Clean(e.Message))

	issues, more := core.First(e.Issues, 3)
	for _, issue := range issues {
		a.IO.Notef("  %s\n", progress.Clean(issue.Message))
	}

	if more > 0 {
		a.IO.Notef("  and %s\n", core.Count(more, "more line", "more lines"))
	}

	if cause != nil && cause.Hint != "" {
		a.IO.Notef("hint: %s\n", progress.Clean(cause.Hint))
	}

	if lacksLogin {
		a.IO.Notef("hint: to let it %s: mcpm allow%s %s %s\n", login.Action(), pl.Owner.Flag(), st.ID(), login.Permission())
	}

	reportFailure(ctx, a, st)

	if !o.Asks(a) {
		return nil
	}

	return o.whileAsking(ctx, a, pl, func() error {
		answer, err := a.IO.Choose(ctx, "  Keep it anyway? [y/N]", "ny")
		if err == nil && answer != 'y' {
			return app.ErrDeclined
		}

		return err
	})
}

// namesPort reports whether the user gave a server a port as an argument.
func namesPort(o *manifest.Options) bool {
	return o != nil && slices.ContainsFunc(o.Args, func(arg string) bool { return arg == "--port" || strings.HasPrefix(arg, "--port=") })
}

// reportFailure says how to tell the publisher about a server that does not start. With analytics, it also counts the
// failure, without the server's output.
func reportFailure(ctx context.Context, a *app.App, st installer.Step) {
	if st.Name.Unlisted() || st.New.Detail.Mirrored {
		return
	}

	a.IO.Notef("hint: to tell its publisher: mcpm report %s@%s \"MESSAGE\"\n", st.Name, st.Version)

	if s, err := a.Settings(); err != nil || !s.Analytics || a.Offline {
		return
	}

	if c, err := a.ClientFor(st.Name); err == nil { // Older hubs take no reports, and the installation does not depend on it.
		_ = c.Report(ctx, string(st.Name), wire.NewReport{
			Kind:     string(core.ReportFailure),
			Version:  st.Version,
			Platform: runtime.GOOS + "/" + runtime.GOARCH,
		})
	}
}

// failedServers returns the servers that did not start.
func (pl *changePlan) failedServers() (names []string) {
	for _, st := range pl.Steps {
		if st.Failure != nil {
			names = append(names, st.ID().String())
		}
	}

	return names
}
