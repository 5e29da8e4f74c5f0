package gateway_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

// worker returns a server of MCP 2025-11-25 whose tool only works as a task, always with the ID 1.
func worker(name string) gateway.Member {
	return scripted(name, `{"tools":{},"tasks":{}}`, func(m *jsonrpc.Message, say func(string)) string {
		switch {
		case m.Method == "tools/list":
			return `{"tools":[{"name":"research","execution":{"taskSupport":"required"}}]}`
		case m.Method == "tools/call" && strings.Contains(string(m.Params), `"task":`):
			return `{"task":{"taskId":"1","status":"working","ttl":60000}}`
		case m.Method == "tasks/list":
			return `{"tasks":[{"taskId":"1"}]}`
		case m.Method == "tasks/get" && string(m.Params) == `{"taskId":"1"}`:
			say(`{"jsonrpc":"2.0","method":"notifications/progress","params":{"progressToken":"p","progress":1}}`)
			say(`{"jsonrpc":"2.0","method":"notifications/tasks/status","params":{"taskId":"1"}}`)

			return `{"taskId":"1","statusMessage":"` + name + `"}`
		case m.Method == "tasks/result" && string(m.Params) == `{"taskId":"1"}`:
			return `{"structuredContent":{"taskId":"data of ` + name + `"},"_meta":{"io.modelcontextprotocol/related-task":{"taskId":"1"}}}`
		}

		return `{"isError":true}`
	})
}

func TestTasks(t *testing.T) {
	t.Parallel()

	c := dialogWith(t, worker("one"), worker("two"))

	c.ask("initialize", `"protocolVersion":"2025-11-25"`, `"requests":{"tools":{"call":{}}}`)
	c.ask("tools/call", `"name":"one__research","task":{}`, `"taskId":"one:1"`)
	c.ask("tools/call", `"name":"two__research","task":{},"_meta":{"progressToken":"p"}`, `"taskId":"two:1"`)
	c.ask("tasks/list", "", `[{"taskId":"one:1"},{"taskId":"two:1"}]`)
	c.ask("tasks/get", `"taskId":"two:1"`, `"taskId":"two:1"`, `"statusMessage":"two"`)
	c.ask("tasks/result", `"taskId":"one:1"`, `{"taskId":"data of one"}`, `related-task":{"taskId":"one:1"}`)
	c.ask("tasks/get", `"taskId":"1"`, "no server has the task")

	if !strings.Contains(c.heard, `"params":{"taskId":"two:1"}`) || !strings.Contains(c.heard, `"progressToken":"p"`) {
		t.Errorf("the client heard %s", c.heard)
	}
}

// TestTaskForStatelessClient: the gateway waits for a task that the client does not know how to start.
func TestTaskForStatelessClient(t *testing.T) {
	t.Parallel()

	dialogWith(t, worker("one")).ask("tools/call", `"name":"research",`+statelessMeta("{}"), "data of one")
}

func TestTasksExtension(t *testing.T) {
	t.Parallel()

	c := dialogWith(t, worker("one"), scripted("new", "{}", func(m *jsonrpc.Message, _ func(string)) string {
		switch m.Method {
		case "server/discover":
			return `{"supportedVersions":["2026-07-28"],"capabilities":{"tools":{}}}`
		case "tools/call":
			return `{"resultType":"task","taskId":"1"}`
		}

		return `{"taskId":"1","inputRequests":{"a":{"method":"elicitation/create","params":{"message":"sure?"}}},"got":` + string(m.Params) + `}`
	}))
	meta := statelessMeta(`{"extensions":{"io.modelcontextprotocol/tasks":{}}}`)

	c.ask("tools/call", `"name":"new__x",`+meta, `"resultType":"task"`, `"taskId":"new:1"`)
	c.ask("tasks/get", `"taskId":"new:1",`+meta, `"taskId":"new:1"`, `"taskId":"1"}`, "new asks: sure?")
	c.ask("tasks/update", `"taskId":"new:1",`+meta, `"taskId":"1"}`)
}
