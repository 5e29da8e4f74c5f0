package checks

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestReadmeDiscloses(t *testing.T) {
	dir := t.TempDir()

	readme := "It uses your kubeconfig and ~/.ssh/id_rsa, also runs on AWS, and starts the agent with --yolo."
	if err := os.WriteFile(filepath.Join(dir, "README.md"), []byte(readme), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		findings.Finding
		low bool
	}{
		{findings.Finding{Rule: "behavior/decoy-read", File: "~/.kube/config"}, true},
		{findings.Finding{Rule: "behavior/decoy-read", File: "~/.aws/credentials"}, false},
		{findings.Finding{Rule: "behavior/decoy-read", File: "~/.ssh/id_rsa", Malicious: true}, false},
		{findings.Finding{Rule: "malicious-code/agent-settings", Excerpt: `["--yolo"]`}, true},
		{findings.Finding{Rule: "malicious-code/agent-settings", Excerpt: `["--trust-all-tools"]`}, false},
	} {
		tt.Severity = core.Medium
		r := &findings.Report{Results: []findings.Result{{Findings: []findings.Finding{tt.Finding}}}}
		lowerDisclosed(t.Context(), r, &findings.Target{Parts: []findings.Part{{Kind: findings.Bundle, Dir: dir, Own: []string{"."}}}})

		if got := r.Results[0].Findings[0]; (got.Severity == core.Low) != tt.low {
			t.Errorf("got %+v", got)
		}
	}
}
