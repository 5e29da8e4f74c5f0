// Package cli is mcpm. This package has the root command, help, completion, and the commands about the account. The other
// commands are in the packages below whose names end in cmd, and addCommands lists them all. A command is an options struct,
// a constructor that declares the flags, and a run method that does the work. What they share is in app and recall; output
// goes through term.
package cli

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"syscall"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/browsecmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/hostcmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/installcmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/publishcmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/runcmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/securitycmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/setupcmd"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const intro = "mcpm finds, installs, and runs MCP servers, which give AI applications tools."

// firstSteps work on a new machine, without a hub.
const firstSteps = "  mcpm search remember things\n  mcpm install -g memory\n  mcpm call memory read_graph"

// mcpm help all lists the commands in these groups.
const (
	groupEveryday = "everyday"
	groupUse      = "use"
	groupSecurity = "security"
	groupPublish  = "publish"
	groupAccount  = "account"
)

// everyday is the order of the first group, in which people come to need its commands. The others are sorted by name.
var everyday = []string{"search", "info", "try", "install", "list", "status", "config", "tools", "call", "update", "uninstall", "doctor"}

// withTried are the commands that also accept a server that was run with mcpm try but is not installed.
var withTried = []string{"tools", "call", "allow", "accept", "auth", "config", "test"}

// withAnyServer are the commands that also take the short name of a server that is not installed. Those that install or start one
// find it themselves.
var withAnyServer = []string{"info", "open", "review", "report", "follow", "request", "stats"}

// withFullNames are the commands that print full server names, because their messages go to logs, or are about rules and files
// that need full names. The commands in groupPublish print full names, too.
var withFullNames = []string{"run", "gateway", "mcp", "ci", "migrate", "export", "trust", "managed", "request", "approved", "scan"}

// withProfile are the commands that can start servers with the values of a profile.
var withProfile = []string{"run", "gateway", "tools", "call", "test"}

// leavingEntries are the commands that do not correct the path of mcpm in entries on their own: applications start them, or they
// report on entries.
var leavingEntries = []string{"run", "gateway", "mcp", "status", "doctor", "hosts"}

// Main runs mcpm with the given arguments and returns its exit code.
func Main(ctx context.Context, env *app.Env, args []string) int {
	a := app.NewApp(env)
	defer a.Close()

	root := newRoot(a)
	completeFlags(a, root, args)

	c, _, err := root.Find(args)
	if err == nil && slices.Contains([]string{"install", "update", "migrate"}, c.Name()) {
		restore := env.CollectLess(400) // Fewer collections save a tenth of the time, and cost some memory.
		defer restore()
	}

	if err == nil && (c.Name() == "install" || c.Name() == "try") {
		separated, ours, err := installcmd.SeparateArgs(c, args)
		if err != nil {
			app.Report(env.IO, err, slices.Contains(args, "--json"))
			return app.CodeOf(err)
		}

		args = separated

		installcmd.PrintFlags(a, ours)
	}

	root.SetArgs(args)

	started := false
	markStart(root, &started)

	var (
		watch  *setupcmd.UpdateWatch
		warner *securitycmd.Warner
	)

	begin := root.PersistentPreRunE
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		from := a.Dir
		a.Everywhere, _ = c.Flags().GetBool("global")
		a.AcceptDownloads(c.Flags())

		err := begin(c, args)
		if err == nil {
			err = followMoves(a, c)
		}

		if err == nil {
			a.UpdateManaged(c.Context(), c)
			keepFlags(a, root, from)
			shortenNames(a, c)

			watch = setupcmd.WatchUpdates(a, c.Name(), app.Version)
			warner = securitycmd.NewWarner(a, c)
		}

		return err
	}

	ran, err := root.ExecuteContextC(ctx)
	if !started {
		err = usageError(ran, err)
	}

	if err == nil && slices.Contains([]string{"install", "ci", "update", "test"}, ran.Name()) {
		err = env.RememberPrograms()
	}

	if err == nil || (ran.Name() == "outdated" && app.CodeOf(err) == app.ExitNo) {
		warner.End(ctx)
	}

	if err != nil {
		app.Report(env.IO, app.SuggestOtherHub(a, err), a.JSON)
		securitycmd.OfferRequest(ctx, a, ran, err)
	}

	if started {
		a.ReportAfter(ctx, ran)
	}

	watch.End()

	return app.CodeOf(err)
}

