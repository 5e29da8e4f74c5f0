package pypi

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/build"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	machine "github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

func TestMain(m *testing.M) {
	sandbox.Init()
	os.Exit(m.Run())
}

// file returns the bytes of a wheel or a source distribution.
func (o offer) file(name, version, file string) []byte {
	if strings.HasSuffix(file, ".whl") {
		return o.wheel(name, version)
	}

	requires, _ := json.Marshal(append([]string{}, o.with...))
	about := o.metadata(name, version)

	if o.source == "static" {
		about = strings.Replace(about, "2.1", "2.2", 1)
	}

	files := map[string]string{
		"PKG-INFO": about, "built": base64.StdEncoding.EncodeToString(o.wheel(name, version)),
		"pyproject.toml": fmt.Sprintf("[build-system]\nrequires = %s\nbuild-backend = 'backend:inner.hooks'\nbackend-path = ['.']\n", requires),
		"backend.py": `import base64, os
class inner:
    class hooks:
        def get_requires_for_build_wheel(settings=None):
            ` + strings.ReplaceAll(cmp.Or(o.first, "pass"), "\n", "\n            ") + `
            return []

        def build_wheel(directory, settings=None, metadata=None):
            name = "` + name + "-" + version + `-py3-none-any.whl"
            ` + strings.ReplaceAll(o.builds, "\n", "\n            ") + `
            with open(os.path.join(directory, name), "wb") as f:
                f.write(base64.b64decode(open("built").read()))
            return name
`,
	}

	var b bytes.Buffer

	zipped := gzip.NewWriter(&b)
	archive := tar.NewWriter(zipped)

	for _, path := range slices.Sorted(maps.Keys(files)) {
		if err := archive.WriteHeader(&tar.Header{Name: name + "-" + version + "/" + path, Mode: 0o644, Size: int64(len(files[path]))}); err != nil {
			panic(err) // There is no disk that could be full.
		}

		if _, err := archive.Write([]byte(files[path])); err != nil {
			panic(err)
		}
	}

	if archive.Close() != nil || zipped.Close() != nil {
		panic("the archive is not complete")
	}

	return b.Bytes()
}

// builds returns an engine for the interpreter of this machine, and the questions that it asked.
func builds(t *testing.T, h http.Handler, answer bool) (*Engine, *[]string) {
	t.Helper()

	if runtime.GOOS != "linux" {
		t.Skip("the tests of builds need the sandbox of Linux")
	}

	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("the tests of builds need Python")
	}

	out, err := exec.CommandContext(t.Context(), python, "-I", "-S", "-c", wheel.Script+"\nprint(sys.executable)").Output()
	if err != nil {
		t.Fatal(err)
	}

	about, real, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	e, _ := serve(t, h)

	if e.Python, err = wheel.ParsePython([]byte(about)); err != nil {
		t.Fatal(err)
	}

	asked := &[]string{}
	home := machine.Home{Dir: t.TempDir()}

	e.Interpreter, e.Store = real, contentstore.Store{Dir: t.TempDir()}
	e.Build = &build.Builder{Environ: os.Environ(), Temp: t.TempDir(), Report: progress.Silent, Consent: &build.Consent{
		Home: func() (machine.Home, error) { return home, nil },
		Ask: func(_ context.Context, list []build.Package) (bool, error) {
			names := make([]string, len(list))
			for i, p := range list {
				names[i] = p.String()
			}

			*asked = append(*asked, strings.Join(names, " + "))

			return answer, nil
		},
	}}

	t.Cleanup(e.Close)

	return e, asked
}

