package trial

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
)

// TestOptionsGiveTheSameServer: another checkout, which only has mcp.json, starts the server in the same way.
func TestOptionsGiveTheSameServer(t *testing.T) {
	home := t.TempDir()
	at := Place{Dir: home + "/shop", Workspace: home + "/shop", Home: home}

	for _, text := range []string{
		"npx a --read-only ./docs --root=~/Notes",
		"MODE=safe DATA_DIR=~/Shop/data API_URL=https://api.shop.example npx a",
		"npx a --api-key hunter22 postgres://me:hunter22@db.example/shop /path/to/dir",
		"DSN=mysql://me:hunter22@db.example/shop npx --registry https://npm.shop.example -p a other",
		`uvx --with cowsay --python 3.12 --from "a[cli]" other --db sqlite:///./shop.db`,
		"docker run -i --rm --entrypoint serve --read-only -e MODE=safe -v ./docs:/data:ro acme/a /data",
		"DIRS=~/Notes,~/Mail npx a ~/Docs,~/Books",
		`CLUSTERS='{"a":{"hosts":["https://es.example"],"api_key":"hunter22"}}' npx a --with user=ann,password=hunter22`,
		"https://a.example/mcp?apiKey=hunter22&tools=all",
		`{"type": "sse", "url": "https://a.example/sse", "headers": {"Authorization": "Bearer YOUR_TOKEN", "X-Team": "shop", "Cookie": "hunter22"}}`,
	} {
		found, err := snippet.Parse([]string{text})
		if err != nil {
			t.Fatal(err)
		}

		first, err := NewRequest(found[0], at)
		if err != nil {
			t.Fatal(err)
		}

		if written := string(first.Options.JSON()); strings.Contains(written, "hunter22") || strings.Contains(written, home) {
			t.Errorf("%s: mcp.json gets %s", text, written)
		}

		second, err := FromOptions(core.Name(first.Draft.Name), first.Options, at)
		if err != nil {
			t.Fatal(err)
		}

		for name, v := range first.Given {
			if strings.Contains(v, "hunter22") {
				delete(first.Given, name)
				second.Given[name], first.Given[name] = "secret", "secret"
			}
		}

		if a, b := started(t, first), started(t, second); a != b {
			t.Errorf("%s starts as\n%s, and from mcp.json as\n%s", text, a, b)
		}

		for rule := range strings.SplitSeq(listed(first.Draft.Permissions), ", ") {
			if !strings.Contains(listed(second.Draft.Permissions), rule) {
				t.Errorf("%s: from mcp.json, it lacks %s", text, rule)
			}
		}
	}
}

// TestEveryPartOfASnippetIsUsedOrNamed fails for a new field of snippet.Server that does not reach mcp.json.
func TestEveryPartOfASnippetIsUsedOrNamed(t *testing.T) {
	elsewhere := map[string]string{
		"Name": "the key of the dependency", "Type": "its value", "ID": "its value", "Version": "its value", "Extras": "its value", "Path": "its value",
		"Part": "chooses among examples", "Problem": "an error", "EnvFiles": "become Inputs", "Dir": "named by install", "Unused": "named by install",
		"waiting": "Resolve turns it into the other fields",
	}
	parts := map[string]snippet.Server{
		"Registry": {Registry: "https://a.example"}, "With": {With: []string{"b"}},
		"Python": {Python: "3.12"}, "Command": {Command: "b"}, "Args": {Args: []string{"b"}},
		"Inputs": {Inputs: []snippet.Input{{Name: "A", Header: true}}}, "Mounts": {Type: "oci", Mounts: []snippet.Mount{{Source: "b", Target: "/b"}}},
		"Options": {Type: "oci", Options: []string{"--read-only"}}, "Transport": {Type: snippet.Remote, ID: "https://a.example", Transport: "sse"},
	}

	for field := range reflect.TypeFor[snippet.Server]().Fields() {
		s, ok := parts[field.Name]
		if !ok && elsewhere[field.Name] == "" {
			t.Errorf("add %s to this test", field.Name)
		}

		kinds := map[string]string{"pypi": "a", "oci": "acme/a", snippet.Git: "https://git.example/acme/a"}

		if s.Type != "" {
			id := "acme/a"
			if s.ID != "" {
				id = s.ID
			}

			kinds = map[string]string{s.Type: id}
		}

		for kind, id := range kinds {
			s.Type, s.ID = kind, id
			if r, err := NewRequest(s, Place{}); ok && (err != nil || (bytes.Equal(r.Options.JSON(), []byte("{}")) && len(r.Unused) == 0)) {
				t.Errorf("%s of %s is neither used nor named (%v)", field.Name, kind, err)
			}
		}
	}
}
