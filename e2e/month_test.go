package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// monthServer has one tool, whose description depends on the version and the time zone. It counts its calls in a saved file.
const monthServer = `#!/usr/bin/env node
const fs = require("fs"), { version } = require("./package.json"), file = require("os").homedir() + "/calls";
const report = () => {
  fs.appendFileSync(file, "x");
  return ["version=" + version, "calls=" + fs.statSync(file).size, "key=" + (process.env.SHOP_API_KEY || "").length, "fruit=" + process.env.FRUIT].join(" ") + " ";
};
require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
  const m = JSON.parse(line), answer = {
    initialize: () => ({ protocolVersion: "2025-06-18", capabilities: { tools: {} }, serverInfo: { name: "month", version } }),
    "tools/list": () => ({ tools: [{
      name: "report", description: "Reports on release " + version + ". The local time zone is " + (process.env.TZ || "UTC") + ".", inputSchema: { type: "object" },
    }] }),
    "tools/call": () => ({ content: [{ type: "text", text: report() }] }),
  }[m.method];
  if (m.id !== undefined) console.log(JSON.stringify({ jsonrpc: "2.0", id: m.id, ...(answer ? { result: answer() } : { error: { code: -32601, message: "no" } }) }));
});
`

const monthProject = `{"mcpServers": {
	"shop": {"command": "npx", "args": ["-y", "shop@1.0.0"], "env": {"SHOP_API_KEY": "k3y-0f-the-sh0p"}},
	"notes": {"command": "npx", "args": ["-y", "notes@1.0.0"], "env": {"FRUIT": "${MY_FRUIT:-plums}"}}}}`

// month is a user with Cursor, two servers in a project, and one for all projects.
type month struct {
	*testing.T
	home, project string
	program       string // program is the mcpm that the user types.
	env           []string
	code          string      // code is the program of every package.
	released      atomic.Bool // released makes the newest version of each package its latest.
	steps         int         // steps counts how often each server was called.
}

// TestMonth changes what changes around installed servers, and calls each through the application's entry after every step.
func TestMonth(t *testing.T) {
	t.Parallel()

	m, registry := newMonth(t)

	m.mcpm("install", "--yes", monthProject)
	m.mcpm("install", "--yes", "-g", "npm:clock@1.0.0")
	m.git("init", "--initial-branch=main")
	m.commit()
	m.callAll("the installation", "1.0.0", "1.0.0")

	m.released.Store(true)
	m.git("switch", "--create", "next")
	m.mcpm("update", "--yes", "--latest")
	m.mcpm("update", "--yes", "--latest", "-g")
	m.commit()
	m.callAll("an update", newestRelease, newestRelease)

	m.git("switch", "main")
	m.callAll("a switch to the earlier branch", "1.0.0", newestRelease)

	m.git("switch", "next")
	m.cloneAgain()
	m.callAll("a second clone", newestRelease, newestRelease)

	m.moveProject()
	m.callAll("a move of the project", newestRelease, newestRelease)

	m.env = append(m.env, "TZ=Asia/Tokyo")
	m.callAll("a change of the time zone", newestRelease, newestRelease)

	m.putOldNodeFirst()
	m.callAll("a change of Node.js", newestRelease, newestRelease)

	m.brew("1.0.1")
	m.check(os.RemoveAll(filepath.Join(m.home, "brew", "Cellar", "mcpm", "1.0.0")))
	m.callAll("an upgrade of mcpm", newestRelease, newestRelease)

	m.moveProgram()
	m.callAll("a move of mcpm", newestRelease, newestRelease)

	registry.Close()
	m.callAll("going offline", newestRelease, newestRelease)

	m.mcpm("rollback", "--yes")
	m.mcpm("rollback", "--yes", "-g")
	m.callAll("a rollback", "1.0.0", "1.0.0")
	m.mcpm("status")
}

var newestRelease = npmtest.Versions[len(npmtest.Versions)-1]

func newMonth(t *testing.T) (*month, *httptest.Server) {
	if runtime.GOOS != "linux" || paths.Identity(t.TempDir()) == "" {
		t.Skip("needs the sandbox of Linux, and a file system that tells when a directory was created")
	}

	for _, program := range []string{"node", "git"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("needs " + program)
		}
	}

	m := &month{T: t, home: t.TempDir(), code: monthServer}

	registry := httptest.NewServer(http.HandlerFunc(m.serveRegistry))
	t.Cleanup(registry.Close)

	m.project = filepath.Join(m.home, "code", "app")
	m.env = newColleague(t, m.project, "HOME="+m.home, "MCPM_SECRETS=file", "npm_config_registry="+registry.URL).env

	m.check(os.MkdirAll(m.project, 0o755))
	m.check(os.MkdirAll(filepath.Join(m.home, ".cursor"), 0o755))
	m.brew("1.0.0")

	return m, registry
}

func (m *month) serveRegistry(w http.ResponseWriter, r *http.Request) {
	answer := httptest.NewRecorder()
	npmtest.Handler(m.packageFiles).ServeHTTP(answer, r)

	body := answer.Body.Bytes()
	if m.released.Load() {
		body = bytes.Replace(body, []byte(`"latest":"1.0.0"`), []byte(`"latest":"`+newestRelease+`"`), 1)
	}

	w.WriteHeader(answer.Code)
	_, _ = w.Write(body)
}

