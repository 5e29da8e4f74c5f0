package missing_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/missing"
)

func check(t *testing.T, s manifest.ServerSpec, files map[string]string) string {
	t.Helper()

	f := missing.NewFiles()
	for name, text := range files {
		if err := f.Add(name, int64(len(text)), strings.NewReader(text)); err != nil {
			t.Fatal(err)
		}
	}

	err := missing.Check(&manifest.Manifest{Servers: map[string]manifest.ServerSpec{"a": s}}, f)
	if err == nil {
		return ""
	}

	if he, ok := err.(*core.Error); !ok || he.Kind != core.Invalid || he.Hint == "" {
		t.Errorf("%v is not Invalid with a hint", err)
	}

	return err.Error()
}

func command(words ...string) manifest.ServerSpec {
	return manifest.ServerSpec{Command: words[0], Args: words[1:]}
}

const (
	sdk     = `import { Server } from "@modelcontextprotocol/sdk/server/index.js";` + "\n"
	listing = `{"dependencies": {"@modelcontextprotocol/sdk": "^1", "zod": "^3"}}`
)

func TestRefusesWhatIsMissing(t *testing.T) {
	node := command("node", "${bundle}/dist/index.js")

	tests := []struct {
		name  string
		spec  manifest.ServerSpec
		files map[string]string
		want  string
	}{
		{"TypeScript without node_modules", node, map[string]string{"dist/index.js": sdk, "package.json": listing},
			`servers.a starts "${bundle}/dist/index.js", but the bundle lacks "@modelcontextprotocol/sdk", imported by dist/index.js`},
		{"a file it imports needs a package", node, map[string]string{"dist/index.js": `import"./tools.js"`, "dist/tools.js": `import{z}from"zod";`},
			`servers.a starts "${bundle}/dist/index.js", but the bundle lacks "zod", imported by dist/tools.js`},
		{"require of what package.json lists", node, map[string]string{"dist/index.js": `const z = require('zod')`, "package.json": listing},
			`servers.a starts "${bundle}/dist/index.js", but the bundle lacks "zod", imported by dist/index.js`},
		{"a file is missing", node, map[string]string{"dist/index.js": `export * from "./gone.js"`},
			`servers.a starts "${bundle}/dist/index.js", but the bundle lacks "./gone.js", imported by dist/index.js`},
		{"no file at all", node, nil, `servers.a starts "${bundle}/dist/index.js", which would not be published`},
		{"a program that is missing", command("./bin/server"), map[string]string{"mcp.json": "{}"}, `servers.a starts "./bin/server", which would not be published`},
		{"a script of the author's directory", command("node", "dist/index.js"), nil, `servers.a starts "dist/index.js", which would not be published`},
		{"a module without files", command("python", "-m", "color_mcp.server"), nil,
			`servers.a starts the Python module "color_mcp.server", which would not be published`},
		{"a Python script without its packages", command("python3", "${bundle}/server.py"), map[string]string{"server.py": "import os, mcp.types as types\n"},
			`servers.a starts "${bundle}/server.py", but the bundle lacks the module "mcp", imported by server.py`},
		{"a Python module without its packages",
			manifest.ServerSpec{Command: "python", Args: []string{"-m", "color.server"}, Env: map[string]string{"PYTHONPATH": "${bundle}/src"}},
			map[string]string{"src/color/server.py": "from .tools import all\n", "src/color/tools.py": "from mcp.server import Server"},
			`servers.a starts "color.server", but the bundle lacks the module "mcp", imported by src/color/tools.py`},
	}
	for _, tt := range tests {
		if got := check(t, tt.spec, tt.files); got != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", tt.name, got, tt.want)
		}
	}
}

