package cli_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// program adds an executable script to the PATH.
func (w *world) program(name, text string) {
	w.t.Helper()
	w.write("bin/"+name, text)

	if err := os.Chmod(w.path("bin/"+name), 0o755); err != nil {
		w.t.Fatal(err)
	}
}

var (
	sandboxRE = regexp.MustCompile(`(?m)^sandbox .*\n(?: .*\n)*`)
	msRE      = regexp.MustCompile(`\d+ ms`)
)

// doctor returns the output of mcpm doctor without what depends on this machine.
func (w *world) doctor(args ...string) string {
	return msRE.ReplaceAllString(sandboxRE.ReplaceAllString(w.show(append([]string{"doctor"}, args...)...), "sandbox ...\n"), "0 ms")
}

// healthy is a machine without problems: two servers, one of them in an AI application.
func healthy(t *testing.T) *world {
	w := newWorld(t)
	w.stock()
	w.exe = w.path("bin/mcpm")
	w.program("mcpm", "#!/bin/sh\n")
	w.program("node", "#!/bin/sh\necho v22.11.0\n")

	if err := os.MkdirAll(w.path("home/.cursor"), 0o755); err != nil {
		t.Fatal(err)
	}

	w.must("install", "@acme/postgres@1.4.0", "--yes", "-q")
	w.must("install", "-g", "io.github.acme/tickets", "--yes", "--no-hosts", "-q")
	w.vars["PATH"] = w.path("bin")

	return w
}

func TestDoctor(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	text := w.doctor()
	w.vars["MCPM_ANALYTICS"] = "true"
	text += "\n" + w.doctor("--offline")
	w.width = 60
	text += "\n" + w.doctor()
	golden(t, "doctor.txt", text)

	code, out, _ := w.mcpm("doctor", "--json")

	var answer struct {
		Healthy bool
		Checks  []struct{ Group, Name, Status, Text string }
	}
	if err := json.Unmarshal([]byte(out), &answer); err != nil || code != 0 || !answer.Healthy || len(answer.Checks) < 10 {
		t.Errorf("exit %d, %v: %s", code, err, out)
	}
}