// TestBuild: a release without a wheel for this machine is built, once, after one question.
func TestBuild(t *testing.T) {
	for name, c := range map[string]struct{ world, chosen, asked string }{
		"described by its source":      {"a 1.0 static | b\nb 1.0", "a 1.0, b 1.0", "a 1.0"},
		"described by its wheel":       {"a 1.0 source | b\nb 1.0", "a 1.0, b 1.0", "a 1.0"},
		"described by another wheel":   {"a 1.0 source tag:py3-none-win_amd64 | b\nb 1.0", "a 1.0, b 1.0", "a 1.0"},
		"a dependency":                 {"a 1.0 | b\nb 1.0 static\nb 0.9", "a 1.0, b 1.0", "b 1.0"},
		"the newest release":           {"a 1.0 source\na 0.9", "a 1.0", "a 1.0"},
		"a wheel is better":            {"a 1.0 source tag:py3-none-any", "a 1.0", ""},
		"build tools":                  {"a 1.0 source with:tool>=1\ntool 2.0 | other\nother 1.0", "a 1.0", "a 1.0"},
		"withdrawn source":             {"a 1.0 source yanked\na 0.9", "a 0.9", ""},
		"source for another Python":    {"a 1.0 source python>=3.99\na 0.9", "a 0.9", ""},
		"two, one of them a deep need": {"a 1.0 static | b\nb 1.0 | c\nc 1.0 source", "a 1.0, b 1.0, c 1.0", "a 1.0, c 1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := parseWorld(c.world)
			e, asked := builds(t, w, true)

			l, err := e.Resolve(t.Context(), Package{Name: "a"})
			if err != nil {
				t.Fatal(says(err))
			}

			if got := here(t, l, e.Python); got != c.chosen {
				t.Errorf("chose %s, not %s", got, c.chosen)
			}

			digest, err := install(t, e, l.Packages)
			if err != nil {
				t.Fatal(says(err))
			}

			if _, err := os.Stat(filepath.Join(e.Store.Dir, "trees/tree/a.py")); err != nil {
				t.Error(err)
			}

			if got := strings.Join(*asked, ", "); got != c.asked {
				t.Errorf("asked about %q, not %q", got, c.asked)
			}

			*asked = nil

			if again, err := install(t, e, l.Packages); err != nil || again != digest || len(*asked) > 0 {
				t.Errorf("again: %s, not %s; asked about %q; %v", again, digest, *asked, err)
			}
		})
	}
}

// TestBuildTools: the backend can import its tools and start their programs, and nothing else is in its way.
func TestBuildTools(t *testing.T) {
	w, _ := parseWorld("a 1.0 source with:tool\ntool 1.0")
	a, tool := w["a 1.0"], w["tool 1.0"]
	tool.files = map[string]string{
		"tool-1.0.dist-info/entry_points.txt": "[console_scripts]\ntell = tool.cli:main.run [x]\n",
		"tool/__init__.py":                    "", "tool/cli.py": "class main:\n    def run():\n        print('told')\n",
	}
	a.builds = `import subprocess, sys, tool.cli
assert subprocess.run(["tell"], capture_output=True, text=True, check=True).stdout == "told\n"
subprocess.run([sys.executable, "-c", "import tool.cli"], check=True)
assert not [path for path in sys.path if "site-packages" in path and "venv" not in path], sys.path`
	w["a 1.0"], w["tool 1.0"] = a, tool

	e, _ := builds(t, w, true)

	if _, err := e.Resolve(t.Context(), Package{Name: "a"}); err != nil {
		t.Error(says(err))
	}
}

// TestBuildToolNamedPython: programs of build tools never replace the interpreter.
func TestBuildToolNamedPython(t *testing.T) {
	site, bin, interpreter := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "python3.11")
	for at, text := range map[string]string{
		interpreter: "real", filepath.Join(site, "tool-1.0.dist-info/entry_points.txt"): "[console_scripts]\npython = tool:run\n../other = tool:run\n",
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(at), 0o755), os.WriteFile(at, []byte(text), 0o755)); err != nil {
			t.Fatal(err)
		}
	}

	if err := errors.Join(os.Symlink(interpreter, filepath.Join(bin, "python")), writePrograms(site, bin)); err != nil {
		t.Fatal(err)
	}

	if text, err := os.ReadFile(interpreter); err != nil || string(text) != "real" {
		t.Errorf("%s %v", text, err)
	}

	if _, err := os.Stat(filepath.Join(bin, "other")); err != nil {
		t.Error(err)
	}
}

