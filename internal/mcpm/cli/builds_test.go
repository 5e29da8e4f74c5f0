package cli_test

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
)

// TestBuilds: mcpm asks before it builds a package, and only once for the same files.
func TestBuilds(t *testing.T) {
	t.Parallel()

	if _, err := exec.LookPath("node"); err != nil || runtime.GOOS != "linux" {
		t.Skip("builds of npm packages need Node.js and the sandbox of Linux")
	}

	w := newWorld(t)
	w.stock()
	w.width = 100
	w.vars["npm_config_registry"] = npmtest.Start(t, func(name, version string) map[string]string {
		files := npmtest.Program(name, version)
		files["package.json"] = strings.Replace(files["package.json"], "{", `{"hasInstallScript": true, "scripts": {"install": "mv cli.txt cli.sh"}, `, 1)
		files["cli.txt"] = files["cli.sh"]
		delete(files, "cli.sh")

		return files
	})

	install := []string{"install", "@acme/postgres@1.4.0", "--no-hosts"}

	for _, c := range []struct {
		name, input string
		args        []string
		code        int
		says        string
	}{
		{"no", "y\nn\n", install, 8, "@acme/pg 1.4.0 must be built on this machine, which needs your consent"},
		{"no terminal", "", append(install, "--yes"), 8, "hint: run the command again with --allow-builds"},
		{"yes", "y\ny\n", install, 0, "Build? [y/N]"},
		{"the same files again", "", []string{"ci"}, 0, "All files match the lockfile"},
	} {
		w.input = c.input

		code, _, errs := w.mcpm(c.args...)
		if code != c.code || !strings.Contains(strings.Join(strings.Fields(errs), " "), c.says) {
			t.Errorf("%s: exit %d\n%s", c.name, code, errs)
		}

		if asked := strings.Contains(errs, "Build?"); asked != strings.Contains(c.input, "\n") {
			t.Errorf("%s: asked: %v\n%s", c.name, asked, errs)
		}

		if c.code == 0 {
			if err := os.RemoveAll(w.path("home/.mcpm/store/packages")); err != nil {
				t.Fatal(err)
			}
		}
	}

	// The flag answers the question on another machine.
	if err := os.RemoveAll(w.path("home/.mcpm/builds.json")); err != nil {
		t.Fatal(err)
	}

	w.input = ""
	if code, _, errs := w.mcpm("ci", "--json"); code != 8 {
		t.Errorf("exit %d\n%s", code, errs)
	}

	w.must("ci", "--allow-builds")
}
