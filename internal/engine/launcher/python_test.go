package launcher_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// TestPython: the program of a package is found in the current directory of the packages, and imports them from their
// later one.
func TestPython(t *testing.T) {
	dir := t.TempDir()

	about := filepath.Join(dir, "acme_weather-1.0.0.dist-info")
	if err := os.Mkdir(about, 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(filepath.Join(about, "entry_points.txt"), []byte("[console_scripts]\nacme-weather = acme.weather:app.main\n"), 0o644); err != nil {
		t.Fatal(err)
	}

	args, err := launcher.Python(dir, "/app", manifest.Runner{Name: "Acme_Weather"})
	if err != nil {
		t.Fatal(err)
	}

	code := args[len(args)-1]
	for _, want := range []string{`addsitedir("/app")`, `import_module("acme.weather")`, `"app.main".split`} {
		if !strings.Contains(code, want) {
			t.Errorf("%s lacks %s", code, want)
		}
	}

	if strings.Contains(code, dir) {
		t.Errorf("%s names where the packages are now", code)
	}

	if _, err := launcher.Python(dir, "/app", manifest.Runner{Name: "acme-weather", Command: "other"}); core.KindOf(err) != core.NotFound {
		t.Errorf("a program that is not there: %v", err)
	}
}

func TestProgramWithAnotherName(t *testing.T) {
	for scripts, want := range map[string]string{
		"tree = cli:main":                        `import_module("cli")`,
		"tree = cli:main\ntree-mcp = serve:main": `import_module("serve")`,
		"a = cli:main\nb = serve:main":           `has no program "acme-tree", but a and b`,
		"":                                       `has no program "acme-tree"`,
	} {
		dir := t.TempDir()

		err := os.CopyFS(dir, fstest.MapFS{
			"acme_tree-1.dist-info/entry_points.txt": {Data: []byte("[console_scripts]\n" + scripts)},
			"mcp-1.dist-info/entry_points.txt":       {Data: []byte("[console_scripts]\nmcp = mcp.cli:app\n")},
		})
		if err != nil {
			t.Fatal(err)
		}

		if got := fmt.Sprint(launcher.Python(dir, dir, manifest.Runner{Name: "acme-tree"})); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", scripts, got, want)
		}
	}
}

func TestModuleWithoutProgram(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs Python")
	}

	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"acme_tree/__main__.py": {Data: []byte("print(__name__)")}}); err != nil {
		t.Fatal(err)
	}

	args, err := launcher.Python(dir, dir, manifest.Runner{Name: "acme-tree"})
	if err != nil {
		t.Fatal(err)
	}

	if out, err := exec.Command("python3", args...).CombinedOutput(); strings.TrimSpace(string(out)) != "__main__" {
		t.Errorf("got %s, %v", out, err)
	}
}

// TestStandardLibraryIsNotCompiledAgain: only the packages of a server end up in its cache.
func TestStandardLibraryIsNotCompiledAgain(t *testing.T) {
	if exec.Command("python3", "-c", "import decimal, os, sys; sys.exit(not os.path.exists(decimal.__cached__))").Run() != nil {
		t.Skip("needs a Python with a compiled standard library")
	}

	dir, cache := t.TempDir(), t.TempDir()

	err := os.CopyFS(dir, fstest.MapFS{
		"shop-1.dist-info/entry_points.txt": {Data: []byte("[console_scripts]\nshop = shop:main\n")}, "shop.py": {Data: []byte("import decimal\ndef main(): pass\n")},
	})
	if err != nil {
		t.Fatal(err)
	}

	args, err := launcher.Python(dir, dir, manifest.Runner{Name: "shop"})
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command("python3", args...)

	cmd.Env = append(os.Environ(), "PYTHONPYCACHEPREFIX="+cache, "PYTHONDONTWRITEBYTECODE=")

	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	var compiled string

	_ = filepath.WalkDir(cache, func(_ string, d os.DirEntry, _ error) error {
		compiled += " " + d.Name()
		return nil
	})

	if !strings.Contains(compiled, " shop.") || strings.Contains(compiled, " decimal.") {
		t.Error(compiled)
	}
}