// TestBuildSeesOnlyTools: the first step of a build cannot make other directories visible to the second one.
func TestBuildSeesOnlyTools(t *testing.T) {
	private := t.TempDir()
	for at, text := range map[string]string{"bin/python": "#!/bin/sh\ncat " + private + "/lib/secret >&2\nexit 1\n", "lib/secret": "sesame"} {
		at = filepath.Join(private, at)
		if err := errors.Join(os.MkdirAll(filepath.Dir(at), 0o755), os.WriteFile(at, []byte(text), 0o755)); err != nil {
			t.Fatal(err)
		}
	}

	w, _ := parseWorld("a 1.0 source")
	a := w["a 1.0"]
	a.first = `link = os.path.join(os.environ["VIRTUAL_ENV"], "bin/python")
os.unlink(link)
os.symlink("` + private + `/bin/python", link)`
	w["a 1.0"] = a

	e, _ := builds(t, w, true)
	if _, err := e.Resolve(t.Context(), Package{Name: "a"}); err == nil || strings.Contains(says(err), "sesame") {
		t.Error(says(err))
	}
}

// TestBuildRefused: without consent, nothing is built, and releases with wheels are used if there are some.
func TestBuildRefused(t *testing.T) {
	w, _ := parseWorld("a 1.0 source\nold 1.0 source\nold 0.8 static\nold 0.7")

	for _, answer := range []bool{true, false} {
		e, asked := builds(t, w, answer)

		l, err := e.Resolve(t.Context(), Package{Name: "old"})

		want := "old 0.7"
		if answer {
			want = "old 1.0"
		}

		if err != nil || here(t, l, e.Python) != want || len(*asked) != 1 {
			t.Errorf("%v: %v, asked about %q", answer, err, *asked)
		}

		l, err = e.Resolve(t.Context(), Package{Name: "a"})
		if answer {
			if err != nil {
				t.Fatal(says(err))
			}

			other, _ := builds(t, w, false)
			_, err = install(t, other, l.Packages)
		}

		if !build.IsRefused(err) || !strings.Contains(err.Error(), "a 1.0 must be built on this machine, which needs your consent") {
			t.Errorf("%v: %s", answer, says(err))
		}
	}
}

// TestBuildFails: errors say what went wrong, and no other release is tried.
func TestBuildFails(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("x"), 0o644); err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct{ builds, says string }{
		"error": {`raise SystemExit("no luck")`, "a 1.0 cannot be built: it ended with exit code 1\nno luck"},
		"network": {
			`import urllib.request; urllib.request.urlopen("http://files.invalid/")`, "cannot be built without network access: it tried to reach files.invalid",
		},
		"writes outside":  {`open("` + secret + `", "w").write("y")`, "No such file or directory"},
		"no file":         {`return "x.whl"`, "the build has no result"},
		"no name":         {`return 1`, "returned an invalid result"},
		"a link":          {`os.symlink("` + secret + `", os.path.join(directory, "x.whl")); return "x.whl"`, `"out/x.whl" is not a file`},
		"another path":    {`return "../../x.whl"`, "the build has no result"},
		"not a wheel":     {`open(os.path.join(directory, "x.whl"), "w").close(); return "x.whl"`, "the new wheel is invalid"},
		"another package": {`metadata`, "the new wheel is invalid: it is b 1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := parseWorld("a 1.0 source\na 0.9 source\na 0.8")

			a := w["a 1.0"]
			a.builds = c.builds

			if c.builds == "metadata" {
				a.builds = ""
				a.files = map[string]string{"a-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: b\nVersion: 1.0\n"}
			}

			w["a 1.0"] = a

			e, asked := builds(t, w, true)
			if _, err := e.Resolve(t.Context(), Package{Name: "a"}); core.KindOf(err) != core.Invalid || !strings.Contains(says(err), c.says) || len(*asked) != 1 {
				t.Errorf("%s, asked about %q", says(err), *asked)
			}
		})
	}

	if text, err := os.ReadFile(secret); err != nil || string(text) != "x" {
		t.Errorf("%s %v", text, err)
	}
}

// TestSourceDigest: a changed source distribution is not built.
func TestSourceDigest(t *testing.T) {
	w, _ := parseWorld("a 1.0 source")

	var files atomic.Int32

	e, _ := builds(t, http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ".tar.gz") {
			files.Add(1)
			fmt.Fprint(out, "other")

			return
		}

		w.ServeHTTP(out, r)
	}), true)

	if _, err := e.Resolve(t.Context(), Package{Name: "a"}); core.KindOf(err) != core.Integrity || files.Load() == 0 {
		t.Error(says(err))
	}
}
