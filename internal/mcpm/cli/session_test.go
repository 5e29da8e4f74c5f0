package cli_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/mcpm/cli"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/secret"
)

var update = flag.Bool("update", false, "write the golden files")

// world is a machine with a home directory, a project, and a hub.
type world struct {
	t      *testing.T
	hub    *stubHub
	root   string
	cwd    string // cwd is the working directory, relative to root.
	vars   map[string]string
	now    time.Time
	width  int
	input  string
	exe    string
	shown  []string
	browse func(string) error
	ring   secret.Store
	http   *http.Client

	accepted []osv.Exception // accepted has the exceptions of the operator for serveRecalls.
}

// evenDir is a temporary directory with a path of constant length. Otherwise lines would break at other places, because
// temporary directories have numbers of eight to ten digits.
func evenDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	number := strings.TrimLeft(filepath.Base(filepath.Dir(dir)), "/"+letters)

	dir = filepath.Join(dir, strings.Repeat("d", max(1, 12-len(number))))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}

	return dir
}

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-"

func newWorld(t *testing.T) *world {
	t.Helper()

	w := &world{cwd: "shop", exe: "/usr/local/bin/mcpm", t: t, hub: newStubHub(t), root: evenDir(t), now: epoch}
	if real, err := filepath.EvalSymlinks(w.root); err == nil {
		w.root = real
	}

	for _, d := range []string{"home", "shop"} {
		if err := os.MkdirAll(filepath.Join(w.root, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	none := "unix:///nowhere/engine.sock"
	w.vars = map[string]string{
		"DOCKER_HOST": none, "CONTAINER_HOST": none, "MCPM_REGISTRY": w.hub.URL,
		"MCPM_NODE_MIRROR": "none", "MCPM_PYTHON_MIRROR": "none",
		"MCPM_LOCAL_HUB": "none", "MCPM_OFFICIAL_REGISTRY": "none", "MCPM_OSV": "none", "UV_DEFAULT_INDEX": w.hub.URL + "/simple/",
		"npm_config_registry": npmtest.Start(t, npmtest.Program), "PATH": w.path("bin") + string(filepath.ListSeparator) + os.Getenv("PATH"),
	}

	return w
}

func (w *world) path(elem ...string) string {
	return filepath.Join(append([]string{w.root}, elem...)...)
}

func (w *world) write(name, text string) {
	w.t.Helper()

	p := w.path(name)
	if err := os.MkdirAll(filepath.Dir(p), 0o755); err != nil {
		w.t.Fatal(err)
	}

	// A process that another test starts now would inherit the open file, and Linux would refuse to run it as a program.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()

	if err := os.WriteFile(p, []byte(text), 0o644); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) read(name string) string {
	data, err := os.ReadFile(w.path(name))
	if err != nil {
		return "(" + err.(*os.PathError).Err.Error() + ")\n"
	}

	return string(data)
}

// mcpm runs a command in this process.
func (w *world) mcpm(args ...string) (code int, stdout, stderr string) {
	var out, errw bytes.Buffer

	io := &term.IO{In: strings.NewReader(w.input), Out: &out, Err: &errw, Width: w.width}
	if w.width > 0 {
		io.InTTY, io.OutTTY, io.ErrTTY = true, true, false
		io.ErrTTY = w.input != "" // Progress bars are not in golden files.
	}

	code = cli.Main(context.Background(), w.env(io), args)

	for _, flag := range w.unknownFlags(out.String() + errw.String()) {
		w.t.Errorf("mcpm %s prints a flag that does not exist: %s", strings.Join(args, " "), flag)
	}

	return code, out.String(), errw.String()
}

// must runs a command that prepares a test, and fails the test if the command fails.
func (w *world) must(args ...string) {
	w.t.Helper()

	if code, _, errs := w.mcpm(args...); code != 0 {
		w.t.Fatalf("mcpm %s: exit %d: %s", strings.Join(args, " "), code, errs)
	}
}

// env returns the environment of the command.
func (w *world) env(io *term.IO) *app.Env {
	env := &app.Env{
		IO: io, Getenv: func(k string) string { return w.vars[k] }, Environ: func() []string {
			var all []string
			for k, v := range w.vars {
				all = append(all, k+"="+v)
			}

			return all
		},
		Dir: w.path(w.cwd), UserHome: w.path("home"), OS: "linux", Exe: w.exe, HTTP: w.http,
		Now: func() time.Time { return w.now },
		Browse: func(url string) error {
			w.shown = append(w.shown, url)
			if w.browse != nil {
				return w.browse(url)
			}

			return nil
		},
	}
	if w.ring != nil {
		env.Keychain = func(string, func()) secret.Store { return w.ring }
	}

	return env
}

// show runs a command, and returns its output for a golden file.
func (w *world) show(args ...string) string {
	code, out, errw := w.mcpm(args...)

	var b strings.Builder
	fmt.Fprintf(&b, "$ mcpm %s\n", strings.Join(quoteAll(args), " "))
	b.WriteString(out)

	errw = answeredRE.ReplaceAllString(spinRE.ReplaceAllString(errw, ""), "$1 ")
	for line := range strings.Lines(errw) {
		b.WriteString("2> " + line)
	}

	if errw != "" && !strings.HasSuffix(errw, "\n") {
		b.WriteString("\n")
	}

	if code != 0 {
		fmt.Fprintf(&b, "[exit %d]\n", code)
	}

	return w.tidy(b.String())
}

// tidy replaces text that differs between runs.
func (w *world) tidy(s string) string {
	s = strings.ReplaceAll(s, w.hub.URL, "http://hub.test")
	s = strings.ReplaceAll(s, w.root, "")

	return notStartedRE.ReplaceAllString(s, "$1...")
}

// spinRE matches a spinner, whose length depends on the machine.
var spinRE = regexp.MustCompile(
	`(?:\x1b\[1A\x1b\[J)|(?m:^ *[|/\\-]? *(?:resolving|starting|building|downloading) .*\n)|(?: [|/\\-]? *(?:resolving|starting|building|downloading) [^\n]*\n)`)

// answeredRE matches a question and the rest of a spinner.
var answeredRE = regexp.MustCompile(`(for details\]|to customize\]|\[y/N\]|\(hidden\):|Extra arguments:) +`)

// notStartedRE matches the reason why a server did not start, which depends on installed programs.
var notStartedRE = regexp.MustCompile(`(did not start on this machine: )(?:python3|node|docker|the server) .*`)

func quoteAll(args []string) []string {
	out := make([]string, len(args))
	for i, a := range args {
		out[i] = a
		if a == "" || strings.ContainsAny(a, " *<>|\"") {
			out[i] = "'" + a + "'"
		}
	}

	return out
}

// golden compares text with testdata/NAME.
func golden(t *testing.T, name, got string) {
	t.Helper()

	file := filepath.Join("testdata", name)
	if *update {
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", file, diff)
	}
}
