package npm

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// engine returns an engine for a registry with all packages.
func engine(t testing.TB, host Host, files npmtest.Files) *Engine {
	t.Helper()

	e := &Engine{
		Fetch: &fetch.Client{HTTP: http.DefaultClient}, Config: ReadConfig([]string{"npm_config_registry=" + npmtest.Start(t, files)}, "", ""),
		Store: contentstore.Store{Dir: t.TempDir()}, Host: host,
	}
	t.Cleanup(e.Close)

	return e
}

// installTo installs a package and returns the directory of its tree.
func installTo(t *testing.T, e *Engine, packages map[string]json.RawMessage) (string, error) {
	t.Helper()

	b, err := e.Store.NewBuilder()
	if err != nil {
		t.Fatal(err)
	}

	return b.Dir(), e.Install(t.Context(), "x", packages, b)
}

func TestSupports(t *testing.T) {
	alpine, mac := Host{OS: "linux", CPU: "x64", Libc: "musl"}, Host{OS: "darwin", CPU: "arm64"}

	for members, want := range map[string][2]bool{
		`{}`:                                   {true, true},
		`{"os": "linux"}`:                      {true, false},
		`{"os": ["!linux"]}`:                   {false, true},
		`{"os": ["any"], "cpu": ["arm64"]}`:    {false, true},
		`{"cpu": ["!ia32", "x64"]}`:            {true, false},
		`{"os": ["linux"], "libc": ["glibc"]}`: {false, false},
		`{"os": ["linux"], "libc": ["musl"]}`:  {true, false},
	} {
		var m Manifest
		if err := json.Unmarshal([]byte(members), &m); err != nil {
			t.Fatal(err)
		}

		if got := [2]bool{alpine.supports(&m), mac.supports(&m)}; got != want {
			t.Errorf("%s: got %v, want %v", members, got, want)
		}
	}
}

func TestInstall(t *testing.T) {
	files := func(name, version string) map[string]string {
		out := map[string]string{
			"package.json": `{"name": "` + name + `", "version": "` + version + `", "bin": "cli.js"}`,
			"cli.js":       "#!/usr/bin/env node\r\nconsole.log(1)\r\n", ".gitignore": "dist", "lib/index.js": "1",
		}
		if name == "x" {
			out["package.json"] = `{"name": "x", "version": "` + version + `", "bin": "cli.js", "dependencies": {"y": "1.4.0"}, "optionalDependencies": {"z": "1.0.0"}}`
		}

		if name == "z" {
			out["package.json"] = `{"name": "z", "version": "` + version + `", "os": ["darwin"]}`
		}

		return out
	}

	for system, program := range map[string]string{"linux": "node_modules/.bin/y", "win32": "node_modules/.bin/y.cmd"} {
		e := engine(t, Host{OS: system, CPU: "x64"}, files)

		packages, err := e.Resolve(t.Context(), "x", "1.0.0")
		if err != nil || len(packages) != 3 {
			t.Fatalf("%d packages, %v", len(packages), err)
		}

		dir, err := installTo(t, e, packages)
		if err != nil {
			t.Fatal(err)
		}

		for _, file := range []string{"node_modules/x/lib/index.js", "node_modules/y/.npmignore", program} {
			if _, err := os.Stat(filepath.Join(dir, filepath.FromSlash(file))); err != nil {
				t.Errorf("%s: %v", system, err)
			}
		}

		if _, err := os.Stat(filepath.Join(dir, "node_modules", "z")); !os.IsNotExist(err) {
			t.Errorf("%s: a package for another system was installed", system)
		}

		if text, err := os.ReadFile(filepath.Join(dir, "node_modules", "x", "cli.js")); err != nil ||
			!strings.HasPrefix(string(text), "#!/usr/bin/env node\nconsole.log(1)\r\n") {
			t.Errorf("%s: the program is %q, %v", system, text, err)
		}
	}
}

// TestChangedArchive: bytes that are not what was locked are refused, and nothing of them is kept as an archive.
func TestChangedArchive(t *testing.T) {
	e := engine(t, Host{OS: "linux", CPU: "x64"}, npmtest.Program)

	packages, err := e.Resolve(t.Context(), "x", "1.0.0")
	if err != nil {
		t.Fatal(err)
	}

	other := engine(t, Host{OS: "linux", CPU: "x64"}, func(name, version string) map[string]string {
		out := npmtest.Program(name, version)
		out["cli.sh"] += "echo more\n"

		return out
	})
	if _, err := installTo(t, other, packages); core.KindOf(err) != core.Integrity || !strings.Contains(err.Error(), "x 1.0.0 is not what was locked") {
		t.Errorf("%v", err)
	}
}

func TestConfig(t *testing.T) {
	home := t.TempDir()
	text := "; a comment\nregistry = https://npm.acme.example/all/\n@acme:registry=https://acme.example/npm\n" +
		"//acme.example/npm/:_authToken=${TOKEN}\n//npm.acme.example/:_auth=dTpw\nstrict-ssl=false\n"

	if err := os.WriteFile(filepath.Join(home, ".npmrc"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	c := ReadConfig([]string{"TOKEN=secret"}, home, "")
	for name, want := range map[string][2]string{
		"zod":      {"https://npm.acme.example/all", "Basic dTpw"},
		"@acme/db": {"https://acme.example/npm", "Bearer secret"},
		"@else/db": {"https://npm.acme.example/all", "Basic dTpw"},
	} {
		if r := c.For(name); r.URL != want[0] || r.header().Get("Authorization") != want[1] {
			t.Errorf("%s: %s with %q", name, r.URL, r.header().Get("Authorization"))
		}
	}

	if !c.Options(nil).Insecure {
		t.Error("strict-ssl=false has no effect")
	}

	if c = ReadConfig([]string{"NPM_CONFIG_REGISTRY=https://other.example/"}, home, ""); c.For("zod").URL != "https://other.example" {
		t.Errorf("the environment variable has no priority: %s", c.For("zod").URL)
	}

	c.Use("https://third.example", "")

	if c.For("@acme/db").header() != nil {
		t.Error("a registry of a manifest gets credentials")
	}
}