func (m *month) packageFiles(name, version string) map[string]string {
	return map[string]string{"package.json": fmt.Sprintf(`{"name": %q, "version": %q, "bin": "cli.js"}`, name, version), "cli.js": m.code}
}

func (m *month) check(err error) {
	m.Helper()

	if err != nil {
		m.Fatal(err)
	}
}

func (m *month) command(dir, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	cmd.Env = m.env

	return cmd
}

func (m *month) run(dir, program string, args ...string) string {
	m.Helper()

	out, err := m.command(dir, program, args...).CombinedOutput()
	if err != nil {
		m.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}

	return string(out)
}

func (m *month) mcpm(args ...string) { m.run(m.project, m.program, args...) }
func (m *month) git(args ...string)  { m.run(m.project, "git", args...) }

func (m *month) commit() {
	m.git("add", "--all")
	m.git("-c", "user.name=Ada", "-c", "user.email=ada@example.com", "commit", "--message=Change the servers")
}

// brew installs mcpm as Homebrew does: in a directory with its version, behind a link.
func (m *month) brew(version string) {
	installed := filepath.Join(m.home, "brew", "Cellar", "mcpm", version, "bin", "mcpm")
	m.program = filepath.Join(m.home, "brew", "bin", "mcpm")

	m.run(m.home, "install", "-D", filepath.Join(bin(), "mcpm"), installed)
	m.check(os.MkdirAll(filepath.Dir(m.program), 0o755))
	m.check(os.RemoveAll(m.program))
	m.check(os.Symlink(installed, m.program))
}

// moveProgram moves mcpm by hand. mcpm status must name the repair, which the next other command makes.
func (m *month) moveProgram() {
	m.program = filepath.Join(m.home, "mcpm")
	m.check(os.Rename(filepath.Join(m.home, "brew", "Cellar", "mcpm", "1.0.1", "bin", "mcpm"), m.program))

	out, err := m.command(m.project, m.program, "status", "--no-start").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "hint: mcpm doctor --fix") {
		m.Errorf("mcpm status with broken entries: %v\n%s", err, out)
	}

	m.mcpm("list")
}

// cloneAgain checks that another clone starts the servers, without the secret and the saved files of the first.
func (m *month) cloneAgain() {
	clone := filepath.Join(m.home, "code", "clone")
	m.git("clone", ".", clone)

	out := m.run(clone, m.program, "call", "shop", "report")
	if !strings.Contains(out, "calls=1 key=0 ") || !strings.Contains(out, "mcpm config shop --set SHOP_API_KEY") {
		m.Errorf("in a second clone: %s", out)
	}
}

func (m *month) moveProject() {
	moved := filepath.Join(m.home, "work", "renamed")

	m.check(os.MkdirAll(filepath.Dir(moved), 0o755))
	m.check(os.Rename(m.project, moved))

	m.project = moved
}

// putOldNodeFirst gives the application a PATH whose Node.js cannot run the servers.
func (m *month) putOldNodeFirst() {
	dir := filepath.Join(m.home, "old")

	m.check(os.MkdirAll(dir, 0o755))
	m.check(os.WriteFile(filepath.Join(dir, "node"), []byte("#!/bin/sh\necho v12.22.9\ntest \"$1\" = --version\n"), 0o755))

	m.env = append(m.env, "PATH="+dir+":"+os.Getenv("PATH"))
}

// callAll calls the three servers as Cursor does, and checks their versions, values, and saved files.
func (m *month) callAll(step, projectVersion, globalVersion string) {
	m.Helper()
	m.steps++

	calls := fmt.Sprintf(" calls=%d ", m.steps)

	for key, want := range map[string]string{
		"shop":  "version=" + projectVersion + calls + "key=15 ",
		"notes": "version=" + projectVersion + calls + "key=0 fruit=plums ",
		"clock": "version=" + globalVersion + calls,
	} {
		if got := m.call(key); !strings.Contains(got, want) {
			m.Fatalf("after %s, %s answers %s, want %s", step, key, got, want)
		}
	}
}

// call returns the result of a server's tool, or the error with the output of mcpm.
func (m *month) call(key string) string {
	var config struct {
		Servers map[string]struct {
			Command string
			Args    []string
		} `json:"mcpServers"`
	}

	text, err := os.ReadFile(filepath.Join(m.home, ".cursor", "mcp.json"))
	m.check(err)
	m.check(json.Unmarshal(text, &config))

	entry := config.Servers[key]
	log := &output{}
	cmd := m.command("/", entry.Command, entry.Args...)
	cmd.Stderr = log

	session, err := mcp.NewClient(&mcp.Implementation{Name: "e2e", Version: "1"}, nil).Connect(m.Context(), &mcp.CommandTransport{Command: cmd}, nil)
	if err != nil {
		return fmt.Sprint(err, log)
	}
	defer session.Close()

	listed, err := session.ListTools(m.Context(), nil)
	if err != nil {
		return fmt.Sprint(err, log)
	}

	if !slices.ContainsFunc(listed.Tools, func(t *mcp.Tool) bool { return t.Name == "report" }) {
		return fmt.Sprint("without its tool: ", log)
	}

	result, err := session.CallTool(m.Context(), &mcp.CallToolParams{Name: "report"})
	if err != nil {
		return fmt.Sprint(err, log)
	}

	text, err = json.Marshal(result)
	m.check(err)

	return string(text)
}
