package npm

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/build"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	machine "github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

func TestMain(m *testing.M) {
	sandbox.Init()
	os.Exit(m.Run())
}

// builds returns an engine for packages x and y, which x needs, and the questions that it asked. y has some files. node-gyp
// is a shell script.
func builds(t *testing.T, files map[string]string, answer bool) (*Engine, *[]string) {
	t.Helper()

	if runtime.GOOS != "linux" {
		t.Skip("the tests of builds need the sandbox of Linux")
	}

	e := engine(t, Host{OS: "linux", CPU: "x64", Node: func() string { return "24.1.0" }}, func(name, version string) map[string]string {
		out := map[string]string{"package.json": `{"name": "` + name + `", "version": "` + version + `", "hasInstallScript": true}`, "shared.js": "old"}
		if name == "x" {
			out["package.json"] = `{"name": "x", "version": "` + version + `", "dependencies": {"y": "1.4.0"}}`
		}

		for file, text := range files {
			if name == "y" {
				out[file] = strings.ReplaceAll(text, "{", `{"name": "y", "version": "`+version+`", "hasInstallScript": true, `)
			}
		}

		return out
	})

	gyp := filepath.Join(t.TempDir(), "a/b/node_modules/node-gyp/bin/node-gyp.js")
	if err := os.MkdirAll(filepath.Dir(gyp), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(gyp,
		[]byte("test -f binding.gyp && mkdir -p build/Release/obj && echo \"$1\" >build/Release/y.node && echo >build/Release/y.o && echo >build/Makefile\n"), 0o644); err != nil {
		t.Fatal(err)
	}

	asked := &[]string{}
	home := machine.Home{Dir: t.TempDir()}

	e.Programs = func(context.Context) (Programs, error) {
		return Programs{Node: "/bin/sh", NodeGyp: gyp, Python: "/bin/sh", Headers: "/usr"}, nil
	}
	e.Build = &build.Builder{Environ: os.Environ(), Temp: t.TempDir(), Report: progress.Silent, Consent: &build.Consent{
		Home: func() (machine.Home, error) { return home, nil },
		Ask: func(_ context.Context, list []build.Package) (bool, error) {
			for _, p := range list {
				*asked = append(*asked, p.String())
			}

			return answer, nil
		},
	}}

	return e, asked
}

// runScripts installs x and y, and returns the files of y.
func runScripts(t *testing.T, e *Engine) (files []string, skipped []string, err error) {
	t.Helper()

	packages, err := e.Resolve(t.Context(), "x", "1.0.0")
	if err != nil {
		t.Fatal(err)
	}

	b, err := e.Store.NewBuilder()
	if err != nil {
		t.Fatal(err)
	}

	if err := e.Install(t.Context(), "x", packages, b); err != nil {
		t.Fatal(err)
	}

	if skipped, err = e.RunScripts(t.Context(), packages, b); err != nil {
		return nil, skipped, err
	}

	digest, err := b.Finish("tree", "")
	if err != nil {
		t.Fatal(err)
	}

	tree, err := e.Store.Open("tree", digest, true)
	if err != nil || len(tree.Added) > 0 {
		t.Fatal(tree, err)
	}

	return list(t, filepath.Join(tree.Dir, "node_modules/y")), skipped, nil
}

// list returns the files of a directory with their content, without package.json.
func list(t *testing.T, dir string) []string {
	t.Helper()

	var out []string

	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == "package.json" {
			return err
		}

		text, err := os.ReadFile(path)
		rel, _ := filepath.Rel(dir, path)
		out = append(out, rel+"="+strings.TrimSpace(string(text)))

		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	slices.Sort(out)

	return out
}

// TestRunScripts: scripts run only for packages that do not work without them, and once.
func TestRunScripts(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  string
		asked bool
	}{
		"a message":   {map[string]string{"package.json": `{"scripts": {"postinstall": "echo >ran"}}`}, "shared.js=old", false},
		"native code": {map[string]string{"binding.gyp": ""}, "binding.gyp= build/Release/y.node=rebuild shared.js=old", true},
		"its own script": {
			map[string]string{"binding.gyp": "", "package.json": `{"scripts": {"install": "false || node-gyp configure"}}`},
			"binding.gyp= build/Release/y.node=configure shared.js=old", true,
		},
		"compiled": {map[string]string{"binding.gyp": "", "lib/y.node": "1"}, "binding.gyp= lib/y.node=1 shared.js=old", false},
		"compiled for here": {
			map[string]string{"binding.gyp": "", "prebuilds/linux-x64/y.node": "1"}, "binding.gyp= prebuilds/linux-x64/y.node=1 shared.js=old", false,
		},
		"compiled for others": {
			map[string]string{"binding.gyp": "", "prebuilds/linux-arm64/y.node": "1"},
			"binding.gyp= build/Release/y.node=rebuild prebuilds/linux-arm64/y.node=1 shared.js=old", true,
		},
		"a main file is missing": {
			map[string]string{"package.json": `{"main": "./dist/y", "scripts": {"preinstall": "mkdir dist", "postinstall": "echo 1 >dist/y.js"}}`},
			"dist/y.js=1 shared.js=old", true,
		},
		"changes a shared file": {
			map[string]string{"package.json": `{"main": "y", "scripts": {"install": "echo new >shared.js; ln -s shared.js y.js; ln -s /etc/passwd z"}}`},
			"shared.js=new y.js=new", true,
		},
		"a script for developers": {map[string]string{"package.json": `{"main": "y", "scripts": {"prepare": "exit 1"}}`}, "shared.js=old", false},
	} {
		t.Run(name, func(t *testing.T) {
			e, asked := builds(t, c.files, true)

			for range 2 {
				files, skipped, err := runScripts(t, e)
				if err != nil {
					t.Fatal(err)
				}

				if got := strings.Join(files, " "); got != c.want {
					t.Errorf("%s, not %s", got, c.want)
				}

				if len(skipped) > 0 == c.asked {
					t.Errorf("skipped the scripts of %q", skipped)
				}
			}

			want := ""
			if c.asked {
				want = "y 1.4.0"
			}

			if strings.Join(*asked, ", ") != want {
				t.Errorf("asked about %q", *asked)
			}

			// The package itself is shared with other trees.
			x := list(t, filepath.Join(e.Store.Dir, "trees/tree/node_modules/x"))
			if strings.Join(x, " ") != "shared.js=old" {
				t.Errorf("%q", x)
			}
		})
	}
}

