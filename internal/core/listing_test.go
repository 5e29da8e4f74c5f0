package core_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func listed(name core.Name, origin, repository string, score int) *core.Server {
	return &core.Server{ID: string(name), Name: name, Origin: origin, Repository: repository, Score: score, Latest: core.LatestFacts{State: core.Published}}
}

func TestSamePackage(t *testing.T) {
	const own, shared = "https://github.com/stripe/agent-toolkit", "https://github.com/acme/servers"

	all := []*core.Server{
		listed("com.docker.mcp/stripe", "docker/mcp-registry", own, 90),
		listed("sh.mcpm/stripe-mcp", "mcpm.sh", own, 95),
		listed("io.github.Stripe/toolkit", "official", "https://github.com/Stripe/agent-toolkit", 20),
		listed("com.docker.mcp/fetch", "docker/mcp-registry", shared, 50),
		listed("com.docker.mcp/time", "docker/mcp-registry", shared, 50),
		listed("sh.mcpm/mcp-server-time", "mcpm.sh", shared, 40),
	}

	for _, c := range []struct {
		of   *core.Server
		want []core.Name
	}{
		{all[0], []core.Name{"io.github.Stripe/toolkit", "sh.mcpm/stripe-mcp", "com.docker.mcp/stripe"}},
		{all[3], []core.Name{"com.docker.mcp/fetch"}},
		{all[5], []core.Name{"com.docker.mcp/time", "sh.mcpm/mcp-server-time"}},
		{listed("evil/stripe", "", own, 100), []core.Name{"evil/stripe"}},
		{listed("io.github.evil/stripe", "official", own, 100), []core.Name{"io.github.evil/stripe"}},
	} {
		var in []*core.Server

		for _, srv := range all {
			if core.RepositoryKey(srv.Repository) == core.RepositoryKey(c.of.Repository) {
				in = append(in, srv)
			}
		}

		var got []core.Name
		for _, srv := range core.SamePackage(c.of, in) {
			got = append(got, srv.Name)
		}

		if len(got) != len(c.want) {
			t.Errorf("%s: %v, want %v", c.of.Name, got, c.want)
			continue
		}

		for i := range got {
			if got[i] != c.want[i] {
				t.Errorf("%s: %v, want %v", c.of.Name, got, c.want)
				break
			}
		}
	}
}

func TestByMaker(t *testing.T) {
	for _, c := range []struct {
		name               core.Name
		origin, repository string
		want               bool
	}{
		{"io.github.acme/db", "official", "https://github.com/Acme/db", true},
		{"io.github.acme/db", "", "https://github.com/acme/db", true},
		{"io.github.acme/db", "https://other.example", "https://github.com/acme/db", false},
		{"io.github.acme/db", "official", "https://github.com/acme-corp/db", false},
		{"io.github.acme/db", "official", "", false},
		{"com.acme/db", "starter", "https://github.com/acme-oss/db", true},
		{"com.acme/db", "official", "https://github.com/acme/db", false},
		{"acme/db", "", "https://github.com/acme/db", false},
	} {
		if got := listed(c.name, c.origin, c.repository, 0).ByMaker(); got != c.want {
			t.Errorf("%s of %q with %s: %v", c.name, c.origin, c.repository, got)
		}
	}
}
