package e2e

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/engine/packages/toolchain/toolchaintest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

func askProgram(t *testing.T, program string, args ...string) []string {
	out, err := exec.Command(program, args...).Output()
	if err != nil || runtime.GOOS != "linux" {
		testenv.Missing(t, program+" for Linux")
	}

	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

func contentOf(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	return string(text)
}

// ownRuntimes returns a mirror with this machine's Node.js and Python in the layout of the official builds. Both claim
// to be newer than any other, so that no installed one fits.
func ownRuntimes(t *testing.T) *toolchaintest.Mirror {
	m := toolchaintest.Start(t)
	m.AddNode("998.0.0", toolchaintest.Files{"bin/node": contentOf(t, askProgram(t, "node", "-p", "process.execPath")[0]), "lib/empty": ""})

	python := askProgram(t, "python3", "-c", "import os, platform, sys; print(platform.python_version(), sys._base_executable, os.path.dirname(os.__file__), sep='\\n')")
	name := filepath.Base(python[2])
	files := toolchaintest.Files{"bin/" + name: contentOf(t, python[1]), "bin/python3": "-> " + name}

	err := fs.WalkDir(os.DirFS(python[2]), ".", func(at string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case d.IsDir() && (slices.Contains([]string{"__pycache__", "site-packages", "test", "idlelib"}, d.Name()) || strings.HasPrefix(at, "config-")):
			return fs.SkipDir
		case d.Type().IsRegular():
			files["lib/"+name+"/"+at] = contentOf(t, filepath.Join(python[2], at))
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	m.AddPython("3.99.0", files)

	return m
}

// TestDownloadedRuntimes: servers and install scripts run on a downloaded Node.js and Python, in the sandbox.
func TestDownloadedRuntimes(t *testing.T) {
	t.Parallel()

	m := ownRuntimes(t)

	registry := npmtest.Start(t, func(name, version string) map[string]string {
		files := nodePackage(name, version)
		more := `{"engines": {"node": ">=998"}, `

		if name == "@acme/lib" {
			more = `{"main": "built.js", "scripts": {"postinstall": "node build.js"}, `
			files["build.js"] = `require("fs").writeFileSync("built.js", "module.exports = " + JSON.stringify("lib built by " + process.execPath + " and run by"))`
		}

		files["package.json"] = strings.Replace(files["package.json"], "{", more, 1)

		return files
	})

	index := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, _, _ := strings.Cut(strings.ReplaceAll(strings.Trim(r.URL.Path, "/"), "acme-", "acme_"), "-")
		if strings.HasSuffix(r.URL.Path, ".whl") {
			_, _ = w.Write(pythonWheel(name))
		} else {
			fmt.Fprintf(w, `<a href="/%s-1.0-py3-none-any.whl#sha256=%x">wheel</a>`, name, sha256.Sum256(pythonWheel(name)))
		}
	}))
	defer index.Close()

	project := t.TempDir()
	env := []string{"npm_config_registry=" + registry, "UV_DEFAULT_INDEX=" + index.URL, "MCPM_NODE_MIRROR=" + m.Node, "MCPM_PYTHON_MIRROR=" + m.Python}

	first := newColleague(t, project, env...)
	first.mcpm("install --no-hosts -- uvx --python 3.99 acme-shop", false, "mcpm install --yes downloads an official build")
	first.mcpm("install --yes --no-hosts -- uvx --python 3.99 acme-shop", true, "Downloaded Python 3.99.0")
	first.mcpm("install --yes --no-hosts --allow-builds npm:@acme/shop", true, "Downloaded Node.js 998.0.0")

	second := newColleague(t, project, env...)
	second.mcpm("ci --allow-builds", true, "match the lockfile")

	for _, c := range []colleague{first, second} {
		c.where("--sandbox npm:@acme/shop", "-node/bin/node and run by /")
		c.where("--sandbox pypi:acme-shop", "-python/lib/python3")
		c.where("--sandbox=false pypi:acme-shop", "-python/lib/python3")
		c.mcpm("cache verify", true, "all files match")
	}

	first.mcpm("cache clean --yes", true, "Removed")
	first.where("pypi:acme-shop", "-python/lib/python3")
	first.where("npm:@acme/shop", `-node/bin/node"`)
}
