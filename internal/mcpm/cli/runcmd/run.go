package runcmd

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/spf13/cobra"
)

type runOptions struct {
	*app.App
	members   app.MemberFlags
	global    bool
	entry     string
	allowHTTP bool
	recalled  bool
	yes       bool
	confined  sandboxFlags
	name      string
	extra     []string

	own bool // own means the server that the project describes, instead of an installed one.
}

func NewRun(a *app.App) *cobra.Command {
	o := &runOptions{App: a}
	c := &cobra.Command{
		Use:   "run NAME [-- ARGS...]",
		Short: "Run a server on stdin and stdout",
		Long: "Starts the locked version of a server. AI applications use this command. It connects remote servers to\n" +
			"stdin and stdout, too. The exit code is that of the server.\n\n" +
			"The guard blocks tools that have changed until you accept them, and keeps secrets from leaking (mcpm help\n" +
			"guard). A version that its hub has recalled does not start.",
		Example: "  mcpm run @acme/postgres\n  mcpm run @acme/postgres -- --read-only\n  mcpm run -g @acme/tickets\n" +
			"  mcpm run @acme/tickets --allow net=api.acme.example:443\n  mcpm run @acme/tickets --learn",
		Args: func(c *cobra.Command, list []string) error {
			n := len(list)
			if dash := c.ArgsLenAtDash(); dash >= 0 {
				n = dash
			}

			switch {
			case n == 0:
				return app.Usage("mcpm run needs the name of a server").WithHint("to list the installed servers: mcpm list")
			case n > 1:
				return app.Usage("mcpm run takes one name; arguments for the server go after --").WithHint("mcpm run %s -- %s", shell.Quote(list[0]), shell.Quote(list[1]))
			}

			return nil
		},
		RunE: func(c *cobra.Command, list []string) error {
			o.name = list[0]
			o.extra = list[1:]
			return o.run(c.Context())
		},
	}
	o.members.OneFlag(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use the server installed for all projects")
	c.Flags().StringVar(&o.entry, "entry", "", "the `KEY` in \"servers\" of its mcp.json, if there are several")
	c.Flags().BoolVar(&o.allowHTTP, "allow-http", false, "allow remote servers without https")
	c.Flags().BoolVar(&o.recalled, "allow-recalled", false, "start the server even if it is quarantined or known as malware")
	c.Flags().BoolVarP(&o.yes, "yes", "y", false, "run a server that is not installed, as with mcpm try")
	o.confined.SandboxFlag(c)
	o.confined.AllowFlag(c)
	o.confined.LearnFlags(c)

	return c
}

// serveInstalled runs an installed server on stdin and stdout.
func serveInstalled(ctx context.Context, a *app.App, name core.Name, confined sandboxFlags, allowHTTP bool) error {
	return (&runOptions{App: a, name: name.String(), confined: confined, allowHTTP: allowHTTP}).run(ctx)
}

// find returns the server to run. A server that is not installed is only tried with --yes or in a terminal, so that a leftover
// entry in an AI application cannot start an uninstalled server.
func (o *runOptions) find(ctx context.Context) (*launcher.Installed, error) {
	r, err := o.Finder().Installed(o.name, o.global)

	foreign := !o.global && strings.ContainsAny(o.name, ":/") && !o.Finder().IsInstalled(o.name)
	switch {
	case foreign && (o.yes || (o.IO.Interactive() && strings.Contains(o.name, ":"))):
		r.Name, err = o.confined.Try(ctx, o.App, []string{o.name}, o.yes)
	case foreign && core.KindOf(err) == core.NotFound:
		err = core.Errorf(core.NotFound, "%v", err).WithHint("to run it without installing it, add --yes; to keep it: mcpm install %s", shell.Quote(o.name))
	case r.Given:
		err = app.Usage("run uses the locked version; omit the version of %s", o.name).
			WithHint("mcpm install %s, then mcpm run %s", shell.Quote(r.Name.String()+"@"+r.Rng.String()), r.Name)
	}

	if err != nil {
		return nil, err
	}

	in, err := app.FindInstalled(ctx, o.App, r.Name, o.global)
	if err != nil {
		return nil, err
	}

	if err := o.refuseSubstitute(in); err != nil {
		return nil, err
	}

	return in, o.RefuseDisabled(in)
}

// refuseSubstitute fails if the command is the entry of an application for a server that is no longer installed, and mcpm
// found another one with its name: in the other scope, in a parent directory, or by a short name.
func (o *runOptions) refuseSubstitute(in *launcher.Installed) error {
	h, err := o.Store()
	if err != nil {
		return err
	}

	p := store.ProjectAt(o.Dir)
	if o.global {
		p = h.Global()
	}

	if in.Project.Dir == p.Dir && in.Name.String() == o.name {
		return nil
	}

	for _, e := range hostconfig.Entries(h, p) {
		// Without -g or -C, the command can only come from an entry in one of the project's own files.
		if e.Server.String() == o.name && e.Project == p.Key() && (o.global || o.DirFlag != "" || paths.Within(p.Dir, e.Path)) {
			return core.Errorf(core.NotFound, "%s is no longer installed in %s, but %s has an entry for it", e.Server, p.Dir, e.Path).
				WithHint("to remove the entry: mcpm hosts sync%s", p.Flag())
		}
	}

	return nil
}

func (o *runOptions) run(ctx context.Context) error {
	if o.global && o.members.Any() {
		return app.Usage("-g cannot be combined with -w or --filter").WithHint("omit one of them")
	}
	// Signals cancel ctx, but they are forwarded to the server, so the server gets a context that signals do not cancel.
	used, stop := transport.WithClient(context.WithoutCancel(ctx), o.Files[0], o.Files[1])
	defer stop()

	if err := o.members.Enter(o.App); err != nil {
		return err
	}

	if o.own {
		cleared, err := ownServer(ctx, o.App, &o.confined, false)
		if err != nil {
			return err
		}

		return o.start(used, ctx, cleared)
	}

	in, err := o.find(ctx)
	if err != nil {
		return err
	}

	gate := o.Admission().NewGate(ctx)
	defer gate.Close()

	used, end := context.WithCancelCause(used)
	defer end(nil)

	cleared, err := launcher.Clear(gate, in)

	switch {
	case o.recalled && core.KindOf(err) == admission.RecalledKind:
		o.IO.Warnf("%v", err)

		cleared = launcher.DespiteRecall(in)
	case err != nil:
		return err
	case !o.recalled:
		gate.Watch(in, end)
	}

	err = o.start(used, ctx, cleared)
	if cause := context.Cause(used); core.KindOf(cause) == admission.RecalledKind || core.KindOf(cause) == store.RefusedKind {
		return cause
	}

	return err
}

// start runs a server until used is done. ctx is canceled by signals.
func (o *runOptions) start(used, ctx context.Context, cleared launcher.Cleared) error {
	in := cleared.Server()

	used, abort := context.WithCancel(used)
	defer abort()

	o.StaySmall(used)

	l, err := o.confined.Launch(ctx, o.App, cleared, launcher.Options{Entry: o.entry, Args: o.extra, AllowHTTP: o.allowHTTP})
	if err != nil {
		return err
	}

	learning, err := o.learn(in, l.Server)
	if err != nil {
		return err
	}

	g, err := o.Guards().For(in, l)
	if err != nil {
		return err
	}

	if learning == nil {
		g.Confined(o.Launcher().Supervise(in, l))
	}

	meters, err := o.StartMeters(ctx)
	if err != nil {
		return err
	}
	defer meters.Close()

	files, finish, err := meters.Files(in, l.Server, g, func() bool { return used.Err() == nil && ctx.Err() == nil }, abort)
	if err != nil {
		return err
	}
	defer finish()

	if l.Server.Remote() && l.Server.Command == "" {
		if len(o.extra) > 0 {
			return app.Usage("%s is a remote server and takes no arguments", in.Name)
		}

		return o.bridge(used, in, l.Server, files)
	}

	o.printResult(in, l.Server)

	if l.Server.Remote() {
		return o.startAndBridge(used, l.Server, files)
	}

	lastOutput := func() []string { return nil }
	if l.Server.Sandbox != nil {
		files[2], lastOutput, err = transport.WatchErrors(files[2])
		if err != nil {
			return err
		}
	}

	code, err := o.runLocal(used, ctx, in, l.Server, files)
	output := lastOutput()

	if err == nil && used.Err() == nil {
		g.Exited(code)
	}

	if err == nil && code != 0 {
		err = app.Silent(code)
		if l.Server.Sandbox != nil && learning == nil && code < 128 {
			o.Launcher().Ended(in, output)
		}
	}

	if learning != nil {
		endErr := learning.end()
		err = cmp.Or(err, endErr)
	}

	return err
}

// interruptTime says how long a server may take to exit after Ctrl-C, before it gets SIGTERM.
const interruptTime = time.Second

var errInterrupted = errors.New("interrupted")

// endAfter returns a copy of ctx that is done interruptTime after user is canceled. Many servers, such as those of the
// Python SDK, ignore Ctrl-C while they wait for input.
func endAfter(ctx, user context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(user, func() {
		select {
		case <-time.After(interruptTime):
			cancel(errInterrupted)
		case <-ctx.Done():
		}
	})

	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// runLocal runs a server on this machine until ctx is done, and returns its exit code. user is canceled by Ctrl-C.
func (o *runOptions) runLocal(ctx, user context.Context, in *launcher.Installed, s *transport.Server, files [3]*os.File) (int, error) {
	if o.IO.InTTY {
		var cancel context.CancelFunc

		ctx, cancel = endAfter(ctx, user)
		defer cancel()
	}

	code, err := transport.Local(ctx, s, files[0], files[1], files[2]) // The caller needs the code with an error, too.

	cause := context.Cause(ctx)
	switch {
	case errors.Is(cause, transport.ErrClientGone):
		code = 0
	case errors.Is(cause, errInterrupted):
		code = app.ExitInterrupt
	}

	return code, in.StartError(s, err)
}

// printWaiting explains why nothing happens after a server is started in a terminal.
func (o *runOptions) printWaiting() {
	if o.IO.InTTY {
		o.IO.Notef("Waiting for an MCP client on stdin. Press Ctrl-C to stop.\n")
	}
}

// printResult prints the permissions of a server if they differ from the default.
func (o *runOptions) printResult(in *launcher.Installed, s *transport.Server) {
	switch {
	case s.Sandbox != nil && s.Sandbox.Container != nil && s.Sandbox.Container.Open:
		o.IO.Notef("mcpm: %s %s runs in its own container, without the sandbox of mcpm\n", in.Name, in.Version())
	case s.Sandbox != nil:
		o.IO.Debugf("mcpm: %s %s runs in a sandbox\n", in.Name, in.Version())
	default:
		o.IO.Notef("mcpm: %s %s runs without a sandbox, with full access to your account\n", in.Name, in.Version())
	}

	o.printWaiting()
}

// bridge connects stdin and stdout to a remote server.
func (o *runOptions) bridge(ctx context.Context, in *launcher.Installed, s *transport.Server, files [3]*os.File) error {
	o.printWaiting()

	b := o.newBridge(s, files)
	b.HTTP = o.SignIn(in.Project, in.Name).Client(s)

	return o.untilSignal(ctx, b.Run)
}

// startAndBridge starts a local server that uses HTTP, and connects stdin and stdout to it.
func (o *runOptions) startAndBridge(ctx context.Context, s *transport.Server, files [3]*os.File) error {
	return o.untilSignal(ctx, func(ctx context.Context) error {
		code, err := transport.StartAndBridge(ctx, o.newBridge(s, files), files[2])
		if err == nil && code != 0 {
			err = app.Silent(code)
		}

		return err
	})
}

func (o *runOptions) newBridge(s *transport.Server, files [3]*os.File) *transport.Bridge {
	return &transport.Bridge{
		Server: s, In: files[0], Out: files[1], Log: o.IO.Err, UserAgent: "mcpm/" + app.Version, HTTP: o.HTTP,
	}
}

// untilSignal runs fn until it ends or a signal arrives. The exit code is then 128 plus the signal number.
func (o *runOptions) untilSignal(ctx context.Context, fn func(context.Context) error) error {
	signals := make(chan os.Signal, 1)

	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	go func() {
		select {
		case sig := <-signals:
			code := app.ExitInterrupt
			if n, ok := sig.(syscall.Signal); ok {
				code = 128 + int(n)
			}

			cancel(app.Silent(code))
		case <-ctx.Done():
		}
	}()

	err := fn(ctx)
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}

	return err
}
