package hostcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/runner/seat"
	"github.com/spf13/cobra"
)

const (
	seatCommand = "_seat"
	socketFile  = 3 // The runner passes the socket as the first file after the standard ones.
)

// Main runs another command of mcpm in this process.
type Main func(ctx context.Context, env *app.Env, args []string) int

// NewSeat makes the hidden command that a runner starts for each gateway and each deployment.
func NewSeat(a *app.App, main Main) *cobra.Command {
	return &cobra.Command{
		Use:               seatCommand,
		Hidden:            true,
		PersistentPreRunE: func(*cobra.Command, []string) error { return nil },
		RunE:              func(c *cobra.Command, _ []string) error { return runSeat(c.Context(), a.Env, main) },
	}
}

func runSeat(ctx context.Context, system *app.Env, main Main) error {
	var start seat.Start
	if err := hosted.Decode(system.Files[0], &start); err != nil {
		return err
	}

	ctx, stop := context.WithCancel(context.WithoutCancel(ctx)) // After a signal, the runner first waits for open calls.
	defer stop()

	go func() {
		_, _ = io.Copy(io.Discard, system.Files[0])

		stop()
	}()

	env := envOf(start, system)

	a := app.NewApp(env)
	defer a.Close()

	a.AcceptLocked()

	s, err := seat.New(start, seat.Parts{
		Version:       app.Version,
		HTTP:          env.HTTP,
		Launcher:      a.Launcher(),
		Installer:     a.Installer,
		UpdateRecalls: func(ctx context.Context) error { return app.NewApp(env).Admission().Update(ctx, start.Settings.Hub) },
	}, system.Files[1])
	if err != nil {
		return err
	}

	if start.Preparation != nil {
		return json.NewEncoder(system.Files[1]).Encode(prepare(ctx, s, env, main))
	}

	socket := os.NewFile(socketFile, "socket")

	l, err := net.FileListener(socket)
	if err != nil {
		return err
	}

	_ = socket.Close() // Unlike its copy in l, servers would inherit it.

	system.StaySmall(ctx)

	return s.Serve(ctx, l)
}

// envOf returns the environment in which mcpm works for a seat: the runner's store, the ticket as its token, and no terminal.
func envOf(start seat.Start, system *app.Env) *app.Env {
	own := map[string]string{
		"MCPM_HOME":          start.Shared().Dir,
		"MCPM_REGISTRY":      start.Settings.Hub,
		"MCPM_TOKEN":         start.Ticket,
		"MCPM_UPDATE_NOTICE": "0",
	}

	return &app.Env{
		IO:       &term.IO{In: strings.NewReader(""), Out: io.Discard, Err: io.Discard},
		Getenv:   func(name string) string { return cmp.Or(own[name], system.Getenv(name)) },
		Environ:  system.Environ,
		Dir:      start.Dir.Project().Dir,
		UserHome: system.UserHome,
		OS:       system.OS,
		Exe:      system.Exe,
		Now:      system.Now,
		HTTP:     &http.Client{Transport: shortcut{public: start.Settings.Hub, direct: start.Hub}},
	}
}

// shortcut sends the requests for the hub's public URL to the address at which the runner reaches it.
type shortcut struct{ public, direct string }

func (s shortcut) RoundTrip(req *http.Request) (*http.Response, error) {
	rest, forHub := strings.CutPrefix(req.URL.String(), s.public+"/") //nolint:gocritic // These are URLs, not paths.
	if !forHub {
		return http.DefaultTransport.RoundTrip(req)
	}

	direct, err := url.Parse(s.direct + "/" + rest)
	if err != nil {
		return nil, err
	}

	req = req.Clone(req.Context())
	req.URL = direct
	req.Host = direct.Host

	return http.DefaultTransport.RoundTrip(req)
}

func prepare(ctx context.Context, s *seat.Seat, env *app.Env, main Main) seat.Prepared {
	project, err := projectFor(ctx, s.Preparation, *env, main)
	if err != nil {
		return seat.Prepared{Problem: wire.NewProblem(err, "")}
	}

	revision, err := s.Prepare(ctx, *project)
	if err != nil {
		return seat.Prepared{Problem: wire.NewProblem(err, "")}
	}

	return seat.Prepared{Revision: revision}
}

// projectFor returns the owner's project, or makes one for a deployment from the site.
func projectFor(ctx context.Context, p *hosted.Preparation, env app.Env, main Main) (*wire.EndpointProject, error) {
	if p.Project != nil {
		return p.Project, nil
	}

	// Without this file, mcpm would look for a project above the runner's directory.
	if err := store.WriteFile(filepath.Join(env.Dir, store.ManifestFile), []byte(`{"dependencies": {}}`), 0o600); err != nil {
		return nil, err
	}

	var output bytes.Buffer

	env.IO = &term.IO{In: strings.NewReader(""), Out: &output, Err: io.Discard}

	args := append([]string{"install", "--json", "--yes", "--no-start", "--no-hosts", "--allow-builds"}, p.Servers...)
	if main(ctx, &env, args) == 0 {
		return readProject(app.NewApp(&env))
	}

	var failure struct{ Error struct{ Message string } }

	_ = json.NewDecoder(&output).Decode(&failure) // The text below is clear without it.

	return nil, core.Errorf(core.Invalid, "the servers cannot be installed: %s", failure.Error.Message).WithHint("install them in a project, and run mcpm deploy there")
}
