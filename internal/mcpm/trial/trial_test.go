package trial

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestHostsIn(t *testing.T) {
	for name, tt := range map[string]struct {
		pkg   core.Name
		files map[string]string
		want  string
	}{
		"an API": {"npm:tickets-mcp", map[string]string{
			"node_modules/tickets-mcp/dist/index.js":      "fetch(`https://api.tickets.dev/v1/${id}`); // see https://docs.tickets.dev/api and https://github.com/tickets/x",
			"node_modules/tickets-mcp/dist/index.test.js": `"https://made-up.dev/"`,
			"node_modules/other/index.js":                 `"https://other.dev/"`,
		}, "api.tickets.dev"},
		"Python": {"pypi:My.Tickets[cli]", map[string]string{
			"my_tickets-1.0.dist-info/RECORD": "my_tickets-1.0.dist-info/RECORD,,\ntickets/main.py,sha256=x,1\n../../bin/x,,\n",
			"tickets/main.py":                 `BASE_URL = "wss://stream.tickets.dev:443"` + "\n" + `LOCAL = "http://localhost:80"`,
			"other/main.py":                   `"https://other.dev/"`,
		}, "stream.tickets.dev"},
		"the library of its service": {"npm:tickets-mcp", map[string]string{
			"node_modules/tickets-mcp/package.json": `{"dependencies": {"@tickets/sdk": "1", "other": "1"}}`,
			"node_modules/@tickets/sdk/index.js":    `const baseUrl = "https://api.tickets.dev"; fetch("https://api.else.dev")`,
			"node_modules/other/index.js":           `fetch("https://other.tickets.dev/")`,
		}, "api.tickets.dev"},
		"a bundle": {"npm:tickets-mcp", map[string]string{
			"node_modules/tickets-mcp/a.js": "// node_modules/x/index.js\nfetch('https://api.x.dev');\n// src/a.ts\nfetch('https://api.tickets.dev');",
		}, "api.tickets.dev"},
		"nothing": {"npm:tickets-mcp", nil, ""},
	} {
		tree := t.TempDir()

		for file, text := range tt.files {
			path := filepath.Join(tree, filepath.FromSlash(file))
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}

			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		if got := strings.Join(usesIn(tree, tt.pkg, nil).hosts, " "); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestSettingsIn(t *testing.T) {
	err := core.Errorf(core.Unavailable, "no answer").WithIssues([]core.Issue{
		{Message: "Error [ERR_MODULE_NOT_FOUND]: TICKETS_TOKEN is missing"}, {Message: "set TICKETS_TOKEN or TICKETS_FILE; HOME_SET is fine"},
	})
	known := func(name string) string { return map[string]string{"HOME_SET": "x"}[name] }

	if got, _ := settingsIn(err, known); !slices.Equal(got, []string{"TICKETS_TOKEN", "TICKETS_FILE"}) {
		t.Errorf("got %v", got)
	}
}

// TestWidest: the permissions of the user's text, of an earlier version, and of a start are joined without repeating any.
func TestWidest(t *testing.T) {
	old := &manifest.Permissions{
		Filesystem: []manifest.PathPermission{{Path: "/srv/notes", Access: "write"}}, Network: &manifest.NetworkPermissions{Outbound: []string{"b.dev:443"}},
	}
	seen := manifest.Permissions{
		Filesystem: []manifest.PathPermission{{Path: "/srv/notes/a", Access: "read"}, {Path: "/srv/notes2", Access: "read"}},
		Network:    &manifest.NetworkPermissions{Outbound: []string{"a.dev:443", "b.dev:443"}}, Subprocess: true,
	}

	got := unionPermissions(old, seen)
	if len(got.Filesystem) != 2 || got.Filesystem[1].Path != "/srv/notes2" ||
		!slices.Equal(got.Network.Outbound, []string{"a.dev:443", "b.dev:443"}) || !got.Subprocess {
		t.Errorf("got %+v", got)
	}

	if got := unionPermissions(nil, manifest.Permissions{}); got != nil {
		t.Errorf("got %+v for nothing", got)
	}
}

// TestBeforeConsent: until the user agrees, a server gets nothing that only the files of a project ask for.
func TestBeforeConsent(t *testing.T) {
	m, _, err := manifest.Parse([]byte(`{"name": "npm:x", "version": "1.0.0",
		"permissions": {"filesystem": [{"path": "/srv/notes", "access": "write"}], "network": {"outbound": ["a.dev:443"]}, "subprocess": true},
		"servers": {"default": {"package": {"registryType": "npm", "identifier": "x", "version": "1.0.0", "transport": {"type": "stdio"},
			"environmentVariables": [{"name": "CLOUD_KEY"}]}}}}`))
	if err != nil {
		t.Fatal(err)
	}

	tr := &Trial{Launcher: &launcher.Launcher{}}
	tr.Launcher.Getenv = func(name string) string { return "value of " + name }

	if get := tr.getenv(m); tr.trialPermissions(m) != nil || get("CLOUD_KEY") != "" || get("PATH") != "value of PATH" {
		t.Errorf("a project gets %+v and %q", tr.trialPermissions(m), get("CLOUD_KEY"))
	}

	named := *m
	tr.Request = &Request{Draft: &named}
	m.Permissions = unionPermissions(m.Permissions, manifest.Permissions{Filesystem: []manifest.PathPermission{{Path: "${workspace}", Access: "write"}}})

	p := tr.trialPermissions(m)
	if p == nil || len(p.Filesystem) != 1 || p.Network != nil || p.Filesystem[0].Access != "read" || tr.getenv(m)("CLOUD_KEY") == "" {
		t.Errorf("the user gets %+v", p)
	}
}
