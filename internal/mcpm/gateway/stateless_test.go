package gateway_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// TestStatelessServer: a server that only knows the protocol without initialize can ask and notify clients of both kinds, also
// if it is shared.
func TestStatelessServer(t *testing.T) {
	t.Parallel()

	for _, version := range []string{"2025-11-25", "2026-07-28"} {
		for _, shared := range []bool{false, true} {
			t.Run(fmt.Sprint(version, " shared ", shared), func(t *testing.T) {
				list := members(t, "stateless", "one")
				if open := list[0].Open; shared {
					list[0].Open = (&gateway.Shared{Open: func() (*transport.Conn, error) { return open(t.Context()) }}).Join
				}

				g := &gateway.Gateway{Version: "1", Log: testWriter{t}}
				g.SetMembers(list)

				n := &told{version: version}
				s := overLines(t, g, n)

				if got := listed(t, s); !strings.Contains(got, "stateless__echo") || !strings.Contains(got, "one__echo") {
					t.Errorf("the tools are %s", got)
				}

				if got := call(t, s, "stateless__confirm", ""); got != "asked accept" || n.question.Load() != "@acme/stateless asks: sure?" {
					t.Errorf("%s, after the question %q", got, n.question.Load())
				}

				if err := s.Subscribe(within(t), &mcp.SubscribeParams{URI: "shared://one"}); err != nil {
					t.Error(err)
				}

				eventually(t, "the resource was changed", func() bool { call(t, s, "stateless__touch", ""); return n.updated.Load() > 0 })
				call(t, s, "stateless__grow", "")
				eventually(t, "the tools changed", func() bool { return n.tools.Load() > 0 })
			})
		}
	}
}

// statelessMeta returns the _meta of a client without initialize.
func statelessMeta(capabilities string) string {
	return `"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28","io.modelcontextprotocol/clientCapabilities":` + capabilities + `}`
}

// TestRootsBeforeFirstCall: a server that asks for the roots at its start has them before it gets a call.
func TestRootsBeforeFirstCall(t *testing.T) {
	t.Parallel()

	roots := ""
	c := dialogWith(t, scripted("files", `{"tools":{}}`, func(m *jsonrpc.Message, say func(string)) string {
		switch {
		case m.Method == "notifications/initialized":
			say(`{"jsonrpc":"2.0","id":"r","method":"roots/list"}`)
		case m.IsResponse():
			roots = string(m.Result)
		case m.Method == "tools/call":
			return `{"content":[],"roots":` + cmp.Or(roots, "null") + `,"params":` + string(m.Params) + `}`
		}

		return `{"tools":[{"name":"read"}]}`
	}))
	meta := statelessMeta(`{"roots":{}}`)

	c.ask("tools/list", meta, `"ttlMs":0`, `"cacheScope":"private"`, `"resultType":"complete"`)
	asked := c.ask("tools/call", `"name":"read",`+meta, `"resultType":"input_required"`, `"method":"roots/list"`)
	state := `"requestState":"` + regexp.MustCompile(`mcpm-gateway-\w+`).FindString(asked) + `","inputResponses":{"1":{"roots":[]}},` + meta

	c.ask("tools/call", `"name":"other",`+state, "belongs to another request")
	c.ask("tools/call", `"name":"read",`+state, `"roots":{"roots":[]}`, `"params":{"name":"read"}`)
	c.ask("tools/call", `"name":"read",`+state, "has expired")
}

// TestProbeEndsServer: a server that exits at server/discover is started again with initialize.
func TestProbeEndsServer(t *testing.T) {
	t.Parallel()

	c := dialogWith(t, scripted("old", `{"tools":{}}`, func(m *jsonrpc.Message, _ func(string)) string {
		if m.Method == "server/discover" {
			runtime.Goexit()
		}

		return `{"tools":[{"name":"read"}]}`
	}))
	c.ask("tools/list", statelessMeta(`{"extensions":{"io.modelcontextprotocol/tasks":{}}}`), `"name":"read"`)
}

// TestStatelessHTTP: requests without a session get the statuses that the specification requires.
func TestStatelessHTTP(t *testing.T) {
	t.Parallel()

	h := gateway.NewHandler(t.Context(), &gateway.Gateway{Version: "1"}, "secret")
	defer h.Close()

	meta := statelessMeta("{}")
	for _, c := range []struct {
		method, params, version, header string
		status                          int
		want                            string
	}{
		{"server/discover", meta, "2026-07-28", "server/discover", 200, `"supportedVersions":["2026-07-28","2025-11-25"`},
		{"tools/list", meta, "2026-07-28", "prompts/list", 400, "-32020"},
		{"tools/list", meta, "2025-11-25", "tools/list", 400, "-32020"},
		{"tools/call", `"name":"x",` + meta, "2026-07-28", "tools/call", 400, "Mcp-Name"},
		{"tools/list", "", "2026-07-28", "tools/list", 400, "-32602"},
		{"tools/list", strings.ReplaceAll(meta, "2026", "2099"), "2099-07-28", "tools/list", 400, `"requested":"2099-07-28"`},
		{"tasks/get", meta, "2026-07-28", "tasks/get", 400, "-32021"},
		{"ping", meta, "2026-07-28", "ping", 404, "-32601"},
		{"unheard/of", meta, "2026-07-28", "unheard/of", 404, "-32601"},
	} {
		body := `{"jsonrpc":"2.0","id":7,"method":"` + c.method + `","params":{` + c.params + `}}`
		r := httptest.NewRequestWithContext(t.Context(), "POST", "http://localhost/mcp", strings.NewReader(body))
		r.Header = http.Header{
			"Authorization": {"Bearer secret"}, "Content-Type": {"application/json"}, "Mcp-Protocol-Version": {c.version}, "Mcp-Method": {c.header},
		}

		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)

		if got := w.Body.String(); w.Code != c.status || !strings.Contains(got, c.want) || !strings.Contains(got, `"id":7,`) {
			t.Errorf("%+v: %d %s", c, w.Code, got)
		}
	}
}

// TestInputRequestsAfterInitialize: a server that knows both versions may ask in a result although it was initialized.
func TestInputRequestsAfterInitialize(t *testing.T) {
	t.Parallel()

	c := dialogWith(t, scripted("both", `{"tools":{}}`, func(*jsonrpc.Message, func(string)) string {
		return `{"requestState":"second","inputRequests":{"a":{"method":"elicitation/create","params":{"message":"sure?"}}}}`
	}))
	c.ask("tools/call", `"name":"x",`+statelessMeta("{}"), `"resultType":"input_required"`, `"requestState":"second"`, "both asks: sure?")
}
