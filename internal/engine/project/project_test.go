package project

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func directory(t *testing.T, files map[string]string) string {
	t.Helper()

	dir := t.TempDir()
	files[".git"] = "" // Nothing above it counts.

	for name, text := range files {
		if err := store.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

func TestCommand(t *testing.T) {
	const build = `"scripts": {"build": "tsc"}`

	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"nothing":          {map[string]string{}, ""},
		"bin before main":  {map[string]string{"package.json": `{"bin": {"a": "./a.js"}, "main": "b.js"}`, "a.js": "", "b.js": ""}, "node ${bundle}/a.js"},
		"several programs": {map[string]string{"package.json": `{"bin": {"a": "a.js", "b": "b.js"}}`, "a.js": "", "b.js": ""}, ""},
		"not built yet":    {map[string]string{"package.json": `{"bin": "./build/index.js", ` + build + `}`}, "node ${bundle}/build/index.js"},
		"no build script":  {map[string]string{"package.json": `{"bin": "dist/main.js"}`}, ""},
		"outside":          {map[string]string{"package.json": `{"bin": "../index.js", ` + build + `}`}, ""},
		"tsconfig": {
			map[string]string{
				"package.json": `{"main": "index.js", ` + build + `}`, "tsconfig.json": "{\"compilerOptions\": {\"outDir\": \"./dist\", // here\n}}", "src/index.ts": "",
			}, "node ${bundle}/dist/index.js",
		},
		"other types": {
			map[string]string{"package.json": "\ufeff" + `{"keywords": "a", "engines": ["node"], "main": "a.js"}`, "a.js": ""}, "node ${bundle}/a.js",
		},
		"uv init": {
			map[string]string{"pyproject.toml": "[project]\nname = \"weather\"", "main.py": "print(1)", "weather.py": "import mcp"}, "python3 ${bundle}/weather.py",
		},
		"scripts":          {map[string]string{"pyproject.toml": "[project.scripts]\na = \"a.cli:app.run\""}, "python3 -c from a.cli import app; app.run()"},
		"code in a script": {map[string]string{"pyproject.toml": "[project.scripts]\na = \"a:b; import os\""}, ""},
		"go": {
			map[string]string{"go.mod": "module example.com/db/v2\r\n", "cmd/db/main.go": "package main", "db.go": "package db"}, "bin/db-linux-amd64",
		},
		"several go command": {map[string]string{"go.mod": "module db", "cmd/a/main.go": "package main", "cmd/b/main.go": "package main"}, ""},
	} {
		s := Read(directory(t, c.files)).Start
		if got := strings.Join(append([]string{s.Command}, s.Args...), " "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestAbout(t *testing.T) {
	const python = "[project]\nname = \"weather\"\nversion = \"2.0.0\"\nlicense = "

	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"npm":                      {map[string]string{"package.json": `{"name": "@acme/weather", "version": "1.4.2", "license": "MIT"}`}, "@acme/weather 1.4.2 MIT"},
		"a broken package.json":    {map[string]string{"package.json": `{`, "pyproject.toml": python + `"MIT"`}, "weather 2.0.0 MIT"},
		"a license that is a file": {map[string]string{"pyproject.toml": python + `{file = "LICENSE"}`}, "weather 2.0.0"},
		"a broken pyproject.toml":  {map[string]string{"pyproject.toml": "[project"}, ""},
	} {
		dir := directory(t, c.files)
		if got := Unreadable(dir); (got != nil) != strings.HasPrefix(name, "a broken") {
			t.Errorf("%s: unreadable are %v", name, got)
		}

		about := Read(dir).About
		if got := strings.TrimSpace(about.Name + " " + about.Version + " " + about.License); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestRepository(t *testing.T) {
	const want = "https://github.com/acme/db"

	for text, want := range map[string]string{
		`"acme/db"`: want, `"github:acme/db"`: want, `"git@github.com:acme/db.git"`: want, `{"url": "git+https://github.com/acme/db.git"}`: want,
		`{"url": "git+ssh://git@github.com/acme/db.git"}`: want, `"https://me:token@github.com/acme/db"`: "", `7`: "", `""`: "",
	} {
		var v any
		if err := json.Unmarshal([]byte(text), &v); err != nil {
			t.Fatal(err)
		}

		if r := repositoryOf(v); (r == nil && want != "") || (r != nil && r.URL != want) {
			t.Errorf("%s: %+v, want %q", text, r, want)
		}
	}
}

func TestPythonDependencies(t *testing.T) {
	want := []string{"mcp[cli]>=1.2", `colorama; os_name == "nt"`}

	for name, files := range map[string]map[string]string{
		"pyproject.toml": {"pyproject.toml": "[project]\ndependencies = ['mcp[cli]>=1.2', 'colorama; os_name == \"nt\"']", "requirements.txt": "other"},
		"requirements.txt": {
			"requirements.txt": "# the SDK\r\n--index-url https://a.example\r\nmcp[cli]>=1.2 \\\r\n  --hash=sha256:00\r\n\r\ncolorama; os_name == \"nt\"\t# colors\r\n",
		},
		"script": {"server.py": "# /// script\r\n# dependencies = [\r\n#   'mcp[cli]>=1.2', 'colorama; os_name == \"nt\"',\r\n# ]\r\n# ///\r\nimport mcp"},
	} {
		if got := Read(directory(t, files)).dependencies.PyPI; !slices.Equal(got, want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// TestOverrides: in a workspace, those of the root apply.
func TestOverrides(t *testing.T) {
	const own = `{"overrides": {"a": "$b"}, "devDependencies": {"b": "1"}}`

	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"alone":           {map[string]string{}, `{"a": "$b"} 1`},
		"below a project": {map[string]string{"package.json": `{"overrides": {"c": "3"}}`}, `{"a": "$b"} 1`},
		"in a workspace":  {map[string]string{"package.json": `{"workspaces": ["*"], "overrides": {"c": "$b"}, "dependencies": {"b": "2"}}`}, `{"c": "$b"} 2`},
		"with its own lock": {
			map[string]string{"package.json": `{"workspaces": ["other"], "overrides": {"c": "3"}}`, "server/package-lock.json": "{}"}, `{"a": "$b"} 1`,
		},
	} {
		c.files["server/package.json"] = own

		overrides, ranges := overridesOf(filepath.Join(directory(t, c.files), "server"))
		if got := string(overrides) + " " + ranges["b"]; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestTestedPython(t *testing.T) {
	for name, files := range map[string]map[string]string{
		"uv.lock": {"uv.lock": "version = 1\r\n\r\n[[package]]\r\nname = \"mcp\"\r\nversion = \"1.9.0\"\r\n"},
		".venv":   {".venv/lib/python3.12/site-packages/mcp-1.9.0.dist-info/METADATA": ""},
	} {
		if got := testedPython(directory(t, files)); !slices.Equal(got["mcp"], []string{"1.9.0"}) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestStale(t *testing.T) {
	k := &Packer{}
	k.Dir = directory(t, map[string]string{"src/index.ts": "", "build/index.d.ts": "", "README.md": ""})
	m := &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"a": {Command: "node", Args: []string{"${bundle}/build/index.js"}}}}

	for i, step := range []struct {
		changed string
		stale   bool
	}{{"src/index.ts", true}, {"build/index.js", false}, {"build/index.d.ts", false}, {"README.md", false}, {"src/index.ts", true}} {
		file, at := filepath.Join(k.Dir, step.changed), time.Now().Add(time.Duration(i+1)*time.Minute)
		if err := os.WriteFile(file, nil, 0o644); err != nil || os.Chtimes(file, at, at) != nil {
			t.Fatal(err)
		}

		if k.stale(m) != step.stale {
			t.Errorf("after a change of %s: want %t", step.changed, step.stale)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(`{"bin": "a.js", "repository": "a/b", "dependencies": {"a": "1"}}`)
	f.Add("[project]\ndependencies = ['a']\n[project.scripts]\na = 'a:b'")
	f.Add("# /// script\n# dependencies = ['a']\n# ///")
	f.Add("module github.com/a/b/v2")

	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{"package.json", "pyproject.toml", "requirements.txt", "server.py", "go.mod"} {
			for _, file := range Read(directory(t, map[string]string{name: text})).Start.Files() {
				if !filepath.IsLocal(file) {
					t.Errorf("%s starts %s", name, file)
				}
			}
		}
	})
}
