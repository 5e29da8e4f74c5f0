package core

import "testing"

func TestPackageSpecs(t *testing.T) {
	for value, want := range map[string]Spec{
		"npm:@playwright/mcp@^0.0.50":         {Name: "npm:@playwright/mcp", Range: "^0.0.50"},
		"npm:left-pad":                        {Name: "npm:left-pad"},
		"pypi:mcp-server-git[cli]@2026.10.19": {Name: "pypi:mcp-server-git[cli]", Range: "2026.10.19"},
		"oci:ghcr.io/acme/tickets:1.2":        {Name: "oci:ghcr.io/acme/tickets:1.2"},
		"oci:localhost:5000/tickets":          {Name: "oci:localhost:5000/tickets"},
		"mcpb:https://acme.example/a.mcpb":    {Name: "mcpb:https://acme.example/a.mcpb"},
		"https://mcp.acme.example/mcp":        {Name: "https://mcp.acme.example/mcp"},
	} {
		want.Alias = "x"

		got, err := ParseSpec("x", value)
		if err != nil || got != want {
			t.Errorf("%s: got %+v, %v", value, got, err)
		}

		if got.Value() != value {
			t.Errorf("%s: written as %s", value, got.Value())
		}

		if got.Name.IsAlias() || !got.Name.Unlisted() || got.Name.String() != string(got.Name) {
			t.Errorf("%s: %s counts as another kind of name", value, got.Name)
		}
	}

	for _, value := range []string{
		"npm:", "npm:a b", "npm:../x@1", "npm:-y", "pypi:a/b", "oci:UPPER/case", "mcpb:http://acme.example/a", "https://user:secret@acme.example/mcp",
	} {
		if got, err := ParseSpec("x", value); KindOf(err) != Invalid {
			t.Errorf("%q: got %+v, %v", value, got, err)
		}
	}

	if _, err := ParseSpec("acme/x", "npm:left-pad"); KindOf(err) != Invalid {
		t.Errorf("a package under the name of a server: %v", err)
	}
}

func TestNickname(t *testing.T) {
	for name, want := range map[string]string{
		"npm:@playwright/mcp": "playwright", "npm:@modelcontextprotocol/server-filesystem": "filesystem", "pypi:mcp-server-git[cli]": "git",
		"oci:ghcr.io/github/github-mcp-server:latest": "github", "https://mcp.notion.com/mcp": "notion", "https://api.githubcopilot.com/mcp/": "githubcopilot",
		"io.github.acme/weather-mcp": "weather", "@acme/mcp": "acme", "mcpb:https://acme.example/notes.mcpb": "notes",
		"mcpb:file:dist/My%20Notes.mcpb": "my-notes", "git:https://acme.example/acme/servers.git#v1::path:src/db": "db", "npm:chrome-devtools-mcp": "chrome-devtools",
	} {
		if got := Nickname(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
