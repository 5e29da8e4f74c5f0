package cli_test

import (
	"os"
	"strings"
	"testing"
)

const oldCursor = `{
  "mcpServers": {
    "postgres": {"command": "npx", "args": ["-y", "@acme/pg@1.4.0", "--read-only"], "env": {"DATABASE_URL": "postgres://me:s3cret@db/shop", "MODE": "on"}, "disabled": true},
    "tickets": {"url": "https://mcp.acme.example/mcp/"},
    "twice": {"url": "https://mcp.acme.example/mcp"},
    "keyed": {"url": "https://mcp.acme.example/mcp?key=s3cret"},
    "postgres-like": {"command": "npx", "args": ["-y", "acme-postgres"]},
    "own": {"command": "/opt/own"}
  }
}
`

// used is a home directory with servers from several tools.
func used(t *testing.T) *world {
	w := newWorld(t)
	w.stock()
	w.write("home/.cursor/mcp.json", oldCursor)
	w.write("home/.config/zed/settings.json",
		"{\n  // mine\n  \"context_servers\": {\n    \"pg\": {\"command\": \"npx\", \"args\": [\"@acme/pg\"], \"env\": {\"DATABASE_URL\": \"postgres://other\"}}\n  }\n}\n")
	w.write("home/.codex/config.toml", "broken = [\n")

	return w
}

func TestMigrate(t *testing.T) {
	t.Parallel()

	w := used(t)
	zed := w.read("home/.config/zed/settings.json")

	text := w.transcript(cmds("migrate", "migrate --dry-run --from cursor", "migrate --dry-run --from cursor --json",
		"migrate --from nowhere", "migrate --from goose", "migrate --from Docker", "migrate x", "migrate --offline --dry-run")...)
	if w.read("shop/mcp.json") != "(no such file or directory)\n" || w.read("home/.cursor/mcp.json") != oldCursor {
		t.Error("something was written without a yes")
	}

	text += "\n" + w.show("migrate", "--yes")
	if strings.Contains(text, "s3cret") {
		t.Error("a secret was shown")
	}

	text += "\n-- shop/mcp.json --\n" + w.read("shop/mcp.json") + "-- .cursor/mcp.json --\n" + w.tidy(w.read("home/.cursor/mcp.json"))
	text += "-- .mcpm/config.json --\n" + w.tidy(w.read("home/.mcpm/config.json"))
	text += "\n" + w.transcript(cmds("hosts sync --check", "migrate", "list", "hosts restore cursor --yes -q")...)
	golden(t, "migrate.txt", text)

	if w.read("home/.cursor/mcp.json") != oldCursor || w.read("home/.config/zed/settings.json") != zed {
		t.Error("a file is not what it was")
	}

	for _, f := range []string{"shop/mcp.json", "shop/mcpm-lock.json", "home/.mcpm/hosts.json"} {
		if strings.Contains(w.read(f), "s3cret") {
			t.Errorf("%s holds a secret", f)
		}
	}
}

// TestMigrateAsks: mcpm asks twice, for the servers and for the files of the applications.
func TestMigrateAsks(t *testing.T) {
	t.Parallel()

	w := used(t)
	w.width, w.input = 80, "n\n"
	text := w.show("migrate", "--from", "cursor")
	w.input = "y\nn\n"

	text += "\n" + w.show("migrate", "--from", "cursor")
	if w.read("home/.cursor/mcp.json") != oldCursor {
		t.Error("the file was changed without a yes")
	}

	w.input = "y\n"
	text += "\n" + w.show("migrate", "--from", "cursor")
	golden(t, "migrate-asks.txt", text)

	if !strings.Contains(w.read("home/.cursor/mcp.json"), `"@acme/postgres"`) {
		t.Error("the file was not changed after a yes")
	}
}

