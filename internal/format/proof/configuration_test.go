package proof_test

import (
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

const exampleConfiguration = `{
	// Comments are allowed.
	"requiredServers": {"@acme/tickets": "^2"}, "allowedServers": ["@acme/*", "npm:*", "link:@acme/mine"], "deniedServers": ["npm:evil", "@acme/old-db"],
	"policies": [{"servers": ["@acme/db"], "versions": ">=2.1", "exceptions": [{"server": "*", "version": "1.0.0", "rule": "versions", "reason": "x"}]}]
}`

func TestConfigurationRules(t *testing.T) {
	c, err := proof.ParseConfiguration([]byte(exampleConfiguration), "@acme")
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		server proof.Server
		want   string
	}{
		{proof.Server{Name: "@acme/db", Version: "2.1.0"}, ""},
		{proof.Server{Name: "@acme/db", Version: "1.0.0"}, ""},
		{proof.Server{Name: "@acme/db", Version: "2.0.0"}, "versions"},
		{proof.Server{Name: "@acme/db", Version: "nightly"}, "versions"},
		{proof.Server{Name: "@acme/tickets", Version: "3.0.0"}, "requiredServers"},
		{proof.Server{Name: "@ACME/old_db"}, "deniedServers"},
		{proof.Server{Name: "@acme/wrapper", Also: []string{"npm:evil"}}, "deniedServers"},
		{proof.Server{Name: "@other/db"}, "allowedServers"},
		{proof.Server{Name: "@acme/db", Linked: true}, "allowedServers"},
		{proof.Server{Name: "@acme/mine", Linked: true}, ""},
	} {
		got := ""
		for _, v := range c.Check(tt.server, time.Time{}) {
			got += v.Rule
		}

		if got != tt.want {
			t.Errorf("%+v: %q, want %q", tt.server, got, tt.want)
		}
	}
}

func TestInvalidConfigurations(t *testing.T) {
	for text, want := range map[string]string{
		`null`:                   "must be an object",
		`{"deny": []}`:           "unknown field",
		`{"mode": "audit"}`:      "enforce or warn",
		`{"gracePeriod": "0"}`:   "from 1h",
		`{"allowedServers": []}`: "is empty",
		`{"policies": [null]}`:   "must be an object",
		`{"requiredServers": {"@a1/b": "latest"}}`:                            "not a range",
		`{"requiredServers": {"@acme/db": "*"}, "deniedServers": ["*"]}`:      "is required, but",
		`{"policies": [{"values": {"A": "b"}}]}`:                              "must name its servers",
		`{"policies": [{"servers": ["*"], "values": {"run:args": "b"}}]}`:     "not the name of a setting",
		`{"policies": [{"guard": {"tools": {"a": "no"}}}]}`:                   "allow, ask or deny",
		`{"policies": [{"deniedPermissions": ["net"]}]}`:                      "needs the rule sandbox",
		`{"policies": [{"sandbox": "required", "deniedPermissions": ["x"]}]}`: "none of",
	} {
		if _, err := proof.ParseConfiguration([]byte(text), "@acme"); core.KindOf(err) != core.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}

	// Hubs send these to all releases of mcpm.
	for _, text := range []string{`{"versions": "^1"}`, `{"exceptions": [{"server": "*", "rule": "sandbox", "reason": "x"}]}`} {
		if _, err := proof.ParsePolicies([]byte(text), "@acme"); err == nil {
			t.Errorf("a policy can have %s", text)
		}
	}
}

func FuzzConfiguration(f *testing.F) {
	f.Add([]byte(exampleConfiguration))
	f.Fuzz(func(t *testing.T, text []byte) {
		if c, err := proof.ParseConfiguration(text, "@acme"); err == nil {
			c.Check(proof.Server{Name: "@acme/db", Version: "1.0.0"}, time.Time{})

			if c.Grace() < time.Hour {
				t.Errorf("the grace period is %s", c.Grace())
			}
		}
	})
}
