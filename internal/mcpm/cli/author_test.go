package cli_test

import (
	"os"
	"strings"
	"testing"
)

// crash fails like a Node.js program with a missing module.
const crash = `#!/bin/sh
while IFS= read -r line; do printf '%s\n' "$line"; done >&2 <<'EOF'
node:internal/modules/cjs/loader:1228
  throw err;
  ^

Error: Cannot find module 'left-pad'
    at Function._resolveFilename (node:internal/modules/cjs/loader:1225:15)
    at Function._load (node:internal/modules/cjs/loader:1051:27) {
  code: 'MODULE_NOT_FOUND',
  requireStack: []
}

Node.js v20.20.2
EOF
exit 1
`

// TestBrokenServer: authors learn why their server does not start before they publish it, and users learn that it is
// not their fault.
func TestBrokenServer(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.vars["MCPM_TOKEN"] = "good"
	w.write("shop/server.mjs", "")
	w.write("shop/crash.sh", crash)

	if err := os.Chmod(w.path("shop/crash.sh"), 0o755); err != nil {
		t.Fatal(err)
	}

	const mine = `{"name": "@acme/weather", "version": "1.0.0", "description": "Weather for all", "servers": {"default": {"command": "server.mjs"}}}`
	w.write("shop/mcp.json", mine)

	text := w.transcript(cmds("test", "publish --dry-run")...)

	w.write("shop/mcp.json", strings.Replace(mine, "server.mjs", "./crash.sh", 1))
	text += "\n" + w.transcript(cmds("test", "publish --dry-run --json", "publish")...)

	w.write("shop/mcp.json", strings.NewReplacer("1.0.0", "1.1.0", `"command": "server.mjs"`, `"url": "https://mcp.acme.example/mcp"`).Replace(mine))
	text += "\n" + w.transcript(cmds("publish --dry-run")...) // Remote servers are not started.

	w.write("shop/mcp.json", "{}")
	w.hub.add(t, looker, tgz(t, map[string]string{"look.sh": "echo never\n"}))
	text += "\n" + w.transcript(cmds("install @acme/looker --yes --no-hosts -q", "test looker")...) + "\n" + w.runFiles("looker")
	golden(t, "broken-server.txt", integrityRE.ReplaceAllString(text, "sha512-..."))
}

// TestInitKeepsDependencies: the mcp.json of a project can become that of a server, as with npm init.
func TestInitKeepsDependencies(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.write("shop/server.mjs", "")
	w.write("shop/mcp.json", "{\n  // what we use\n  \"dependencies\": {\n    \"@acme/postgres\": \"^1.4.0\"\n  },\n  \"workspaces\": [\"servers/*\"]\n}\n")

	init := []string{"init", "--yes", "--name", "@acme/weather", "--description", "Weather for all", "--command", "server.mjs"}
	text := w.transcript(init) + "\n-- mcp.json --\n" + w.read("shop/mcp.json") + "\n"
	text += w.transcript(init, append(init, "--force", "--license", "MIT")) + "\n-- mcp.json --\n" + w.read("shop/mcp.json") + "\n"
	w.write("shop/mcp.json", "{}")
	text += w.transcript(append(init, "--json"))
	golden(t, "init-keeps.txt", text)
}
