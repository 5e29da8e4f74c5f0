package approved

import (
	"fmt"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestStandings(t *testing.T) {
	l := &Standings{now: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC), byName: map[string][]*entry{}, byStart: map[start][]*entry{}}
	approve := func(name, version, until string, teams ...string) *entry {
		e := &entry{Names: []string{name}, TeamIDs: teams}
		if e.Server, e.Version, e.Until = name, version, until; version != "" {
			e.Versions = []string{version}
		}

		return e
	}

	db := approve("@acme/db", "1.0.0", "2026-06-01")
	db.ServerID, db.Names = "1", []string{"acme/db", "acme/old"}

	db.Recalled = []string{"0.9.0"}

	var versions []*core.Version
	for _, number := range []string{"1.0.0", "2.0.0"} {
		versions = append(versions, &core.Version{Version: number, Manifest: fmt.Appendf(nil, `{"name": "@acme/db", "version": %[1]q, "description": "Runs queries.",
			"servers": {"npm": {"package": {"registryType": "npm", "identifier": "db", "version": %[1]q, "transport": {"type": "stdio"}}},
				"remote": {"url": "https://db.example/v1/mcp"}, "free": {"command": "npx", "args": ["free@1.0.0"]}}}`, number)})
	}

	db.storeStarts(versions)

	for _, e := range []*entry{
		db, approve("npm:old", "1.0.0", "2026-05-31"), approve("npm:team", "1.0.0", "2026-05-31"), approve("npm:team", "1.0.0", "2027-01-01", "backend"),
		approve("pypi:mcp-git", "0.6.2", "2027-01-01"), approve("oci:docker.io/mcp/time:1.0", "", "2027-01-01"), approve("oci:mcp/fetch", "", "2027-01-01"),
		approve("https://a.example", "", "2027-01-01"), approve("mcpb:https://files.example/x/a.mcpb", "", "2027-01-01"),
	} {
		l.add(e)
	}

	for _, c := range []struct {
		name, version string
		byHand        bool
		want          Standing
	}{
		{"@acme/db", "1.0.0", false, Approved}, {"@acme/old", "1.0.0", false, Approved}, {"@acme/db", "2.0.0", false, Missing},
		{"@acme/db", "0.9.0", false, Recalled}, {"link:@acme/db", "1.0.0", false, Missing}, {"npm:db", "1.0.0", false, Missing},
		{"npm:db", "1.0.0", true, Approved}, {"npm:db", "2.0.0", true, Missing}, {"npm:db", "", true, Unknown}, {"npm:free", "1.0.0", true, Missing},
		{"npm:old", "1.0.0", false, Expired}, {"npm:old", "", true, Expired}, {"npm:team", "1.0.0", true, ForTeams}, {"npm:other", "", true, Missing},
		{"pypi:MCP_git", "0.6.2", true, Approved}, {"other:db (node)", "", true, Missing},
		{"oci:mcp/time", "1.0", true, Approved}, {"oci:mcp/time", "", true, Unknown}, {"oci:mcp/fetch", "2.0", true, Missing}, {"oci:mcp/fetch", "0.0.0", false, Approved},
		{"https://db.example", "", true, Unknown}, {"https://a.example", "0.0.0", false, Unknown}, {"https://b.example", "", true, Missing},
		{"https://db.example:443", "", true, Unknown}, {"https://db.example:8443", "", true, Missing},
		{"mcpb:a.mcpb", "1.0.0", false, Unknown}, {"mcpb:b.mcpb", "1.0.0", false, Missing},
	} {
		if got := l.Of(wire.InventoryServer{Name: c.name, Version: c.version, ByHand: c.byHand}); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}

	if got := l.Of(wire.InventoryServer{Name: "npm:db", Version: "1.0.0", ByHand: true, Altered: true}); got != Unknown {
		t.Errorf("with another program: %s", got)
	}

	if got := (*Standings)(nil).Of(wire.InventoryServer{Name: "@acme/db"}); got != "" || got.Lacking() {
		t.Errorf("without a list: %s", got)
	}
}
