package runcmd

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/mcphub/mcphub/internal/mcpm/toolcall"
	"github.com/spf13/cobra"
)

// target has the flags that choose a server and say how it starts.
type target struct {
	*app.App
	global    bool
	yes       bool
	allowHTTP bool
	confined  sandboxFlags
	own       string // own is the argument if it names the directory of an author's server.
}

func (o *target) flags(c *cobra.Command) {
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use the server installed for all projects")
	c.Flags().BoolVarP(&o.yes, "yes", "y", false, "accept the permissions of a server that is not installed")
	c.Flags().BoolVar(&o.allowHTTP, "allow-http", false, "allow remote servers without https")
	o.confined.SandboxFlag(c)
	o.confined.AllowFlag(c)
}

// find returns the server that an argument names. One that is not installed is tried, if the argument says where it is from.
func (o *target) find(ctx context.Context, arg string) (launcher.Cleared, error) {
	if enterOwn(o.App, arg) {
		o.own = arg
		return ownServer(ctx, o.App, &o.confined, false)
	}

	r, err := app.InstalledRef(o.App, arg, o.global)
	if core.KindOf(err) == core.NotFound && !o.global {
		arg = o.Finder().Full(ctx, arg)
	}

	if !o.global && strings.ContainsAny(arg, ":/") && (r.Given || !o.Finder().IsInstalled(arg)) {
		r.Name, err = o.confined.Try(ctx, o.App, []string{arg}, o.yes)
	} else if r.Given {
		err = app.Usage("an installed server has its locked version; omit the version of %s", r.Name)
	}

	if err != nil {
		return launcher.Cleared{}, err
	}

	return o.admit(ctx, r.Name)
}

// argument returns how a suggested command names a server.
func (o *target) argument(in *launcher.Installed) string {
	if o.own != "" {
		return shell.Quote(o.own)
	}

	return strings.TrimSpace(in.Project.Flag() + " " + in.Name.String())
}

// admit returns an installed server, unless it was recalled.
func (o *target) admit(ctx context.Context, name core.Name) (launcher.Cleared, error) {
	in, err := app.FindInstalled(ctx, o.App, name, o.global)
	if err != nil {
		return launcher.Cleared{}, err
	}

	return o.Admission().Clear(ctx, in)
}

// connect prepares a server with its sandbox and its guard, as mcpm run does. ask may be nil.
func (o *target) connect(ctx context.Context, cleared launcher.Cleared, ask func(json.RawMessage) (any, error)) (*gateway.Client, error) {
	in := cleared.Server()

	l, err := o.confined.Launch(ctx, o.App, cleared, launcher.Options{AllowHTTP: o.allowHTTP})
	if err != nil {
		return nil, err
	}

	guards := o.Guards()
	guards.ForCommand = true

	if o.IO.Verbosity <= 0 {
		guards.Output = io.Discard
	}

	g, err := guards.For(in, l)
	if err != nil {
		return nil, err
	}

	g.Confined(o.Launcher().Supervise(in, l))

	log := io.Discard
	if o.IO.Verbosity > 0 {
		log = o.IO.Err
	}

	meters := o.MeterConfig()

	open := func(ctx context.Context) (*transport.Conn, error) {
		c, err := guards.Open(ctx, in, l.Server, g, log)
		if err != nil {
			return nil, err
		}

		relay.Collect(ctx, meters, in, l.Server, g, c)

		return c, nil
	}

	return gateway.Dial(ctx, gateway.Member{Name: in.Name.String(), Open: open}, app.Version, ask), nil
}

// tool is the definition of a tool.
type tool struct {
	Name        string          `json:"name"`
	Description string          `json:"description"`
	Schema      toolcall.Schema `json:"-"`
	RawSchema   json.RawMessage `json:"inputSchema"`

	raw json.RawMessage
}

// toolsOf starts a server and returns its tools.
func (o *target) toolsOf(ctx context.Context, in *launcher.Installed, c *gateway.Client) ([]tool, error) {
	list, err := c.Tools(ctx)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}

	if err != nil {
		return nil, core.Errorf(core.Unavailable, "%s does not work: %v", in.Name, err).
			WithHint("%sto see all of its output: mcpm test %s", guessFor(in, err), o.argument(in))
	}

	tools := make([]tool, len(list))
	for i, raw := range list {
		_ = json.Unmarshal(raw, &tools[i]) // Fields that do not parse are ignored, because the server validates arguments itself.
		tools[i].raw = raw
		tools[i].Schema = toolcall.ParseSchema(tools[i].RawSchema)
	}

	return tools, nil
}

// guessFor returns the likely cause of an error as the start of a hint, or "".
func guessFor(in *launcher.Installed, err error) string {
	guess := in.Guess(err)
	if guess == "" {
		return ""
	}

	return guess + "; "
}

// findTool returns the tool with a name.
func (o *target) findTool(tools []tool, name string, in *launcher.Installed) (tool, error) {
	var names []string

	for _, t := range tools {
		if t.Name == name {
			return t, nil
		}

		names = append(names, t.Name)
	}

	held, _ := o.Guards().Held(in) // The guard reports a damaged file.
	if slices.ContainsFunc(held, func(h review.Held) bool { return h.Kind == pins.Tools && h.Name == name }) {
		return tool{}, core.Errorf(core.NotFound, "the guard holds back the tool %s of %s", human.Quote(name), in.Name).WithHint("%s", relay.AcceptCommand(in))
	}

	e := core.Errorf(core.NotFound, "%s offers no tool named %s", in.Name, human.Quote(name))
	if near := jsonc.Nearest(name, names); near != "" {
		return tool{}, e.WithHint("did you mean %s?", near)
	}

	return tool{}, e.WithHint("mcpm tools %s", o.argument(in))
}
