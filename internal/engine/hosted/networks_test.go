package hosted_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
)

func TestPrivateAddressesNeedTheOperator(t *testing.T) {
	t.Parallel()

	networks := hosted.Networks{"10.1.2.0/24", "10.9.9.9:5432", "127.0.0.0/8", "127.0.0.1:9000", "169.254.0.0/16"}

	for rule, allowed := range map[string]bool{
		"api.example.com:443": true, "*:*": true, "10.1.2.3:5432": true, "10.1.2.3:*": true, "10.9.9.9:5432": true, "127.0.0.1:9000": true,
		"10.1.3.3:5432": false, "10.9.9.9:*": false, "127.0.0.1:8080": false, "127.0.0.1:*": false, "localhost:9000": false, "LOCALHOST.:80": false,
		"[::1]:9000": false, "[::ffff:127.0.0.1]:8080": false, "0.0.0.0:8080": false, "169.254.1.1:80": false, "no port": false,
	} {
		if err := networks.CheckRule(rule); (err == nil) != allowed {
			t.Errorf("%s: %v", rule, err)
		}
	}
}

func TestHostsOfMembersNeedTheOwner(t *testing.T) {
	t.Parallel()

	for address, allowed := range map[string]bool{
		"eu.db.acme.example:5432": true, "eu.db.acme.example:22": false, "db.acme.example.evil.example:5432": false,
		"*.db.acme.example:5432": false, "eu.db.acme.example:*": false, "": false,
	} {
		if err := hosted.CheckHost([]string{"*.db.acme.example:5432"}, address); (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}

// FuzzCheckRule: a rule that passes never names the runner's own machine for the proxy of a sandbox.
func FuzzCheckRule(f *testing.F) {
	for _, rule := range []string{"localhost:80", "127.0.0.1.:80", "[::1]:80", "example.com:80"} {
		f.Add(rule)
	}

	f.Fuzz(func(t *testing.T, text string) {
		rule, err := egress.ParseRule(text)
		if err != nil || strings.HasPrefix(text, "*") || hosted.Networks(nil).CheckRule(text) != nil {
			return
		}

		if rule.Matches("localhost", "80") || rule.Matches("127.0.0.1", "80") || rule.Matches("::1", "80") {
			t.Errorf("%q passes", text)
		}
	})
}
