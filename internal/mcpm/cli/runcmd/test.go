package runcmd

import (
	"context"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/mcphub/mcphub/internal/mcpm/toolcall"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/spf13/cobra"
)

type testOptions struct {
	*app.App
	global               bool
	entry                string
	allowHTTP            bool
	noBuild              bool
	examples, noExamples bool
	timeout              time.Duration
	name                 string
	confined             sandboxFlags
	members              app.MemberFlags
	answers              []testAnswer
}

func NewTest(a *app.App) *cobra.Command {
	o := &testOptions{App: a}
	c := &cobra.Command{
		Use:     "test [NAME]",
		Aliases: []string{"t"},
		Short:   "Start a server and check its tools",
		Long: "Starts a server and compares its tools, resources, and prompts with its manifest. The exit code is 1 if\n" +
			"they differ. Without a name, it builds and packs the server in the current directory, and tests it in the\n" +
			"sandbox, as its users will get it. It then shows the result of mcpm scan, which does not change the exit\n" +
			"code. -w and --filter select members of a workspace.\n\n" +
			"It also runs the examples in mcp.json. Those of an installed server use your settings, so they need --examples.",
		Example: "  mcpm test @acme/postgres\n  mcpm test\n  mcpm test --timeout 2m --json\n  mcpm test --filter '@acme/*'",
		Args:    app.Args(0, 1, "at most one name"),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 && !enterOwn(a, args[0]) {
				o.name = args[0]
			}

			return o.run(c.Context())
		},
	}
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use the server installed for all projects")
	c.Flags().StringVar(&o.entry, "entry", "", "the `KEY` in \"servers\" of its mcp.json, if there are several")
	c.Flags().DurationVar(&o.timeout, "timeout", time.Minute, "time limit for the test, and for the scan")
	c.Flags().BoolVar(&o.allowHTTP, "allow-http", false, "allow remote servers without https")
	c.Flags().BoolVar(&o.noBuild, "no-build", false, "do not run npm run build, go build, or the Dockerfile")
	c.Flags().BoolVar(&o.examples, "examples", false, "also run the examples of an installed server")
	c.Flags().BoolVar(&o.noExamples, "no-examples", false, "do not run the examples")
	o.confined.SandboxFlag(c)
	o.confined.AllowFlag(c)

	return c
}

// testAnswer is the output of mcpm test --json.
type testAnswer struct {
	Name        string                   `json:"name"`
	Version     string                   `json:"version,omitempty"`
	OK          bool                     `json:"ok"`
	Millis      int64                    `json:"startMillis"`
	Server      *transport.Report        `json:"server"`
	Differences []declared.Mismatch      `json:"differences"`
	Examples    []toolcall.ExampleResult `json:"examples,omitempty"`
	Security    *findings.Scored         `json:"security,omitempty"` // Security is the scan of an author's project.

	declared int // declared counts tools in the manifest.
}

// run tests one server, or all selected workspace members.
func (o *testOptions) run(ctx context.Context) error {
	if !o.members.Any() {
		err := o.testServer(ctx)
		if o.JSON && len(o.answers) > 0 {
			app.PrintJSON(o.IO, o.answers[0])
		}

		return err
	}

	if o.name != "" || o.global {
		return app.Usage("-w and --filter cannot be combined with a name or -g").WithHint("omit one of them")
	}

	dirs, err := o.members.Choose(o.Machine())
	if err != nil {
		return err
	}

	var problem error

	for i, dir := range dirs {
		o.Dir = dir
		o.Reload()

		if err := o.testServer(ctx); err != nil {
			problem = err

			if len(o.answers) == i {
				break
			}
		}
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]any{"tested": append([]testAnswer{}, o.answers...)})
	}

	return problem
}

