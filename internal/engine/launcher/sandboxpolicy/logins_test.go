package sandboxpolicy_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
)

func TestLoginFor(t *testing.T) {
	home := t.TempDir()
	for _, dir := range []string{".aws", ".kube"} {
		if err := os.Mkdir(filepath.Join(home, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	for server, want := range map[core.Name]string{
		"pypi:awslabs.cloudwatch-mcp-server": "aws", "npm:@acme/mcp-k8s": "kubernetes", "npm:gcp-mcp": "", "npm:laws-mcp": "", "@acme/tickets": "",
	} {
		if l, _ := sandboxpolicy.LoginFor(server, home, nil); l.Name != want {
			t.Errorf("%s: %q", server, l.Name)
		}
	}

	if l, lacks := sandboxpolicy.LoginFor("npm:aws-mcp", home, sandboxpolicy.Grants{"login=aws"}); lacks {
		t.Errorf("%s is granted already", l.Name)
	}
}
