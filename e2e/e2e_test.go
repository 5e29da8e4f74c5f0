// Package e2e drives the two built programs as people do: scripts in testdata/script, each a hub on a free
// port, mcpm, and real MCP servers and clients. What is not on this machine is skipped with a reason, and
// fails with MCPHUB_TEST_ALL=1.
package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/rogpeppe/go-internal/testscript"
)

func TestMain(m *testing.M) {
	code, err := buildAndRun(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)

		code = 1
	}

	os.Exit(code)
}

func buildAndRun(m *testing.M) (int, error) {
	dir, err := os.MkdirTemp("", "mcphub-e2e-*")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(dir)

	binDir = dir

	if coverage := os.Getenv("MCPHUB_TEST_COVER"); coverage != "" {
		if err := os.Setenv("GOCOVERDIR", coverage); err != nil {
			return 1, err
		}
	}

	for _, name := range isolated {
		if err := os.Setenv(name, "none"); err != nil {
			return 1, err
		}
	}

	stop, err := startMirror(context.Background())
	if err != nil {
		return 1, err
	}
	defer stop()

	return m.Run(), nil
}

// mainScripts follow the main paths through both programs. They are quick, and download nothing.
var mainScripts = []string{"client", "gateway", "guard", "hub_commands", "lifecycle", "lock", "login", "remote", "sync", "trust"}

func TestScripts(t *testing.T) {
	t.Parallel()

	params := scripts("")
	for _, name := range mainScripts {
		params.Files = append(params.Files, filepath.Join("testdata", "script", name+".txtar"))
	}

	testscript.Run(t, params)
}

func TestScriptsOfFeatures(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "the other scripts in e2e/testdata/script, many of which install real packages")

	all, err := filepath.Glob("testdata/script/*.txtar")
	if err != nil {
		t.Fatal(err)
	}

	params := scripts("")
	params.Files = slices.DeleteFunc(all, func(file string) bool {
		return slices.Contains(mainScripts, strings.TrimSuffix(filepath.Base(file), ".txtar"))
	})

	testscript.Run(t, params)
}

// scripts returns the parameters to run the scripts in a directory, each with its own home directory and these
// variables.
func scripts(dir string, more ...string) testscript.Params {
	return testscript.Params{
		Dir: dir,
		Setup: func(env *testscript.Env) error {
			home := filepath.Join(env.WorkDir, "home")
			env.Setenv("PATH", bin()+string(os.PathListSeparator)+os.Getenv("PATH"))
			env.Setenv("HOME", home)
			env.Setenv("MCPM_HOME", filepath.Join(home, ".mcpm"))
			env.Setenv("XDG_CONFIG_HOME", filepath.Join(home, ".config"))
			env.Setenv("BIN", bin())
			env.Setenv("NO_COLOR", "1")

			for _, name := range passedOn {
				if v, ok := os.LookupEnv(name); ok {
					env.Setenv(name, v)
				}
			}

			testdata, err := filepath.Abs("testdata")
			if err != nil {
				return err
			}

			env.Setenv("TESTDATA", testdata)

			realHome, err := os.UserHomeDir()
			if err != nil {
				return err
			}
			// Scripts share caches. They end with the run, because the mirror has another port each time.
			env.Setenv("npm_config_cache", filepath.Join(bin(), "caches", "npm"))
			env.Setenv("npm_config_userconfig", filepath.Join(realHome, ".npmrc"))
			env.Setenv("UV_CACHE_DIR", filepath.Join(bin(), "caches", "uv"))
			env.Vars = append(env.Vars, more...)

			return os.MkdirAll(home, 0o755)
		},
		Cmds:      commands(),
		Condition: condition,
	}
}

// passedOn are the variables that configure package managers and the tests themselves.
var passedOn = append([]string{"GOPROXY", "GOFLAGS", "GOSUMDB", "GONOSUMDB", "GOTOOLCHAIN",
	"PIP_INDEX_URL", "PIP_CONFIG_FILE", "UV_INDEX_URL", "UV_DEFAULT_INDEX", "npm_config_registry",
	"NPM_CONFIG_REGISTRY", "HTTPS_PROXY", "HTTP_PROXY", "https_proxy", "http_proxy", "NO_PROXY", "no_proxy", "SSL_CERT_FILE",
	"NODE_EXTRA_CA_CERTS", "REQUESTS_CA_BUNDLE", "UV_NATIVE_TLS", "UV_HTTP_TIMEOUT", "npm_config_update_notifier", "MCPHUB_TEST_POSTGRES", "GOCOVERDIR"},
	isolated...)

