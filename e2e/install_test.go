package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

const (
	everything   = "io.github.modelcontextprotocol/server-everything" // This server is in the starter catalog.
	installTimes = 100
)

// manyFiles is a package with a hundred files. An install is then fast enough to run a hundred times, and slow enough to
// be killed in the middle.
func manyFiles(name, version string) map[string]string {
	files := npmtest.Program(name, version)
	for i := range 100 {
		files[fmt.Sprintf("lib/%d.js", i)] = fmt.Sprintf("module.exports = %d // of %s\n", i, name)
	}

	return files
}

// machine is a user's machine with a home directory and projects, an npm registry, and a hub with a bundle and the starter
// catalog.
type machine struct {
	*testing.T
	hub, registry string
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	data := t.TempDir()

	h, err := startHub(data, os.Environ()) // An empty hub adds the starter catalog.
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { h.kill() })
	token := newPublisher(t, data, os.Environ())
	await(t, 20*time.Second, "the starter catalog", func() bool {
		var v struct{ Version string }
		return getJSON(h.url+"/api/v1/servers/"+url.PathEscape(everything), &v) == http.StatusOK
	})

	p := newPublication(1)
	if status, body, err := p.send(t.Context(), h.url, token); err != nil || !p.acked {
		t.Fatalf("%d %s %v", status, body, err)
	}

	p.check(t, h.url)

	return &machine{T: t, hub: h.url, registry: npmtest.Start(t, manyFiles)}
}

// home creates a home directory with an AI application.
func (m *machine) home() string {
	m.Helper()

	home := m.TempDir()
	if err := os.Mkdir(filepath.Join(home, ".cursor"), 0o755); err != nil {
		m.Fatal(err)
	}

	return home
}

func (m *machine) command(home, dir string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(bin(), "mcpm"), args...)
	cmd.Dir = dir

	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_CONFIG_HOME="+filepath.Join(home, ".config"), "MCPM_HOME="+filepath.Join(home, ".mcpm"),
		"MCPM_REGISTRY="+m.hub, "NO_COLOR=1", "npm_config_registry="+m.registry)

	return cmd
}

func (m *machine) mcpm(home, dir string, args ...string) {
	m.Helper()

	if out, err := m.command(home, dir, args...).CombinedOutput(); err != nil {
		m.Errorf("mcpm %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// sound fails unless a project has the servers with all files as they were locked.
func (m *machine) sound(home, dir string, servers ...string) {
	m.Helper()
	m.mcpm(home, dir, "--offline", "ci")
	m.mcpm(home, dir, "cache", "verify")

	for _, name := range []string{"mcp.json", "mcpm-lock.json"} {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			m.Error(err)
		}

		for _, s := range servers {
			if !strings.Contains(string(b), `"`+s+`"`) {
				m.Errorf("%s lacks %s:\n%s", name, s, b)
			}
		}
	}

	var cursor struct {
		Servers map[string]any `json:"mcpServers"`
	}

	b, err := os.ReadFile(filepath.Join(home, ".cursor", "mcp.json"))
	if err == nil {
		err = json.Unmarshal(b, &cursor)
	}

	if err != nil || len(cursor.Servers) != len(servers) {
		m.Errorf("Cursor has %v %v", cursor.Servers, err)
	}
}

// TestInstallsAtOnce installs two servers at the same time on a new machine, a hundred times: into one project, whose
// files must have both, or into two projects, which share the store.
func TestInstallsAtOnce(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "installs real packages")

	m := newMachine(t)
	for i := range installTimes {
		home, a := m.home(), m.TempDir()

		b, second := a, crashServer
		if i%2 == 1 {
			b, second = m.TempDir(), everything
		}

		var both sync.WaitGroup
		both.Go(func() { m.mcpm(home, a, "install", "--yes", everything) })
		both.Go(func() { m.mcpm(home, b, "install", "--yes", second) })
		both.Wait()

		if a == b {
			m.sound(home, a, everything, crashServer)
		} else {
			m.mcpm(home, a, "--offline", "ci")
			m.mcpm(home, b, "--offline", "ci")
			m.mcpm(home, b, "cache", "verify")
		}

		if t.Failed() {
			t.Fatalf("in round %d", i+1)
		}
	}
}

// TestKillInstall kills mcpm at a random moment of an install, a hundred times. All files stay readable, and installing
// again completes them.
func TestKillInstall(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "installs real packages")

	m := newMachine(t)
	warm, dir := m.home(), m.TempDir()
	begun := time.Now()

	m.mcpm(warm, dir, "install", "--yes", everything, crashServer)

	whole := time.Since(begun)

	stopped, homes := 0, t.TempDir()
	for i := range installTimes {
		home, dir := filepath.Join(homes, fmt.Sprint("home", i)), filepath.Join(homes, fmt.Sprint("project", i))
		for _, d := range []string{filepath.Join(home, ".cursor"), dir} {
			if err := os.MkdirAll(d, 0o755); err != nil {
				t.Fatal(err)
			}
		}

		// The estimate follows the load of the machine: it grows after each kill, until an install ends by itself.
		took, killed := killAfter(t, m.command(home, dir, "install", "--yes", everything, crashServer), rand.N(whole*6/5))
		if killed {
			stopped++
			whole += whole / 20
		} else {
			whole = took
		}

		m.mcpm(home, dir, "list")
		m.mcpm(home, dir, "install", "--yes", everything, crashServer)
		m.sound(home, dir, everything, crashServer)

		if t.Failed() {
			t.Fatalf("in round %d", i+1)
		}
	}

	t.Logf("an install takes %s; %d of %d were stopped before they ended", whole.Round(time.Millisecond), stopped, installTimes)

	if stopped < installTimes/4 {
		t.Errorf("only %d of %d installs were stopped before they ended", stopped, installTimes)
	}
}

// killAfter runs a command, and kills it if it takes longer than a delay.
func killAfter(t *testing.T, cmd *exec.Cmd, delay time.Duration) (took time.Duration, killed bool) {
	t.Helper()

	begun := time.Now()

	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	timer := time.AfterFunc(delay, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()

	err := cmd.Wait()

	return time.Since(begun), err != nil
}
