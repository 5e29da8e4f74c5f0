package e2e

import (
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/rogpeppe/go-internal/lockedfile"
	"github.com/rogpeppe/go-internal/testscript"
)

// "install PACKAGE VERSION" builds a Go program, and adds it to the PATH.
func cmdGoInstall(ts *testscript.TestScript, _ bool, args []string) {
	dir, err := installed(path.Base(args[0])+"-"+args[1], func(dir string) *exec.Cmd {
		cmd := exec.Command("go", "install", "-ldflags=-s -w", args[0]+"@"+args[1])

		cmd.Env = append(os.Environ(), "GOBIN="+dir, "CGO_ENABLED=0")

		return cmd
	})
	ts.Check(err)
	ts.Setenv("PATH", dir+string(os.PathListSeparator)+ts.Getenv("PATH"))
}

// "npminstall PACKAGE@VERSION" adds the programs of an npm package to the PATH.
func cmdNpmInstall(ts *testscript.TestScript, _ bool, args []string) {
	ts.Setenv("PATH", npmPrograms(ts, args[0])+string(os.PathListSeparator)+ts.Getenv("PATH"))
}

// npmPrograms returns the directory with the programs of an npm package. npx would install it again in each run.
func npmPrograms(ts *testscript.TestScript, spec string) string {
	dir, err := installed(path.Base(spec), func(dir string) *exec.Cmd {
		return exec.Command("npm", "install", "--prefix", dir, "--ignore-scripts", "--no-audit", "--no-fund", spec)
	})
	ts.Check(err)

	return filepath.Join(dir, "node_modules", ".bin")
}

// installed returns the directory of another project's program in the user's cache, which later runs and other clones share.
// If it is missing, the command installs it into an empty directory.
func installed(name string, command func(dir string) *exec.Cmd) (string, error) {
	caches, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}

	dir := filepath.Join(caches, "mcphub", "programs", name)
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}

	unlock, err := lockedfile.MutexAt(dir + ".lock").Lock()
	if err != nil {
		return "", err
	}
	defer unlock()

	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}

	work, err := os.MkdirTemp(filepath.Dir(dir), "incomplete-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)

	cmd := command(work)

	cmd.Dir = work
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%v: %w\n%s", cmd.Args, err, out)
	}

	return dir, os.Rename(work, dir)
}

// "npmregistry DIR" starts the npm registry of the script. Each package NAME has the file DIR/NAME.js as its program, behind
// the code in DIR/common.js.
func cmdNpmRegistry(ts *testscript.TestScript, _ bool, args []string) {
	dir := ts.MkAbs(args[0])
	registry := httptest.NewServer(npmtest.Handler(func(name, version string) map[string]string {
		common, _ := os.ReadFile(filepath.Join(dir, "common.js")) // The script notices a program that does nothing.
		own, _ := os.ReadFile(filepath.Join(dir, name+".js"))

		return map[string]string{
			"package.json": fmt.Sprintf(`{"name": %q, "version": %q, "bin": "cli.js"}`, name, version),
			"cli.js":       "#!/usr/bin/env node\n" + string(common) + string(own),
		}
	}))

	ts.Defer(registry.Close)
	ts.Setenv("npm_config_registry", registry.URL)
}
