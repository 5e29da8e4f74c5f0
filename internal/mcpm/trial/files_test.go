package trial

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestTakesFiles(t *testing.T) {
	for schema, want := range map[string]bool{
		`{"properties": {"path": {"type": "string"}}}`:                                                     true,
		`{"properties": {"filePaths": {"type": "array"}}}`:                                                 true,
		`{"properties": {"repo_path": {"type": "string"}}}`:                                                true,
		`{"properties": {"sourceDir": {"type": "string"}}}`:                                                true,
		`{"properties": {"path": {"type": "number"}}}`:                                                     false,
		`{"properties": {"path": {"type": "string", "description": "The URL path, such as /users/{id}"}}}`: false,
		`{"properties": {"pathology": {"type": "string"}, "query": {"type": "string"}}}`:                   false,
		`{"properties": {"uri": {"type": "string", "description": "http:, file: or data: URI"}}}`:          true,
		`{"properties": []}`: false,
		``:                   false,
	} {
		if got := takesFiles(core.Capability{Type: core.Tool, Name: "t", Schema: []byte(schema)}); got != want {
			t.Errorf("%s: %+v", schema, got)
		}
	}
}

func TestWithoutProbes(t *testing.T) {
	p := withoutProbes(manifest.Permissions{
		Filesystem: []manifest.PathPermission{{Path: "/.dockerenv", Access: "read"}, {Path: "/srv/data", Access: "read"}, {Path: "/.dockerenv", Access: "write"}},
	})
	if len(p.Filesystem) != 2 || p.Filesystem[0].Path != "/srv/data" {
		t.Errorf("%+v", p.Filesystem)
	}
}

// TestNotProposed: no warning advises what mcpm allow refuses.
func TestNotProposed(t *testing.T) {
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, ".kube"), 0o700); err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]string{
		"${HOME}/.kube/config":     "",
		"${HOME}/.aws/credentials": "your AWS login. If the server needs it, use mcpm allow with login=aws",
		"${HOME}/.ssh/id_rsa":      "${HOME}/.ssh/id_rsa, which servers never get. If the server needs a key, give it one with mcpm config",
	} {
		if got := strings.Join(notProposed("npm:mcp-server-kubernetes", home, &learn.Learned{Secrets: []string{path}}), "\n"); got != want {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
}

func TestNothingToPropose(t *testing.T) {
	if p := Proposable(manifest.Permissions{Network: &manifest.NetworkPermissions{}}); p != nil {
		t.Errorf("got %+v, so the user is asked about an empty list", p)
	}
}