// TestScriptsFail: errors say what went wrong.
func TestScriptsFail(t *testing.T) {
	native := map[string]string{"binding.gyp": ""}
	script := func(command string) map[string]string {
		return map[string]string{"binding.gyp": "", "package.json": `{"scripts": {"install": "` + command + `"}}`}
	}

	for name, c := range map[string]struct {
		files   map[string]string
		refuse  bool
		lacking func(*Programs)
		kind    core.Kind
		says    string
	}{
		"no consent":        {native, true, nil, machine.RefusedKind, "y 1.4.0 must be built on this machine, which needs your consent"},
		"fails":             {script("exit 7"), false, nil, core.Invalid, "y 1.4.0 cannot be built: it ended with exit code 7"},
		"compiles nothing":  {script("true"), false, nil, core.Invalid, "its install scripts compiled nothing"},
		"changes others":    {script("echo >../x/shared.js"), false, nil, core.Invalid, "it ended with exit code"},
		"without node-gyp":  {native, false, func(p *Programs) { p.NodeGyp = "" }, core.NotFound, "it needs node-gyp"},
		"without headers":   {native, false, func(p *Programs) { p.Headers = "" }, core.NotFound, "it needs the header files of Node.js"},
		"without Python":    {native, false, func(p *Programs) { p.Python = "" }, core.NotFound, "it needs Python 3"},
		"without a program": {native, false, func(p *Programs) { p.Node = "" }, core.NotFound, "it needs Node.js"},
	} {
		t.Run(name, func(t *testing.T) {
			e, _ := builds(t, c.files, !c.refuse)
			if c.lacking != nil {
				p, _ := e.Programs(t.Context())
				c.lacking(&p)

				e.Programs = func(context.Context) (Programs, error) { return p, nil }
			}

			if _, _, err := runScripts(t, e); core.KindOf(err) != c.kind || !strings.Contains(err.Error(), c.says) {
				t.Errorf("%v", err)
			}
		})
	}

	e, _ := builds(t, native, true)
	e.Build = nil

	if _, _, err := runScripts(t, e); core.KindOf(err) != core.Invalid ||
		!strings.Contains(err.Error(), "y 1.4.0 has no compiled files for this machine, and cannot be built here") {
		t.Errorf("a system without a sandbox: %v", err)
	}
}