// followMoves catches up with a move of the project or of mcpm, before a command reads what is stored for them.
func followMoves(a *app.App, c *cobra.Command) error {
	top := topCommand(c)
	if top.GroupID == "" || top.GroupID == groupAccount || top.Name() == "runner" {
		return nil
	}

	if err := a.FollowProject(c.Context()); err != nil {
		return err
	}

	dryRun, _ := c.Flags().GetBool("dry-run")
	if !dryRun && !slices.Contains(leavingEntries, top.Name()) {
		a.FollowProgram()
	}

	return nil
}

// topCommand returns the command below the root that c belongs to.
func topCommand(c *cobra.Command) *cobra.Command {
	for c.HasParent() && c.Parent().HasParent() {
		c = c.Parent()
	}

	return c
}

// shortenNames makes the messages and tables of a command use short names.
func shortenNames(a *app.App, c *cobra.Command) {
	c = topCommand(c)

	if !a.JSON && c.GroupID != groupPublish && !slices.Contains(withFullNames, c.Name()) {
		a.IO.ShortNames = func() func(string) string { return a.ShortNames() }
	}
}

// markStart sets started when a command's RunE begins. Earlier errors are cobra's errors about flags and arguments, which have no
// type to recognize them by.
func markStart(c *cobra.Command, started *bool) {
	if run := c.RunE; run != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			*started = true
			return run(c, args)
		}
	}

	for _, sub := range c.Commands() {
		markStart(sub, started)
	}
}

// Root returns the commands of mcpm, to generate documentation.
func Root(env *app.Env) *cobra.Command { return newRoot(app.NewApp(env)) }

func newRoot(a *app.App) *cobra.Command {
	version := false
	root := &cobra.Command{
		Use:               "mcpm",
		Short:             "The package manager for MCP servers",
		Long:              intro,
		Example:           firstSteps,
		SilenceErrors:     true,
		SilenceUsage:      true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
		PersistentPreRunE: func(*cobra.Command, []string) error {
			if version {
				return nil
			}

			return a.Begin()
		},
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 && !version {
				return unknownVerb(a, args[0])
			}

			return nil
		},
		RunE: func(c *cobra.Command, _ []string) error {
			if version {
				a.IO.Printf("mcpm %s\n", app.Version)
				return nil
			}

			return c.Help()
		},
	}
	root.SetOut(a.IO.Out)
	root.SetErr(a.IO.Err)
	root.SetIn(a.IO.In)
	root.Flags().BoolVar(&version, "version", false, "show the version of mcpm")
	f := root.PersistentFlags()
	f.BoolVar(&a.JSON, "json", false, "print JSON")
	f.BoolVarP(&a.Quiet, "quiet", "q", false, "print only results and errors")
	f.VarP((*counter)(&a.Verbose), "verbose", "v", "print more details; -vv includes requests to the hub")
	f.Lookup("verbose").NoOptDefVal = "true"
	f.StringVar(&a.Registry, "registry", "", "the `URL` of the hub")
	f.BoolVar(&a.Offline, "offline", false, "do not use the network")
	f.StringVarP(&a.DirFlag, "dir", "C", "", "run in `DIR`")
	addCommands(root, a)

	for _, c := range root.Commands() {
		if slices.Contains(withAnyServer, c.Name()) {
			app.AcceptShortNames(a, c)
		}
	}

	app.AcceptPasted(a, root)
	root.SetHelpCommand(newHelp(a))
	root.SetHelpCommandGroupID(groupAccount)
	fitHelp(root, a)
	completeNames(a, root)

	return root
}

