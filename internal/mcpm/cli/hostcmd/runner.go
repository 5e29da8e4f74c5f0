package hostcmd

import (
	"context"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/runner"
	"github.com/mcphub/mcphub/internal/mcpm/sandboxcheck"
	"github.com/spf13/cobra"
)

// keyVariable has the hub's setting runner-key.
const keyVariable = "MCPM_RUNNER_KEY"

// NewRunner makes mcpm runner.
func NewRunner(a *app.App) *cobra.Command {
	var listen string

	c := &cobra.Command{
		Use:   "runner",
		Short: "Run the hosted endpoints of a hub",
		Long: "Starts a gateway for each member who uses a hosted endpoint, and ends it when it is idle. It needs Linux, a\n" +
			"working sandbox, and the hub's setting runner-key in " + keyVariable + ". Files are kept in MCPM_HOME/runner.\n\n" +
			"A hub without that setting starts its own runner.",
		Example: "  mcpm runner --registry http://hub.internal:8080 --listen 10.0.0.7:7118",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(c *cobra.Command, _ []string) error { return serveHub(c.Context(), a, listen) },
	}
	c.Flags().StringVar(&listen, "listen", "127.0.0.1:0", "the `HOST:PORT` at which the hub reaches this machine")

	return c
}

func serveHub(ctx context.Context, a *app.App, listen string) error {
	key := strings.TrimSpace(a.Getenv(keyVariable))
	if key == "" {
		return app.Usage("%s is not set", keyVariable).WithHint("set it to the hub's setting runner-key")
	}

	settings, err := a.Settings()
	if err != nil {
		return err
	}

	home, err := a.Store()
	if err != nil {
		return err
	}

	if err := checkSandbox(ctx, a); err != nil {
		return err
	}

	l, err := net.Listen("tcp", listen)
	if err != nil {
		return core.Errorf(core.Unavailable, "cannot listen on %s: %v", listen, err).WithHint("use another address in --listen")
	}
	defer l.Close()

	if l.Addr().(*net.TCPAddr).IP.IsUnspecified() {
		return app.Usage("--listen is %s, which the hub cannot connect to", listen).WithHint("use the name or the address of this machine")
	}

	// The runner's own variables would give each gateway its key, or turn off the guard.
	environment := slices.DeleteFunc(a.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "MCPM_") })

	r := &runner.Runner{
		Hub:    hosted.Peer{HTTP: http.DefaultClient, URL: settings.Registry, Credential: key, Balanced: true},
		Dir:    home.Path("runner"),
		Report: a.IO,
		Command: func(ctx context.Context) *exec.Cmd {
			cmd := programs.Command(ctx, a.Exe, seatCommand)
			cmd.Env = environment
			cmd.Stderr = a.Files[2]

			return cmd
		},
	}

	defer a.CollectLess(400)() // Its heap is small, and each call passes through it.

	return r.Run(ctx, l)
}

func checkSandbox(ctx context.Context, a *app.App) error {
	if a.OS != "linux" {
		return core.Errorf(core.Unavailable, "a runner requires Linux; this is %s", a.OS).WithHint("use the runner of the Compose file")
	}

	checks := &sandboxcheck.Checks{Machine: a.Machine(), OS: a.OS}
	if _, err := checks.Choose(ctx, []grants.Sandbox{grants.Native}); err != nil {
		return core.Errorf(core.Unavailable, "nothing can be hosted, because the sandbox does not work here: %v", err).WithHint("mcpm doctor")
	}

	return nil
}