// TestDoctorFinds: each problem is reported with its place and a solution, with exit code 1. --fix prints each step,
// and only leaves problems that need the user.
func TestDoctorFinds(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	w.hub.clock = epoch.Add(-9 * time.Minute)
	w.program("node", "#!/bin/sh\n/usr/bin/yes | /usr/bin/head -c 100000; exit 3\n")
	w.program("docker", "#!/bin/sh\nprintf 'one\\ncannot \\033[31mconnect\\n' >&2; exit 1\n")
	w.write("other/mcpm", "#!/usr/bin/env python3\n")

	if err := os.Chmod(w.path("other/mcpm"), 0o755); err != nil {
		t.Fatal(err)
	}

	w.vars["PATH"] = w.path("other") + ":" + w.vars["PATH"]
	w.write("home/.config/Claude/claude_desktop_config.json", "{ broken")
	was := w.read("home/.cursor/mcp.json")
	w.write("home/.cursor/mcp.json", strings.NewReplacer(w.exe, w.path("old/mcpm"), `"mcpServers": {`,
		`"mcpServers": { "mine": {"command": "mcpm", "args": ["run", "@acme/nothing"]},`).Replace(was))
	tree := w.path("home/.mcpm/store/sha256")

	entries, err := os.ReadDir(tree)
	if err != nil {
		t.Fatal(err)
	}

	for _, e := range entries {
		if err := os.WriteFile(tree+"/"+e.Name(), []byte("{}"), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	text := w.doctor()
	w.hub.clock = epoch
	w.program("node", "#!/bin/sh\necho v22.11.0\n")
	text += "\n" + w.doctor("--fix") + "\n" + w.doctor("--fix", "-q")
	digest := regexp.MustCompile(`[0-9a-f]{64}`)
	golden(t, "doctor-finds.txt", digest.ReplaceAllString(text, "..."))

	if got := w.read("home/.cursor/mcp.json"); !strings.Contains(got, w.exe) || !strings.Contains(got, "@acme/nothing") {
		t.Errorf("Cursor's file was not mended, or what is not mcpm's was changed:\n%s", got)
	}
}

// TestDoctorShared: entries in a project's own file do not count as missing in the user's file. Deleted ones do, and
// --fix restores them.
func TestDoctorShared(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	if out := w.show("hosts", "add", "cursor", "--shared"); !strings.Contains(out, "shop/.cursor/mcp.json") {
		t.Fatal(out)
	}

	if text := w.doctor(); strings.Contains(text, "is missing") {
		t.Error(text)
	}

	was := w.read("shop/.cursor/mcp.json")
	w.write("shop/.cursor/mcp.json", "{}\n")

	if text := w.doctor("--fix"); !strings.Contains(text, "is missing") || w.read("shop/.cursor/mcp.json") != was {
		t.Errorf("%s\n%s", text, w.read("shop/.cursor/mcp.json"))
	}

	if text := w.doctor(); strings.Contains(text, "is missing") {
		t.Error(text)
	}
}

// TestDoctorGoneProject: entries of deleted projects are found and removed.
func TestDoctorGoneProject(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	w.write("gone/mcp.json", "{}\n")
	w.must("install", "-C", w.path("gone"), "@acme/postgres@1.4.0", "--yes", "-q")

	if err := os.RemoveAll(w.path("gone")); err != nil {
		t.Fatal(err)
	}

	if text := w.doctor(); !strings.Contains(text, "which no longer exists") || !strings.Contains(text, "mcpm doctor --fix") {
		t.Error(text)
	}

	if text := w.doctor("--fix"); !strings.Contains(text, "Cursor: removed acme-postgres") {
		t.Error(text)
	}

	if text := w.doctor(); strings.Contains(text, "not there any more") {
		t.Error(text)
	}
}

// TestDoctorBundle: a changed file of a bundle, which mcpm run refuses, is found, and --fix downloads the bundle again.
func TestDoctorBundle(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, looker, tgz(t, map[string]string{"look.sh": "#!/bin/sh\n"}))
	w.must("install", "@acme/looker", "--yes", "--no-hosts")

	files, err := filepath.Glob(w.path("home/.mcpm/store/sha512/*/look.sh"))
	if err != nil || len(files) != 1 {
		t.Fatal(files, err)
	}

	if err := os.WriteFile(files[0], []byte("#!/bin/sh\necho else\n"), 0o755); err != nil {
		t.Fatal(err)
	}

	if text := w.doctor(); !strings.Contains(text, "it does not match the lockfile (file look.sh)") || !strings.Contains(text, "mcpm doctor --fix") {
		t.Error(text)
	}

	if text := w.doctor("--fix"); !strings.Contains(text, "fetched 1 server again") {
		t.Error(text)
	}

	if code, _, errw := w.mcpm("--offline", "ci"); code != 0 {
		t.Errorf("exit %d, %s", code, errw)
	}
}

// TestDoctorHub: a hub that is not ready, another web server, and no server.
func TestDoctorHub(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	for _, tt := range []struct {
		ready, want string
		code        int
	}{
		{`{"status": "not ready", "parts": {"store": "ok", "search": "down"}}`, "notice: http://hub.test, reachable in 0 ms, but not ready: search down", 0},
		{`<html>` + strings.Repeat("x", 1<<20), "problem: http://hub.test: this is not an mcphub (status 200 OK)", 1},
		{`{"status": "\u001b[2J"}`, "this is not an mcphub", 1},
	} {
		w.hub.ready = tt.ready

		got := w.doctor()
		if !strings.Contains(got, tt.want) || strings.Contains(got, "[exit 1]") != (tt.code == 1) {
			t.Errorf("%.40s: want %q in\n%s", tt.ready, tt.want, got)
		}
	}

	w.hub.Close()

	if got := w.doctor(); !strings.Contains(got, "cannot connect") || !strings.Contains(got, "hint: check the address") {
		t.Errorf("a hub that is not there:\n%s", got)
	}

	w.write("home/.mcpmrc", `{"registry": 1}`)

	if code, out, _ := w.mcpm("doctor"); code != 1 || !strings.Contains(out, `"registry" must be a string`) {
		t.Errorf("exit %d with a bad .mcpmrc:\n%s", code, out)
	}
}

// TestDoctorNeeds: a missing program is a problem if servers need it to start, and a notice if only downloads need it.
func TestDoctorNeeds(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	if err := os.Remove(w.path("bin/node")); err != nil {
		t.Fatal(err)
	}

	text := w.doctor()
	for _, want := range []string{"problem: not found, required by npm packages and archives: @acme/postgres", "[exit 1]"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// TestDoctorNeverHangs: a program that does not exit, or whose child keeps its output open, only costs its time limit.
func TestDoctorNeverHangs(t *testing.T) {
	t.Parallel()

	w := healthy(t)

	// The programs run until the test removes its directory, so the test would hang if doctor waited for one.
	hang := "while [ -d '" + w.root + "' ]; do /bin/sleep 1; done"
	w.program("docker", "#!/bin/sh\n"+hang+" &\n"+hang+"\n")
	w.program("node", "#!/bin/sh\n/usr/bin/yes | /usr/bin/head -c 10000000\n"+hang+"\n")

	text := w.doctor()

	for _, want := range []string{"notice: the engine does not respond: no response within 4s", "problem: /bin/node does not work: no response"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// TestDoctorOverwritten: the guard of an earlier mcpm let clients replace a secret by its placeholder.
func TestDoctorOverwritten(t *testing.T) {
	t.Parallel()

	w := healthy(t)

	w.input = "sesame-42"
	if code, _, stderr := w.mcpm("config", "@acme/postgres", "--set", "DATABASE_URL"); code != 0 {
		t.Fatal(stderr)
	}

	w.input = ""
	w.write("shop/.env", "COLOR=red\nDATABASE_URL=[secret DATABASE_URL]\n")
	w.write("shop/notes.md", "a [secret OTHER] and a secret DATABASE_URL\n")

	if text := w.doctor(); !strings.Contains(text, ".env line 2 contains") || strings.Contains(text, "notes.md") {
		t.Error(text)
	}
}

// TestDoctorMisplaced: an earlier mcpm left settings of a remote server in an entry with a command, so Codex refuses
// the whole file.
func TestDoctorMisplaced(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	w.write("home/.codex/config.toml", "model = \"gpt-5\"\n")
	w.must("hosts", "sync")
	was := w.read("home/.codex/config.toml")
	w.write("home/.codex/config.toml", strings.Replace(was, "args = ", "bearer_token_env_var = \"KEY\"\nargs = ", 1))

	if text := w.doctor(); !strings.Contains(text, "bearer_token_env_var") || !strings.Contains(text, "Codex may reject the whole") {
		t.Error(text)
	}

	w.doctor("--fix")

	if got := w.read("home/.codex/config.toml"); strings.Contains(got, "bearer") || !strings.Contains(got, "mcpm") {
		t.Errorf("not repaired:\n%s", got)
	}
}

// TestDoctorAcceptsProgramWithChild: a program works if it succeeds, even if its child keeps the output open.
func TestDoctorAcceptsProgramWithChild(t *testing.T) {
	t.Parallel()

	w := healthy(t)
	w.program("node", "#!/bin/sh\necho v22.11.0\nwhile [ -d '"+w.root+"' ]; do /bin/sleep 1; done &\n")

	if got := w.doctor(); !strings.Contains(got, "22.11.0") || strings.Contains(got, "/bin/node does not work") {
		t.Errorf("want the version of Node.js in\n%s", got)
	}
}
