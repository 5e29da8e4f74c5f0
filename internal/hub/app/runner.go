package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	runnerPause    = time.Second
	maxRunnerPause = 5 * time.Minute
	runnerStopTime = 30 * time.Second
)

// runnerVariables are the beginnings of the variables that a runner needs for packages, runtimes, and proxies. The hub's own may have secrets.
var runnerVariables = []string{
	"PATH=", "HOME=", "LANG=", "TZ=", "TMPDIR=", "HTTP_PROXY=", "HTTPS_PROXY=", "NO_PROXY=", "SSL_CERT_", "NODE_EXTRA_CA_CERTS=", "REQUESTS_CA_BUNDLE=",
	"NPM_CONFIG_", "PIP_", "UV_", "PYENV_", "XDG_RUNTIME_DIR=",
}

// keepRunner runs the hub's own runner until ctx ends, if it has one.
func (h *Hub) keepRunner(ctx context.Context) {
	if !h.Hosting.On() || h.Config.Hosting.RunnerKey != "" || h.OnReplica() {
		return
	}

	runtime.LockOSThread() // Linux ends the runner with the thread that started it.
	defer runtime.UnlockOSThread()

	known := ""
	pause := runnerPause

	for ctx.Err() == nil {
		begun := time.Now()

		err := h.runRunner(ctx)
		if ctx.Err() == nil && fmt.Sprint(err) != known {
			known = fmt.Sprint(err)
			h.Log.Warn("nothing is hosted until the runner starts", "error", err)
		}

		if _, failed := errors.AsType[*exec.ExitError](err); failed && time.Since(begun) < time.Minute {
			pause = min(2*pause, maxRunnerPause)
		} else {
			pause = runnerPause
		}

		_ = core.Sleep(ctx, pause) //nolint:forbidigo // It supervises a process.
	}
}

func (h *Hub) runRunner(ctx context.Context) error {
	program, err := h.findMcpm()
	if err != nil {
		return err
	}

	// With an address of its own, the runner needs neither the hub's certificate nor its public name.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}

	server := &http.Server{Handler: h.Handler, ReadHeaderTimeout: 10 * time.Second}
	defer server.Close()

	go func() { _ = server.Serve(l) }() // The runner reports that it cannot reach the hub.

	cmd := exec.CommandContext(ctx, program, "runner", "--registry", "http://"+l.Addr().String())
	cmd.Env = append(runnerEnvironment(), "MCPM_HOME="+filepath.Join(h.Config.Data, "hosting"), "MCPM_RUNNER_KEY="+h.Hosting.RunnerKey, "MCPM_UPDATE_NOTICE=0")
	cmd.Stderr = slog.NewLogLogger(h.Log.With("part", "runner").Handler(), slog.LevelInfo).Writer()
	cmd.SysProcAttr = endWithHub()
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = runnerStopTime

	return cmd.Run()
}

func runnerEnvironment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return !slices.ContainsFunc(runnerVariables, func(start string) bool { return strings.HasPrefix(strings.ToUpper(variable), start) })
	})
}

// findMcpm does not search PATH, where another project's program may have that name.
func (h *Hub) findMcpm() (string, error) {
	own, err := os.Executable()
	if err != nil {
		return "", err
	}

	program, err := filepath.Abs(cmp.Or(h.Config.McpmProgram, filepath.Join(filepath.Dir(own), "mcpm")))
	if err != nil {
		return "", err
	}

	if _, err := os.Stat(program); err != nil {
		return "", fmt.Errorf("%s does not exist yet; put mcpm there, or set mcpm-program", program)
	}

	return program, nil
}