func (o *testOptions) testServer(ctx context.Context) error {
	cleared, err := o.target(ctx)
	if err != nil {
		return err
	}

	in := cleared.Server()

	l, err := o.confined.Launch(ctx, o.App, cleared, launcher.Options{Entry: o.entry, AllowHTTP: o.allowHTTP})
	if err != nil {
		return err
	}

	label := in.Name.String()
	if label == "" {
		label = store.ManifestFile
	}

	limited, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()

	o.Launcher().Supervise(in, l)

	client := o.HTTP
	if o.name != "" {
		client = o.SignIn(in.Project, in.Name).Client(l.Server)
	}

	l.Server.Opened = func(c *transport.Conn) { relay.Collect(ctx, o.MeterConfig(), in, l.Server, nil, c) }

	bar := o.IO.Progress("starting "+progress.Clean(label), 0)

	var examples []toolcall.ExampleResult

	r, err := transport.Explore(limited, l.Server, client, "mcpm", app.Version, func(session *mcp.ClientSession, _ *transport.Report) {
		if !o.noExamples && (o.name == "" || o.examples) {
			examples = toolcall.RunExamples(limited, session, in.Manifest.Examples)
		}
	})

	bar.Done()

	if err = in.StartError(l.Server, err); err != nil {
		if core.KindOf(err) == core.Unavailable {
			return app.No(err)
		}

		return err
	}

	entry := &manifest.Manifest{Servers: map[string]manifest.ServerSpec{l.Key: l.Spec}}
	promised := manifest.CapabilitiesOf(entry)

	ans := testAnswer{
		Name:        label,
		Server:      r,
		Millis:      r.Took.Milliseconds(),
		Differences: declared.Mismatches(promised, r.Capabilities),
		declared:    len(promised),
	}
	if in.Locked != nil {
		ans.Version = in.Locked.Version
	}

	ans.Examples = examples
	ans.OK = len(ans.Differences) == 0 && toolcall.CountFailed(examples) == 0

	if o.name == "" {
		if ans.Security, err = o.scan(ctx, in.Manifest); err != nil {
			return err
		}
	}

	o.show(ans)

	if !ans.OK {
		return app.Silent(app.ExitNo)
	}

	return nil
}

func (o *testOptions) show(ans testAnswer) {
	o.answers = append(o.answers, ans)
	if o.JSON {
		return
	}

	o.IO.Printf("%s\n", o.IO.Accent(progress.Clean(strings.TrimSpace(ans.Name+" "+ans.Version))))
	o.IO.Fact("server", "%s", strings.TrimSpace(ans.Server.Name+" "+ans.Server.Version))
	o.IO.Fact("protocol", "%s, ready after %d ms", ans.Server.Protocol, ans.Millis)
	o.IO.Fact("offers", "%s", strings.Join(phrase.Counts(ans.Server.Capabilities), ", "))

	for _, d := range ans.Differences {
		mark := o.IO.Yellow("~")

		switch d.What {
		case "missing":
			mark = o.IO.Red("-")
		case "undeclared":
			mark = o.IO.Green("+")
		}

		o.IO.Printf("  %s %-9s%s\n", mark, d.Type, o.IO.Wrap(progress.Clean(d.Name+": "+d.Text), 13))
	}

	o.showExamples(ans.Examples)
	o.showScan(ans.Security)

	switch {
	case len(ans.Differences) == 0 && !ans.OK:
		o.IO.Notef("%s failed.\n", core.Plural(toolcall.CountFailed(ans.Examples), "example"))
	case ans.OK && declaresNothing(ans):
		o.IO.Notef("The server works. Its manifest does not declare tools, resources, or prompts to compare.\n")
	case ans.OK:
		o.IO.Notef("The server matches its manifest.\n")
	default:
		o.IO.Notef("%s from the manifest.\n", core.Plural(len(ans.Differences), "difference"))
	}
}

// declaresNothing reports whether a manifest lists no capabilities, as in other registries.
func declaresNothing(ans testAnswer) bool {
	return ans.declared == 0 && len(ans.Server.Capabilities) > 0
}

// target returns the server to test: an installed one, or the one in this directory.
func (o *testOptions) target(ctx context.Context) (launcher.Cleared, error) {
	if o.name != "" {
		r, err := app.InstalledRef(o.App, o.name, o.global)
		if err != nil {
			return launcher.Cleared{}, err
		}

		if r.Given {
			return launcher.Cleared{}, app.Usage("test uses the locked version; omit the version").WithHint("mcpm test %s", r.Name)
		}

		in, err := app.FindInstalled(ctx, o.App, r.Name, o.global)
		if err != nil {
			return launcher.Cleared{}, err
		}

		return o.Admission().Clear(ctx, in)
	}

	return ownServer(ctx, o.App, &o.confined, o.noBuild)
}