func addCommands(root *cobra.Command, a *app.App) {
	root.AddGroup(
		&cobra.Group{ID: groupEveryday, Title: "Everyday commands:"},
		&cobra.Group{ID: groupUse, Title: "Manage and run servers:"},
		&cobra.Group{ID: groupSecurity, Title: "Security:"},
		&cobra.Group{ID: groupPublish, Title: "Create and publish servers:"},
		&cobra.Group{ID: groupAccount, Title: "Account and settings:"},
	)

	add := func(group string, cmds ...*cobra.Command) {
		for _, c := range cmds {
			c.GroupID = group
			root.AddCommand(c)

			if slices.Contains(withTried, c.Name()) {
				app.AcceptTried(a, c)
			}

			if slices.Contains(withProfile, c.Name()) {
				a.ProfileFlag(c, c.Name() == "gateway")
			}
		}
	}
	update := installcmd.NewUpdate(a)
	add(groupEveryday,
		browsecmd.NewSearch(a), browsecmd.NewInfo(a), runcmd.NewTry(a), installcmd.NewInstall(a), browsecmd.NewList(a), runcmd.NewStatus(a),
		setupcmd.NewConfig(a), runcmd.NewTools(a), runcmd.NewCall(a), update, installcmd.NewUninstall(a), setupcmd.NewDoctor(a),
	)
	add(groupUse,
		browsecmd.NewReview(a), browsecmd.NewOutdated(a), runcmd.NewAuth(a), setupcmd.NewDisable(a), setupcmd.NewEnable(a), installcmd.NewRollback(a),
		runcmd.NewRun(a), runcmd.NewTest(a), runcmd.NewGateway(a), runcmd.NewMetrics(a), runcmd.NewMCP(a, Main),
		setupcmd.NewHosts(a), installcmd.NewMigrate(a), installcmd.NewCI(a), setupcmd.NewCache(a), installcmd.NewExport(a),
	)
	add(groupSecurity,
		securitycmd.NewAudit(a), securitycmd.NewScan(a), runcmd.NewAllow(a), runcmd.NewAccept(a), runcmd.NewLog(a), securitycmd.NewTrust(a), browsecmd.NewReport(a),
		browsecmd.NewFollow(a), securitycmd.NewAnalyzers(a),
		securitycmd.NewRules(a, Main), securitycmd.NewRequest(a),
	)
	add(groupPublish,
		publishcmd.NewInit(a),
		publishcmd.NewPublish(a),
		publishcmd.NewLink(a),
		publishcmd.NewStats(a), publishcmd.NewDeprecate(a),
		publishcmd.NewYank(a),
		publishcmd.NewUnpublish(a),
		hostcmd.NewDeploy(a), hostcmd.NewRunner(a),
	)
	add(groupAccount,
		newLogin(a),
		newLogout(a),
		newWhoami(a),
		runcmd.NewAnalytics(a),
		installcmd.NewUpgrade(a, update),
		newCompletion(a),
	)

	root.AddCommand(securitycmd.NewPoll(a), hostcmd.NewSeat(a, Main))

	// info, link --remove, rules, and --version do the jobs of these. They stay for scripts, but help, hints, and the manual omit them.
	for _, c := range []*cobra.Command{browsecmd.NewWhy(a), browsecmd.NewOpen(a), publishcmd.NewUnlink(a), securitycmd.NewApproved(a), newVersion(a)} {
		c.Hidden = true
		root.AddCommand(c)
	}
}

// usageError converts cobra's errors about flags and arguments.
func usageError(c *cobra.Command, err error) error {
	var (
		ours *core.Error
		file *os.PathError
	)
	if err == nil || errors.As(err, &ours) || errors.As(err, &file) || errors.Is(err, context.Canceled) {
		return err
	}

	e := app.Usage("%v", err)

	var (
		value  *pflag.InvalidValueError
		number *strconv.NumError
	)
	if errors.As(err, &value) && errors.As(err, &number) {
		e = app.Usage("--%s: %q is not a valid number", value.GetFlag().Name, value.GetValue())
	}

	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "" {
		if near := nearFlag(c, unknown.GetSpecifiedName()); near != "" {
			return e.WithHint("did you mean --%s? %s --help", near, c.CommandPath())
		}
	}

	return e.WithHint("%s --help", c.CommandPath())
}

// nearFlag returns the flag of a command that is closest to an unknown one.
func nearFlag(c *cobra.Command, wrong string) string {
	var names []string

	c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })

	return jsonc.Nearest(wrong, names)
}

// unknownVerb returns an error that suggests the closest command.
func unknownVerb(a *app.App, verb string) error {
	root := newRoot(a)

	var names []string
	for _, c := range root.Commands() {
		if !c.Hidden {
			names = append(append(names, c.Name()), c.Aliases...)
		}
	}

	e := app.Usage("unknown command %q", verb)
	if near := jsonc.Nearest(verb, names); near != "" {
		return e.WithHint("did you mean mcpm %s?", near)
	}

	return e.WithHint("mcpm help all")
}

// counter counts how often a flag is given. For pflag it is a bool, so that the help shows no value.
type counter int

func (c *counter) String() string { return strconv.Itoa(int(*c)) }
func (c *counter) Type() string   { return "bool" }
func (c *counter) Set(s string) error {
	if s == "true" {
		*c++
		return nil
	}

	n, err := strconv.ParseUint(s, 10, 8)
	if err != nil {
		return err
	}

	*c = counter(n)

	return nil
}

// Run runs mcpm in a terminal. The first Ctrl-C asks the command to stop, the second one ends it immediately.
func Run(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	context.AfterFunc(ctx, stop)

	return Main(ctx, app.System(), args)
}
