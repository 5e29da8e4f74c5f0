package runcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/spf13/cobra"
)

type gatewayOptions struct {
	*app.App
	global    bool
	listen    string
	idle      time.Duration
	confined  sandboxFlags
	allowHTTP bool
	shared    []string
	group     string
	args      []string
	meters    *relay.Meters
}

// NewGateway makes mcpm gateway.
func NewGateway(a *app.App) *cobra.Command {
	o := &gatewayOptions{App: a}
	c := &cobra.Command{
		Use:   "gateway [NAME...]",
		Short: "Combine several servers into one",
		Long: "Combines all servers of the project, the ones you name, or a group in .mcpmrc into one MCP server. Tools\n" +
			"and prompts are named SERVER__NAME if there is more than one server. Servers start when they are first\n" +
			"used.\n\n" +
			"Without --listen, the gateway uses stdin and stdout, so that AI applications can start it. With --listen,\n" +
			"it uses HTTP with a token stored under MCPM_HOME. Each client has its own servers, except those in\n" +
			"--shared, which can only ask questions while one call is open. Changes to mcp.json and mcpm-lock.json apply\n" +
			"immediately.",
		Example: "  mcpm gateway\n  mcpm gateway -g --sandbox=container\n  mcpm gateway @acme/postgres tickets\n  mcpm gateway " +
			"--group writing\n  mcpm gateway --listen 127.0.0.1:7117 --shared @acme/postgres",
		Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			o.args = args
			return o.run(c.Context())
		},
	}
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use servers installed for all projects")
	c.Flags().StringVar(&o.listen, "listen", "", "use HTTP on this local `ADDR`, such as 127.0.0.1:7117")
	c.Flags().StringSliceVar(&o.shared, "shared", nil, "share the server `NAME` among all clients (all: every server)")
	c.Flags().StringVar(&o.group, "group", "", "servers of the group `NAME` in .mcpmrc")
	c.Flags().DurationVar(&o.idle, "idle", 10*time.Minute, "stop servers that are idle for this time; 0 disables this")
	o.confined.SandboxFlag(c)
	c.Flags().BoolVar(&o.allowHTTP, "allow-http", false, "allow remote servers without https")

	return c
}

func (o *gatewayOptions) run(ctx context.Context) error {
	if o.idle < 0 {
		return app.Usage("--idle is %s; it cannot be negative", o.idle)
	}

	if err := o.addGroupMembers(); err != nil {
		return err
	}

	gate := o.Admission().NewGate(ctx)
	defer gate.Close()

	m, err := newMembers(ctx, o, gate)
	if err != nil {
		return err
	}

	if o.meters, err = o.StartMeters(ctx); err != nil {
		return err
	}
	defer o.meters.Close()

	o.meters.HTTP = o.listen != ""

	g := &gateway.Gateway{Version: app.Version, Log: o.IO.Err, Idle: o.idle, Absences: m.roster.Absences}
	g.SetMembers(m.now)

	watched, stop := context.WithCancel(ctx)
	defer stop()

	go m.roster.Follow(watched, g)

	o.StaySmall(watched)

	if o.listen != "" {
		return o.serve(ctx, g, len(m.now))
	}

	o.IO.Debugf("mcpm: %s\n", core.Plural(len(m.now), "server"))

	used, end := transport.WithClient(ctx, o.Files[0], o.Files[1])
	defer end()

	return g.ServeLines(used, o.Files[0], o.Files[1])
}

// addGroupMembers adds the servers of the group to the named ones.
func (o *gatewayOptions) addGroupMembers() error {
	if o.group == "" {
		return nil
	}

	s, err := o.Settings()
	if err != nil {
		return err
	}

	names := s.Groups[o.group]
	if names == nil {
		e := core.Errorf(core.NotFound, ".mcpmrc has no group named %s", progress.Clean(o.group))
		if all := slices.Sorted(maps.Keys(s.Groups)); len(all) > 0 {
			return e.WithHint("its groups: %s", strings.Join(all, ", "))
		}

		return e.WithHint(`add "groups": {%q: ["@acme/notes", "files"]}`, o.group)
	}

	for _, name := range names {
		if !slices.Contains(o.args, name) {
			o.args = append(o.args, name)
		}
	}

	return nil
}

// serve answers HTTP requests until ctx ends.
func (o *gatewayOptions) serve(ctx context.Context, g *gateway.Gateway, servers int) error {
	host, _, err := net.SplitHostPort(o.listen)
	if ip := net.ParseIP(host); err != nil || (host != "localhost" && (ip == nil || !ip.IsLoopback())) {
		return app.Usage("--listen is %s; it must be a local address with a port", progress.Clean(o.listen)).WithHint("--listen 127.0.0.1:7117")
	}

	token, file, err := o.token()
	if err != nil {
		return err
	}

	l, err := net.Listen("tcp", o.listen)
	if err != nil {
		return core.Errorf(core.Unavailable, "cannot listen on %s: %v", o.listen, err).WithHint("another gateway may be running; use another port")
	}

	h := gateway.NewHandler(context.WithoutCancel(ctx), g, token)
	mux := http.NewServeMux()
	mux.Handle("/mcp", h)
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	srv := &http.Server{
		Handler:           mux,
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       time.Minute,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    32 << 10,
	}

	url := "http://" + l.Addr().String() + "/mcp"
	if o.JSON {
		app.PrintJSON(o.IO, map[string]any{"url": url, "tokenFile": file, "servers": servers})
	} else {
		from := "in MCPM_GATEWAY_TOKEN"
		if file != "" {
			from = "in " + file
		}

		o.IO.Notef("Serving %s at %s\nThe token is %s; clients send it as \"Authorization: Bearer TOKEN\". Press Ctrl-C to stop.\n",
			core.Plural(servers, "server"), o.IO.Accent(url), from)
	}

	ended := make(chan error, 1)
	go func() { ended <- srv.Serve(l) }()

	select {
	case err = <-ended:
	case <-ctx.Done():
	}

	h.Close()

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
	defer cancel()

	_ = srv.Shutdown(last)

	if err != nil && !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return nil
}
