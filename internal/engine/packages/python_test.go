package packages_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
)

// TestPythonBehindScript: if python3 is a script of a version manager, packages are installed for the interpreter that
// it starts, because the script is not visible in a sandbox.
func TestPythonBehindScript(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil || runtime.GOOS == "windows" {
		t.Skip("needs Python and a shell")
	}

	shim := filepath.Join(t.TempDir(), "python3")
	if err := os.WriteFile(shim, []byte("#!/bin/sh\nexec "+python+" \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}

	find := func(name string) (string, error) {
		if name == "python3" {
			return shim, nil
		}

		return "", core.Errorf(core.NotFound, "there is no %s", name)
	}

	p, err := packages.Tools{LookPath: find, Environ: os.Environ()}.Python(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}

	head, err := os.ReadFile(p.Path)
	if err != nil || p.Path == shim || string(head[:2]) == "#!" || !strings.HasPrefix(p.Tag(), "cpython-3") {
		t.Errorf("%s (%s), %v; want the interpreter", p.Path, p.Tag(), err)
	}
}

// TestInterpreter: scripts of version managers are distinguished from interpreters, which are not started.
func TestInterpreter(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a shell")
	}

	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}

		return path
	}
	script := write("node", "#!/bin/sh\necho /opt/node/bin/node\n")
	manager := write("manager", "#!/bin/sh\necho /opt/python/bin/python3.12\n")

	link := filepath.Join(dir, "python3")
	if err := os.Symlink(manager, link); err != nil {
		t.Fatal(err)
	}

	itself := write("node22", "\x7fELF")

	other := write("nodemon", "#!/bin/sh\nexit 1\n")
	for path, want := range map[string]string{script: "/opt/node/bin/node", link: "/opt/python/bin/python3.12", itself: itself, other: other} {
		if got, err := (packages.Tools{Environ: os.Environ()}).Interpreter(t.Context(), path); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", path, got, err, want)
		}
	}

	if _, err := (packages.Tools{Environ: os.Environ()}).Interpreter(t.Context(), write("node18", "#!/bin/sh\necho no version is set >&2; exit 1\n")); err == nil {
		t.Error("a script that finds no node is no error")
	}
}

// TestBrokenPython: the python3.exe of the Microsoft Store, or a Python with another version, hides no other.
func TestBrokenPython(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil || runtime.GOOS == "windows" {
		t.Skip("needs Python and a shell")
	}

	const alias = "echo 'Python was not found; run without arguments to install from the Microsoft Store' >&2; exit 49"

	for name, script := range map[string]string{"python": `exec ` + python + ` "$@"`, "py": `test "$1" = -3 && shift && exec ` + python + ` "$@"`} {
		tools := fake(t, map[string]string{"python3": alias, name: script})
		if _, err := tools.Python(t.Context(), ""); err != nil {
			t.Errorf("%s: %v", name, err)
		}

		if p, err := tools.Python(t.Context(), "3.1"); core.KindOf(err) != core.NotFound {
			t.Errorf("%s as Python 3.1: %s, %v", name, p.Tag(), err)
		}
	}
}
