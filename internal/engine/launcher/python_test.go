package launcher_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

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
