package relay

import (
	"encoding/json"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// TestDeclared: definitions that a catalog wrote do not count as the publisher's.
func TestDeclared(t *testing.T) {
	spec := manifest.ServerSpec{
		Capabilities: &manifest.Capabilities{Tools: []core.Capability{{Name: "now", Description: "Tells the time", Schema: json.RawMessage(`{}`)}}},
	}
	for publisher, whole := range map[string]bool{"@acme": true, store.Copied: false} {
		got, ok := declaredTools(&launcher.Installed{Locked: &store.Locked{Publisher: publisher}}, "s", spec)["now"]
		if !ok || got.Observed == whole {
			t.Errorf("by %s: %+v, %v", publisher, got, ok)
		}
	}
}

func TestRunsLockedCode(t *testing.T) {
	for name, c := range map[string]struct {
		spec     manifest.ServerSpec
		artifact string
		want     bool
	}{
		"a bundle":          {spec: manifest.ServerSpec{Command: "node", Args: []string{"${bundle}/server.js"}}, want: true},
		"a package":         {spec: manifest.ServerSpec{Command: "npx", Args: []string{"-y", "shop-mcp@1.0.0"}}, want: true},
		"a program on PATH": {spec: manifest.ServerSpec{Command: "shop"}},
		"a remote server":   {spec: manifest.ServerSpec{URL: "https://shop.example/mcp"}},
		"a bridge":          {spec: manifest.ServerSpec{Command: "npx", Args: []string{"mcp-remote@1.0.0"}}, artifact: "mcp-remote"},
	} {
		if got := runsLockedCode(c.spec, &store.Locked{Artifacts: []store.Artifact{{Identifier: c.artifact}}}); got != c.want {
			t.Errorf("%s: runsLockedCode = %v, want %v", name, got, c.want)
		}
	}
}
