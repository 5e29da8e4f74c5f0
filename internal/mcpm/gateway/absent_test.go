package gateway_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

func TestAbsentServersAreExplained(t *testing.T) {
	t.Parallel()

	reason := core.Errorf(core.Forbidden, "@acme/db is switched off").WithHint("mcpm enable @acme/db")

	for _, others := range [][]gateway.Member{nil, {skilled("one", `{}`, "skill://a")}, {skilled("one", `{}`, "skill://a"), skilled("two", `{}`, "skill://a")}} {
		g := &gateway.Gateway{Absences: func() []gateway.Absence { return []gateway.Absence{{Prefix: "db", Reason: reason}} }}
		g.SetMembers(others)

		const want = `"message":"@acme/db is switched off; mcpm enable @acme/db"`

		c := dialogOn(t, g)
		c.ask("initialize", `"protocolVersion":"2025-11-25"`)
		c.ask("tools/call", `"name":"db__query"`, want)
		c.ask("prompts/get", `"name":"db__greet"`, want)
		c.ask("resources/read", address("mcpm:db:file:///a"), want)
		c.ask("resources/read", address("skill://db/report/SKILL.md"), want)
		c.ask("skills/get", address("skill://db/report/SKILL.md"), want)
		c.ask("tasks/get", `"taskId":"db:1"`, want)

		if others == nil {
			c.ask("tools/call", `"name":"query"`, want)
		}
	}
}

func TestUnlistedToolsAreExplained(t *testing.T) {
	t.Parallel()

	list := members(t, "one", "broken")
	list[0].Memory = &memory{known: []string{"held"}}

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}}
	g.SetMembers(list)
	s := overLines(t, g, &told{})

	for tool, want := range map[string]string{
		"held":                               `unknown tool "held"`, // The server has answered, as its guard would.
		"query":                              "@acme/broken: it ended with exit code 3",
		"broken__" + strings.Repeat("x", 37): "@acme/broken: it ended with exit code 3",
	} {
		if got := call(t, s, tool, ""); !strings.Contains(got, want) {
			t.Errorf("%s: %s", tool, got)
		}
	}
}
