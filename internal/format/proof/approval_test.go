package proof_test

import (
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/format/proof"
)

func TestRequireApproval(t *testing.T) {
	c, err := proof.ParseConfiguration([]byte(`{"deniedServers": ["@acme/old"], "policies": [{"requireApproval": true,
		"exceptions": [{"server": "link:@acme/db", "rule": "requireApproval", "reason": "Its authors."}]}]}`), "@acme")
	if err != nil {
		t.Fatal(err)
	}

	one := []proof.Approval{{Versions: []string{"1.0.0"}, Until: "2027-01-31"}}
	c.Policies[0].Approved = proof.Approvals{
		proof.ApprovalKey("acme/my-db"): one, proof.ApprovalKey("acme/old"): one, proof.ApprovalKey("pypi:My_Tool"): one, proof.ApprovalKey("npm:db"): one,
		proof.ApprovalKey("https://a.example/mcp"): {{Any: true, Until: "2027-01-31"}},
	}

	lastSecond := time.Date(2027, 1, 31, 23, 59, 59, 0, time.UTC)

	for _, tt := range []struct {
		server proof.Server
		later  time.Duration
		want   string
	}{
		{server: proof.Server{Name: "@acme/My_DB", Version: "1.0.0"}},
		{server: proof.Server{Name: "pypi:my-tool", Version: "1.0.0"}},
		{server: proof.Server{Name: "https://a.example/mcp", Version: "0.0.0"}},
		{server: proof.Server{Name: "@acme/db", Linked: true}},
		{server: proof.Server{Name: "@acme/my-db", Version: "1.0.0"}, later: time.Second, want: "expired on 2027-01-31"},
		{server: proof.Server{Name: "@acme/my-db", Version: "1.0.1"}, want: "only 1.0.0"},
		{server: proof.Server{Name: "@acme/my-db", Version: "1.0.0", Linked: true}, want: "working copy"},
		{server: proof.Server{Name: "npm:d-b", Version: "1.0.0"}, want: "not approved"},
		{server: proof.Server{Name: "https://a.example/mcp/other"}, want: "not approved"},
		{server: proof.Server{Name: "@acme/old", Version: "1.0.0"}, want: "deniedServers"},
		{server: proof.Server{Name: "@acme/old", Version: "2.0.0"}, want: "deniedServers"},
	} {
		found := c.Check(tt.server, lastSecond.Add(tt.later))
		if (len(found) == 0) != (tt.want == "") || (len(found) > 0 && !strings.Contains(found[0].String(), tt.want)) {
			t.Errorf("%+v: %v, want %q", tt.server, found, tt.want)
		}
	}
}

func TestApprovalFailsClosed(t *testing.T) {
	if _, err := proof.ParsePolicies([]byte(`{"requireApproval": true, "approved": {}}`), "x"); err == nil {
		t.Error("a policy can bring its own approvals")
	}

	list, err := proof.ParsePolicies([]byte(`{"requireApproval": true}`), "x")
	if err != nil || len(list[0].Check(proof.Facts{Name: "@acme/db", Version: "1.0.0", Now: time.Now()})) != 1 {
		t.Errorf("a version passes without a list: %v", err)
	}
}