func TestMigrateTools(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.write("home/.config/mcpm/servers.json", `{"tickets": {"name": "tickets", "url": "https://mcp.acme.example/mcp", "profile_tags": ["work"]}}`)
	w.write("home/.docker/mcp/mcp-toolkit.db", "")
	w.write("home/.local/state/toolhive/runconfigs/postgres.json",
		`{"schema_version": "v0.1.0", "name": "postgres", "image": "npx://@acme/pg@1.4.0", "secrets": ["db,target=DATABASE_URL"], "group": "dev"}`)
	w.write("home/.local/state/toolhive/runconfigs/broken.json", `{`)
	w.write("shop/mcpm.yaml", "version: \"1\"\nservers:\n  io.github.acme/tickets:\n    version: 0.9.0\n  io.github.acme/nothing:\n    version: 1.0.0\n")
	w.write("shop/profile.yaml", "name: Dev\nservers:\n  - type: image\n    image: mcp/tickets:1\n")
	w.write("shop/odd.txt", "hello")

	if err := os.MkdirAll(w.path("home/.cursor"), 0o755); err != nil {
		t.Fatal(err)
	}

	text := w.transcript(cmds("migrate --from profile.yaml --dry-run", "migrate --from odd.txt",
		"migrate -g --from toolhive --no-hosts --yes", "migrate --yes", "list -g", "list", "hosts list --found")...)
	golden(t, "migrate-tools.txt", text)
}

// TestMigrateEntry: a server that needs arguments or an entry name stays in its file unless that file belongs to an AI
// application.
func TestMigrateEntry(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, `{"name": "@acme/docs", "version": "1.0.0", "description": "Looks documentation up", "servers": {
		"npm": {"package": {"registryType": "npm", "identifier": "@acme/docs-mcp", "version": "1.0.0", "transport": {"type": "stdio"}}},
		"remote": {"transport": "streamable-http", "url": "https://mcp.acme.test/mcp"}}}`, nil)
	w.write("shop/old.json",
		`{"mcpServers": {"far": {"url": "https://mcp.acme.test/mcp"}, "near": {"command": "npx", "args": ["-y", "@acme/docs-mcp@1.0.0", "--fast"]}}}`)
	golden(t, "migrate-entry.txt", w.transcript(cmds("migrate --from old.json --dry-run")...))
}

// TestMigrateSandbox: an entry that works is not replaced if the sandbox would prevent the start.
func TestMigrateSandbox(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, `{"name": "@acme/memory", "version": "1.0.0", "description": "Remembers", "servers": {"npm": {"package": {"registryType": "npm",
		"identifier": "@acme/memory-mcp", "version": "1.0.0", "transport": {"type": "stdio"}, "environmentVariables": [{"name": "GRAPH", "isRequired": true}]}}},
		"permissions": {"filesystem": [{"path": "${GRAPH}/..", "access": "write"}]}}`, nil)
	w.write("home/graph/memory.json", "")

	entry := func(file string) string {
		return `{"mcpServers": {"memory": {"command": "npx", "args": ["-y", "@acme/memory-mcp"], "env": {"GRAPH": "` + w.path(file) + `"}}}}`
	}
	before := entry("home/memory.json")
	w.write("home/.cursor/mcp.json", before)

	text := w.transcript(cmds("migrate --yes")...)
	if w.read("home/.cursor/mcp.json") != before {
		t.Error("the entry was replaced")
	}

	w.write("home/.cursor/mcp.json", entry("home/gone/memory.json"))
	text += "\n" + w.transcript(cmds("migrate --dry-run")...)
	w.write("home/.cursor/mcp.json", entry("home/graph/memory.json"))
	golden(t, "migrate-sandbox.txt", text+"\n"+w.transcript(cmds("migrate --dry-run")...))
}

// TestMigrateRollback: a rollback restores the user's entries. If nothing else changed, the file is the same byte for
// byte.
func TestMigrateRollback(t *testing.T) {
	t.Parallel()

	w := used(t)
	zed := w.read("home/.config/zed/settings.json")
	w.show("migrate", "--yes")

	if w.read("home/.cursor/mcp.json") == oldCursor {
		t.Fatal("nothing was taken over")
	}

	text := w.transcript(cmds("rollback --dry-run", "rollback")...)
	if w.read("home/.cursor/mcp.json") != oldCursor || w.read("home/.config/zed/settings.json") != zed {
		t.Errorf("not as it was:\n%s%s", w.read("home/.cursor/mcp.json"), w.read("home/.config/zed/settings.json"))
	}

	w.show("migrate", "--yes")
	w.write("home/.cursor/mcp.json", strings.Replace(w.read("home/.cursor/mcp.json"), "{", "{\n  \"theirs\": true,", 1))
	text += "\n" + w.transcript(cmds("rollback")...)
	golden(t, "migrate-rollback.txt", text+"\n-- .cursor/mcp.json --\n"+w.tidy(w.read("home/.cursor/mcp.json")))

	if strings.Contains(w.read("home/.mcpm/hosts.json"), "s3cret") {
		t.Error("hosts.json holds a secret")
	}
}