func TestTakesWhatIsComplete(t *testing.T) {
	node := command("node", "--enable-source-maps", "${bundle}/dist/index.js", "--data", "./data.js")
	python := command("python3", "${bundle}/server.py")
	with := func(source string) map[string]string {
		return map[string]string{"dist/index.js": source, "package.json": listing}
	}

	tests := []struct {
		name  string
		spec  manifest.ServerSpec
		files map[string]string
	}{
		{"one built file", node, with(`#!/usr/bin/env node` + "\n" + `import{readFileSync as r}from"fs";import p from"node:path";var z=()=>1;export{z as default};`)},
		{
			"node_modules in the bundle", node,
			map[string]string{"dist/index.js": sdk, "package.json": listing, "node_modules/@modelcontextprotocol/sdk/package.json": "{}"},
		},
		{
			"imports in texts and comments", node,
			with("// import 'zod'\n/* import 'zod' */ const a = `\nimport { z } from \"zod\" ${`import 'zod'`}`, b = \"import 'zod'; require('zod')\";\nconst c = /[/'\"]/; if (a) /\"/.test(b)\nf('import x from \"zod\"')"),
		},
		{"optional packages", node, with(`try { var x = require("zod") } catch { x = null } const y = () => import("zod"); require("bufferutil"); o.require("zod")`)},
		{
			"a directory of its own", node,
			map[string]string{"dist/index.js": `require("./lib"); require("./a"); import("./gone.js")`, "dist/lib/main.js": "", "dist/a.json": "{}"},
		},
		{"an alias", node, map[string]string{"dist/index.js": `import a from "#tools"; import b from "data:text/javascript,1"`}},
		{"a program of Go", command("${bundle}/server", "--port", "1"), map[string]string{"server": "\x7fELF"}},
		{"a program on PATH", command("my-server", "x.js"), nil},
		{"npx", command("npx", "-y", "@acme/x@1.0.0"), nil},
		{"uvx", command("uvx", "x"), nil},
		{"uv run", command("uv", "run", "${bundle}/server.py"), map[string]string{"server.py": "import mcp"}},
		{"a script with a variable", command("node", "${bundle}/${MODE}.js"), nil},
		{"a script the user names", command("node", "${SCRIPT}"), nil},
		{"a module of Python itself", command("python", "-m", "http.server"), nil},
		{
			"Python's own modules", python,
			map[string]string{"server.py": "from __future__ import annotations\nimport json, sys as s # x\nfrom concurrent.futures import (\n  Future)\n"},
		},
		{
			"imports in Python's texts and functions", python, map[string]string{
				"server.py": "'''\nimport mcp\n'''\ntry:\n  import yaml\nexcept ImportError: pass\nx = '\"\"\"'\nimport os\n\"\"\"a\nfrom mcp import x\n\"\"\"\n",
			},
		},
		{
			"modules that are kept elsewhere in the bundle", python, map[string]string{
				"server.py":              "import sys\nsys.path.insert(0, 'vendor')\nimport mcp, six, fast",
				"vendor/mcp/__init__.py": "", "vendor/six.py": "", "vendor/fast.cpython-312-darwin.so": "",
			},
		},
	}
	for _, tt := range tests {
		if got := check(t, tt.spec, tt.files); got != "" {
			t.Errorf("%s: %s", tt.name, got)
		}
	}
}

// TestSourcesAreReadOnce: the cost of hostile source files grows with their size, counted in allocations.
func TestSourcesAreReadOnce(t *testing.T) {
	for _, part := range []string{"try{", "`${", "require('a", "(", "import ", "/", "'\\", "import{", "\"\"\"", "from a import b\n"} {
		cost := func(n int) float64 {
			text := strings.Repeat(part, n/len(part))

			return testing.AllocsPerRun(20, func() {
				f := missing.NewFiles()
				for _, name := range []string{"a.js", "a.py"} {
					if err := f.Add(name, int64(len(text)), strings.NewReader(text)); err != nil {
						t.Fatal(err)
					}
				}
			})
		}
		if one, two := cost(20000), cost(40000); two > 2*one+100 {
			t.Errorf("%q: %.0f allocations, and %.0f for twice the text", part, one, two)
		}
	}
}

func FuzzSources(f *testing.F) {
	f.Add(sdk)
	f.Add("`${`${1}`}`/[/]/")
	f.Add("'''\nimport a\n'''")
	f.Fuzz(func(t *testing.T, text string) {
		files := missing.NewFiles()
		for _, name := range []string{"a.js", "a.py", "package.json"} {
			if err := files.Add(name, int64(len(text)), strings.NewReader(text)); err != nil {
				t.Fatal(err)
			}
		}

		_ = missing.Check(&manifest.Manifest{
			Servers: map[string]manifest.ServerSpec{"a": command("node", "${bundle}/a.js"), "b": command("python", "${bundle}/a.py")},
		}, files)
	})
}
