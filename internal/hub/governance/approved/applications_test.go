package approved

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// strictly fails for a key that the documented format does not have.
func strictly(t *testing.T, text string, into any) {
	t.Helper()

	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()

	if err := d.Decode(into); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
}

func allowing(name core.Name, m *manifest.Manifest) allowed {
	a := allowed{name: name}
	for _, spec := range m.Servers {
		a.add(m, spec)
	}

	return a
}

func settingsOf(t *testing.T, id string, targets ...Target) *wire.ApplicationSettings {
	t.Helper()

	app, err := Export{Application: id}.application()
	if err != nil {
		t.Fatal(err)
	}

	var all []allowed
	for _, target := range targets {
		all = append(all, allowing(target.Name, target.manifest()))
	}

	return app.render(all, []string{"/opt/mcpm"})
}

var examples = []Target{
	{Name: "npm:@playwright/mcp", Number: "1.2.3"}, {Name: "pypi:mcp-server-git", Number: "2026.1"}, {Name: "oci:mcp/time:1"},
	{Name: "https://mcp.example.com/v1"}, {Name: "https://mcp.example.com/v1"}, {Name: "acme/bundled", Version: &core.Version{}},
}

// matcher is an entry of Claude Code, Copilot, and VS Code.
type matcher struct {
	ServerCommand []string
	ServerURL     string
}

func TestListsOfCommandsAndURLs(t *testing.T) {
	var (
		claude struct {
			AllowedMcpServers          []matcher
			AllowManagedMcpServersOnly bool
		}
		copilot struct{ AllowedMcpServers []matcher }
		code    struct {
			ChatAllowedMcpServers          string
			ChatAllowManagedMcpServersOnly bool
		}
		inCode []matcher
	)

	strictly(t, settingsOf(t, "claude-code", examples...).Content, &claude)
	strictly(t, settingsOf(t, "copilot", examples...).Content, &copilot)
	strictly(t, settingsOf(t, "vscode", examples...).Content, &code)
	strictly(t, code.ChatAllowedMcpServers, &inCode)

	if !claude.AllowManagedMcpServersOnly || !code.ChatAllowManagedMcpServersOnly {
		t.Error("users can extend the list")
	}

	for i, list := range [][]matcher{claude.AllowedMcpServers, copilot.AllowedMcpServers, inCode} {
		var lines []string

		for _, m := range list {
			line := strings.Join(m.ServerCommand, " ") + m.ServerURL
			if (m.ServerURL == "") == (m.ServerCommand == nil) || slices.Contains(lines, line) {
				t.Errorf("%d: %+v is repeated, or does not have exactly one key", i, m)
			}

			lines = append(lines, line)
		}

		for _, want := range []string{"npx -y @playwright/mcp@1.2.3", "uvx mcp-server-git==2026.1", "docker run --rm -i mcp/time:1",
			"https://mcp.example.com/v1", "mcpm run playwright", "mcpm run @acme/bundled", "/opt/mcpm run @acme/bundled"} {
			if !slices.Contains(lines, want) {
				t.Errorf("%d: %q is not in %q", i, want, lines)
			}
		}

		if strings.Contains(strings.Join(lines, " "), "${") {
			t.Errorf("%d: applications compare commands after they have filled in variables: %q", i, lines)
		}
	}
}

func TestDockerDesktop(t *testing.T) {
	var (
		file struct {
			ConfigurationFileVersion int
			McpPolicy                struct {
				Locked bool
				Value  string
			}
		}
		policy struct {
			Version int
			Default string
			Rules   []struct {
				Action, ServerSource, Reason string
				Allow                        bool
			}
		}
		rules []string
	)

	settings := settingsOf(t, "docker-desktop", examples...)
	strictly(t, settings.Content, &file)
	strictly(t, file.McpPolicy.Value, &policy)

	for _, r := range policy.Rules {
		if r.Allow {
			rules = append(rules, r.Action+" "+r.ServerSource)
		}
	}

	want := []string{"load docker.io/mcp/time:1", "invoke docker.io/mcp/time:1", "prompt docker.io/mcp/time:1",
		"load https://mcp.example.com/v1", "invoke https://mcp.example.com/v1", "prompt https://mcp.example.com/v1"}
	if file.ConfigurationFileVersion != 2 || !file.McpPolicy.Locked || policy.Version != 1 || policy.Default != "deny" || !slices.Equal(rules, want) {
		t.Errorf("want a locked policy that denies all but %q; got:\n%s", want, settings.Content)
	}

	if !strings.Contains(strings.Join(settings.Notes, " "), "probably restricts nothing") {
		t.Errorf("the notes do not warn about the format: %q", settings.Notes)
	}

	if !strings.Contains(strings.Join(settings.Notes, " "), "@acme/bundled, npm:@playwright/mcp, pypi:mcp-server-git.") {
		t.Errorf("the notes do not name what is left out: %q", settings.Notes)
	}
}

// To the applications, a missing list allows everything, and an empty one nothing.
func TestAnEmptyListAllowsNothing(t *testing.T) {
	for _, app := range Applications() {
		if text := settingsOf(t, app.ID).Content; !strings.Contains(text, "[]") || strings.Contains(text, "null") {
			t.Errorf("%s: %s", app.ID, text)
		}
	}
}

func TestOnlyFixedEntriesAreExported(t *testing.T) {
	const npm = `{"package": {"registryType": "npm", "identifier": "db", "transport": {"type": "stdio"}, `

	for entry, want := range map[string]int{
		`{"url": "https://*.example.com/mcp"}`:      0,
		`{"url": "https://example.com/*"}`:          0,
		`{"command": "node", "args": ["index.js"]}`: 0,
		npm + `"version": "latest"}}`:               0,
		npm + `"version": "1.0.0", "packageArguments": [{"type": "positional", "valueHint": "dir", "isRequired": true}]}}`: 0,
		npm + `"version": "1.0.0", "environmentVariables": [{"name": "TOKEN", "isRequired": true, "isSecret": true}]}}`:    1,
	} {
		m := &manifest.Manifest{}
		strictly(t, `{"servers": {"default": `+entry+`}}`, m)

		if a := allowing("acme/db", m); len(a.commands)+len(a.urls) != want {
			t.Errorf("%s: %+v", entry, a)
		}
	}
}