// condition implements [has:PROGRAM], [netns], [node22], and [postgres].
func condition(cond string) (bool, error) {
	switch name, arg, _ := strings.Cut(cond, ":"); name {
	case "has":
		if _, err := exec.LookPath(arg); err != nil {
			return present(arg, false)
		}

		return true, prepare(arg)
	case "node22":
		return exec.Command("node", "-e", "process.exitCode = parseInt(process.versions.node) < 22 ? 1 : 0").Run() == nil, nil
	case "netns":
		return exec.Command("unshare", "-n", "ip", "link", "set", "lo", "up").Run() == nil, nil
	case "postgres":
		return present("PostgreSQL (MCPHUB_TEST_POSTGRES)", os.Getenv("MCPHUB_TEST_POSTGRES") != "")
	}

	return false, fmt.Errorf("unknown condition %q", cond)
}

// present fails a script if something is missing and MCPHUB_TEST_ALL is set.
func present(what string, ok bool) (bool, error) {
	if !ok && os.Getenv("MCPHUB_TEST_ALL") == "1" {
		return false, fmt.Errorf("%s is missing, and MCPHUB_TEST_ALL=1 wants everything", what)
	}

	return ok, nil
}

// hub is a running hub.
type hub struct {
	program string

	cmd  *exec.Cmd
	url  string
	data string
	args []string
	out  *output
	done chan error
}

// output is the output of a process. It can be read while the process runs.
type output struct {
	mu sync.Mutex
	b  []byte
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.b = append(o.b, p...)

	return len(p), nil
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()

	return string(o.b)
}

// startHub starts a hub on a free port, and waits until it is ready. Unless args say otherwise, it has no full scans, which would
// connect to the addresses in manifests.
func startHub(data string, env []string, args ...string) (*hub, error) {
	return startHubProgram(filepath.Join(bin(), "mcphub"), data, env, args...)
}

// startHubProgram is startHub for another build of the hub.
func startHubProgram(program, data string, env []string, args ...string) (*hub, error) {
	addr := testenv.Address()
	h := &hub{
		program: program, url: "http://" + addr, data: data,
		args: append([]string{"serve", "--addr", addr, "--data", data, "--rate-limit", "0", "--scan", "quick", "--offline"}, args...),
	}

	return h, h.start(env)
}

func (h *hub) start(env []string) error {
	h.out, h.done = &output{}, make(chan error, 1)
	h.cmd = exec.Command(h.program, h.args...)

	h.cmd.Env, h.cmd.Stdout, h.cmd.Stderr = env, h.out, h.out

	if err := h.cmd.Start(); err != nil {
		return err
	}
	go func(cmd *exec.Cmd, done chan error) { done <- cmd.Wait() }(h.cmd, h.done)

	// The limit only catches a hub that hangs. On a busy machine, the first start can take most of a minute.
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()

	for ctx.Err() == nil {
		resp, err := http.Get(h.url + "/readyz")
		if err == nil {
			_, _ = io.Copy(io.Discard, resp.Body)
			resp.Body.Close()

			if resp.StatusCode == http.StatusOK {
				return nil
			}
		}

		select {
		case err := <-h.done:
			return fmt.Errorf("the hub ended: %v\n%s", err, h.out)
		case <-time.After(5 * time.Millisecond):
		}
	}

	h.kill()

	return errors.New("the hub does not get ready:\n" + h.out.String())
}

// stop stops the hub, and waits for it.
func (h *hub) stop() error {
	if h.cmd == nil {
		return nil
	}

	if runtime.GOOS == "windows" {
		_ = h.cmd.Process.Kill()
	} else {
		_ = h.cmd.Process.Signal(syscall.SIGTERM)
	}

	select {
	case err := <-h.done:
		h.cmd = nil
		if err != nil {
			return fmt.Errorf("%w:\n%s", err, h.out)
		}

		return nil
	case <-time.After(30 * time.Second):
		_ = h.cmd.Process.Kill()
		return errors.New("the hub did not end within 30 seconds")
	}
}

// kill ends the hub like a power failure.
func (h *hub) kill() {
	if h.cmd != nil {
		_ = h.cmd.Process.Kill()
		<-h.done
		h.cmd = nil
	}
}
