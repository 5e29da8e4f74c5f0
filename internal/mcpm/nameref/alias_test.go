package nameref_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
)

func TestAlias(t *testing.T) {
	for arg, want := range map[string]string{
		"npm:@playwright/mcp@latest":                  "playwright",
		"npm:@modelcontextprotocol/server-filesystem": "filesystem",
		"npm:@shopify/dev-mcp@1.2.0":                  "shopify-dev",
		"npm:@azure/cli":                              "azure-cli",
		"npm:dev-mcp":                                 "dev",
		"npm:mcp-server@2":                            "mcp-server",
		"npm:odd~name":                                "odd-name",
		"pypi:mcp":                                    "mcp",
		"pypi:mcp[cli]@1.0":                           "mcp",
		"pypi:MCP_Server_Git":                         "git",
		"oci:ghcr.io/acme/api-server:1":               "acme-api",
		"oci:ghcr.io/api":                             "api",
		"git:https://acme.example/acme/wiki.git#::path:src/api": "wiki-api",
		"mcpb:https://acme.example/notes-1.2.3-darwin.mcpb":     "notes",
		"mcpb:file:notes-v2.0.dxt":                              "notes",
		"https://mcp.notion.com/mcp":                            "notion",
		"https://mcp.acme.example/mcp":                          "acme",
		"https://mcp.acme.co.uk/sse":                            "acme",
		"https://weather-mcp.vercel.app/api/mcp":                "weather",
		"http://wiki:3000/mcp":                                  "wiki",
		"http://mcp.internal/mcp":                               "internal",
		"http://127.0.0.1:19110/mcp":                            "local-19110",
		"http://localhost/mcp":                                  "local",
		"http://[::1]:8000/v1/notes/mcp":                        "notes",
		"http://192.0.2.7:8000/sse":                             "server-192-0-2-7",
	} {
		if got := nameref.Alias(arg); got != want {
			t.Errorf("%s: got %q, want %q", arg, got, want)
		}
	}
}

func FuzzAlias(f *testing.F) {
	f.Add("npm:@shopify/dev-mcp")
	f.Add("http://[::1]:8000/")

	f.Fuzz(func(t *testing.T, arg string) {
		if _, err := core.ParseSpec(nameref.Alias(arg), "npm:x"); err != nil {
			t.Error(err)
		}
	})
}
