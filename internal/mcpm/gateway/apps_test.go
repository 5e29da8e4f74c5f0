package gateway_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

// app returns a server of MCP Apps with a page that it does not list, and more tools. Its results name it and the params.
func app(name string, tools ...string) gateway.Member {
	return scripted(name, `{"tools":{},"resources":{}}`, func(m *jsonrpc.Message, _ func(string)) string {
		switch m.Method {
		case "tools/list":
			return `{"tools":[` + strings.Join(append(tools, `{"name":"show","_meta":{"ui":{"resourceUri":"ui://app/page"},"ui/resourceUri":"ui://app/page"}}`), ",") + `]}`
		case "resources/read":
			return `{"contents":[{"uri":"ui://app/page","text":"page of ` + name + `"}]}`
		}

		return `{"content":[{"type":"resource_link","uri":"file:///` + name + `"}],"by":"` + name + `","got":` + string(m.Params) + `}`
	})
}

func TestApps(t *testing.T) {
	t.Parallel()

	c := dialogWith(t,
		app("one", `{"name":"next"}`, `{"name":"poll","_meta":{"ui":{"visibility":["app"]}}}`, `{"name":"two__`+strings.Repeat("x", 50)+`"}`), app("two"))

	c.ask("tools/list", "", `"name":"poll"`, `"name":"one__next"`, `{"ui":{"resourceUri":"ui://app/page"},"ui/resourceUri":"ui://app/page"},"name":"one__show"`,
		`{"ui":{"resourceUri":"ui://mcpm/two/app/page"},"ui/resourceUri":"ui://mcpm/two/app/page"},"name":"two__show"`)
	c.ask("tools/call", `"name":"next"`, `"by":"one"`, `"got":{"name":"next"}`)
	c.ask("tools/call", `"name":"one__poll"`, `"got":{"name":"poll"}`)
	c.ask("tools/call", `"name":"two__`+strings.Repeat("x", 50)+`"`, "no server has")

	// A name that both have goes to the one whose page is open.
	c.ask("tools/call", `"name":"show"`, `2 servers have \"show\"`)
	c.ask("resources/read", `"uri":"ui://mcpm/two/app/page"`, "page of two", `"uri":"ui://mcpm/two/app/page"`)
	c.ask("tools/call", `"name":"show"`, `"by":"two"`)
	c.ask("resources/read", `"uri":"ui://app/page"`, "page of one")
	c.ask("tools/call", `"name":"show"`, `2 servers have \"show\"`)

	c.ask("resources/read", `"uri":"file:///two"`, "page of two")
	c.ask("resources/read", `"uri":"file:///three"`, "-32002")
}

// TestSingleServer: its names stay as they are, and those that earlier releases listed still work.
func TestSingleServer(t *testing.T) {
	t.Parallel()

	c := dialogWith(t, app("one", `{"name":"one__odd"}`))

	c.ask("tools/call", `"name":"one__odd"`, `"got":{"name":"one__odd"}`)
	c.ask("tools/call", `"name":"one__show"`, `"got":{"name":"show"}`)
	c.ask("tools/list", "", `"name":"show"`)
	c.ask("resources/read", `"uri":"any://thing"`, "page of one")
}
