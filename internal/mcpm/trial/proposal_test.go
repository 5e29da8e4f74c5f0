package trial

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
)

func toolWith(name, input, description string) []core.Capability {
	schema := core.JSON(map[string]any{
		"required":   []string{input},
		"properties": map[string]any{input: map[string]string{"type": "string", "description": description}},
	})

	return []core.Capability{{Type: core.Tool, Name: name, Schema: schema}}
}

func optional(tools []core.Capability) []core.Capability {
	tools[0].Schema = []byte(strings.Replace(string(tools[0].Schema), `"required"`, `"examples"`, 1))
	return tools
}

func TestProposal(t *testing.T) {
	t.Parallel()

	api := []string{"api.shop.dev"}
	notes := &manifest.Permissions{Filesystem: []manifest.PathPermission{{Path: t.TempDir(), Access: "write"}}}
	writeFile := toolWith("write_file", "path", "Where to write")
	fetchPage := toolWith("fetch_page", "url", "URL of the page")

	for name, tt := range map[string]struct {
		evidence
		want string
	}{
		"files":                    {evidence{tools: writeFile}, "write=${workspace}"},
		"files in a named place":   {evidence{tools: writeFile, named: notes}, ""},
		"only reading":             {evidence{tools: toolWith("lint", "file", "The absolute path")}, "read=${workspace}"},
		"paths in a service":       {evidence{uses: uses{hosts: api, workDir: true, programs: true}, tools: writeFile}, "net=api.shop.dev:443"},
		"a client without its key": {evidence{uses: uses{key: true, workDir: true}}, ""},
		"an uploader": {
			evidence{uses: uses{hosts: api}, tools: toolWith("upload", "file", "Absolute path of a local file")},
			"net=api.shop.dev:443 read=${workspace}",
		},
		"Git with a service": {
			evidence{uses: uses{server: "npm:git-mcp", hosts: api, programs: true}, tools: writeFile},
			"net=api.shop.dev:443 write=${workspace} subprocess",
		},
		"Git with a key": {
			evidence{uses: uses{key: true, programs: true}, tools: toolWith("git-commit", "message", "The message")},
			"write=${workspace} subprocess",
		},
		"an optional directory, and a key": {
			evidence{uses: uses{key: true}, tools: optional(toolWith("status", "directory", "Defaults to the current working directory"))},
			"read=${workspace}",
		},
		"a client that can save": {
			evidence{uses: uses{key: true}, tools: optional(toolWith("speak", "output_dir", "Defaults to the current directory"))}, "",
		},
		"a search with a program":       {evidence{uses: uses{programs: true}, tools: toolWith("search", "path", "Where")}, "read=${workspace} subprocess"},
		"a reader with a log":           {evidence{seen: outcome{savesInDir: true}, tools: toolWith("search", "path", "Where")}, "write=${workspace}"},
		"a browser":                     {evidence{uses: uses{browser: true, hosts: api}, tools: toolWith("screenshot", "url", "The page")}, "net=*:443 net=*:80"},
		"a browser that searches":       {evidence{uses: uses{browser: true}, tools: toolWith("search", "query", "Words")}, "net=*:443 net=*:80"},
		"a browser without known tools": {evidence{uses: uses{browser: true}}, "net=*:443 net=*:80"},
		"a browser that only renders": {
			evidence{uses: uses{browser: true, hosts: api}, tools: toolWith("send_image", "url", "The image")}, "net=api.shop.dev:443",
		},
		"a probe of the machine": {evidence{seen: outcome{programs: []string{"/usr/bin/uname"}}}, ""},
		"a fetcher":              {evidence{tools: fetchPage}, "net=*:443 net=*:80"},
		"a search that fetches":  {evidence{uses: uses{hosts: api, readsHTML: true}, tools: fetchPage}, "net=*:443 net=*:80"},
		"an API that fetches":    {evidence{uses: uses{hosts: api, key: true}, tools: fetchPage}, "net=api.shop.dev:443"},
		"pages of one site": {
			evidence{uses: uses{server: "npm:shop-mcp"}, tools: toolWith("read_page", "url", "URL of a Shop page, such as https://docs.shop.dev/a")},
			"net=docs.shop.dev:443",
		},
	} {
		tt.at = Place{Workspace: t.TempDir()}
		p := tt.permissions()

		if got := strings.Join(sandboxpolicy.GrantsFor(&p), " "); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

func TestNamedCodeIsOnlyRead(t *testing.T) {
	t.Parallel()

	home := t.TempDir()

	for _, dir := range []string{".local/bin", "Notes"} {
		if err := os.MkdirAll(filepath.Join(home, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	s := snippet.Server{Type: core.NPMPackage, ID: "files-mcp", Args: []string{"~/.local/bin", "~/Notes"}}

	r, err := NewRequest(s, Place{Dir: t.TempDir(), Home: home})
	if err != nil {
		t.Fatal(err)
	}

	if got := strings.Join(sandboxpolicy.GrantsFor(r.Draft.Permissions), " "); got != "read=${HOME}/.local/bin write=${HOME}/Notes" {
		t.Error(got)
	}
}
