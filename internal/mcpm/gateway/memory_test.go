package gateway_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// memory is a Memory for one kind of client.
type memory struct {
	lists  sync.Map
	missed atomic.Bool
	known  []string
}

// remembering returns the memory of a server that had one tool and no instructions.
func remembering(tool string) *memory {
	m := &memory{}
	m.lists.Store("initialize", gateway.List{Items: []json.RawMessage{}})
	m.lists.Store("tools/list", gateway.List{Items: []json.RawMessage{json.RawMessage(`{"name":"` + tool + `","inputSchema":{"type":"object"}}`)}})

	return m
}

func (m *memory) Recall(_ json.RawMessage, method string) gateway.List {
	if list, ok := m.lists.Load(method); ok {
		return list.(gateway.List)
	}

	if m.missed.Load() {
		return gateway.List{Items: []json.RawMessage{}}
	}

	return gateway.List{}
}

func (m *memory) Record(_ json.RawMessage, lists map[string]gateway.List) {
	for method, list := range lists {
		m.lists.Store(method, list)
	}
}

func (m *memory) KnownTools() []string { return m.known }

func (m *memory) Missed() { m.missed.Store(true) }

// gated makes a member start only when the returned function is called.
func gated(m *gateway.Member) (start func()) {
	ready, open := make(chan struct{}), m.Open
	m.Open = func(ctx context.Context) (*transport.Conn, error) {
		select {
		case <-ready:
			return open(ctx)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}

	return func() { close(ready) }
}

// TestRememberedLists: a gateway that would wait for an hour answers while no server has started, also for a server
// that never answered before, and corrects the list later.
func TestRememberedLists(t *testing.T) {
	t.Parallel()

	list := members(t, "one", "hang")
	list[0].Memory, list[1].Memory = remembering("before"), &memory{}
	start := gated(&list[0])

	first := &gateway.Gateway{Version: "1", Patience: time.Millisecond}
	first.SetMembers(list[1:])
	overLines(t, first, &told{})

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}, Patience: time.Hour}
	g.SetMembers(list)

	n := &told{}
	s := overLines(t, g, n)

	if got := listed(t, s); got != "one__before" {
		t.Errorf("the tools are %s", got)
	}

	start()
	eventually(t, "the client was told", func() bool { return n.tools.Load() == 1 })

	if got := listed(t, s); !strings.Contains(got, "one__echo") || strings.Contains(got, "before") {
		t.Errorf("the tools are %s", got)
	}
}

// counted gives a member a memory, and counts its starts.
func counted(m *gateway.Member) *atomic.Int32 {
	starts := new(atomic.Int32)
	open := m.Open

	m.Memory = &memory{}
	m.Open = func(ctx context.Context) (*transport.Conn, error) {
		starts.Add(1)
		return open(ctx)
	}

	return starts
}

var allLists = []string{"tools/list", "prompts/list", "resources/list", "resources/templates/list", "skills/list"}

func TestFurtherConnectionsStartNothingForLists(t *testing.T) {
	t.Parallel()

	list := append(members(t, "one"), skilled("two", `{}`, "skill://report"))
	one := counted(&list[0])
	two := counted(&list[1])

	g := &gateway.Gateway{Version: "1", Patience: time.Minute}
	g.SetMembers(list)

	connect := func() *dialog {
		c := dialogOn(t, g)
		c.ask("initialize", `"protocolVersion":"2025-11-25"`, "io.modelcontextprotocol/skills")

		return c
	}

	connect().ask("tools/list", "", "one__echo")

	for _, m := range list {
		for _, method := range allLists {
			eventually(t, m.Name+" has given "+method, func() bool { return m.Memory.Recall(nil, method).Current })
		}
	}

	for range 3 {
		c := connect()
		for i, want := range []string{"one__echo", "one__greet", "one://own", "one://t/{x}", "skill://two/report/SKILL.md"} {
			c.ask(allLists[i], "", want)
		}

		c.ask("tools/call", `"name":"invented"`, "no server has")
	}

	connect().ask("tools/call", `"name":"one__echo","arguments":{"text":"hi"}`, "one hi")

	if one.Load() != 2 || two.Load() != 1 {
		t.Errorf("the servers started %d and %d times, want 2 and 1", one.Load(), two.Load())
	}
}

func TestFirstCallCorrectsRememberedLists(t *testing.T) {
	t.Parallel()

	known := remembering("before")
	known.lists.Store("tools/list", gateway.List{Items: known.Recall(nil, "tools/list").Items, Current: true})

	list := members(t, "one")
	list[0].Memory = known

	g := &gateway.Gateway{Version: "1", Patience: time.Minute}
	g.SetMembers(list)

	n := &told{}
	s := overLines(t, g, n)

	if got := listed(t, s); got != "before" {
		t.Errorf("the tools are %s", got)
	}

	call(t, s, "grow", "")
	eventually(t, "the client was told", func() bool { return n.tools.Load() > 0 })
	eventually(t, "the list has the new tool", func() bool { return strings.Contains(listed(t, s), "grown") })

	if known.Recall(nil, "tools/list").Current {
		t.Error("the next connection would get a tool that only this process has")
	}
}

// TestCallWaitsForSecrets: no call is passed on before the secrets of the other servers are known, which need not start for that.
func TestCallWaitsForSecrets(t *testing.T) {
	t.Parallel()

	var loaded atomic.Bool

	list := members(t, "one", "two")
	list[0].Memory = remembering("echo")
	starts := counted(&list[1])
	list[1].Memory = remembering("echo")
	list[1].LoadSecrets = func() {
		time.Sleep(200 * time.Millisecond)
		loaded.Store(true)
	}

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}, Patience: time.Hour}
	g.SetMembers(list)

	got := call(t, overLines(t, g, &told{}), "one__echo", "hi")
	if got != "one hi" || !loaded.Load() || starts.Load() != 0 {
		t.Errorf("%s; the other server's secrets were loaded: %v, and it started %d times", got, loaded.Load(), starts.Load())
	}
}

// TestCauses: errors name the server and say why it failed.
func TestCauses(t *testing.T) {
	t.Parallel()

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}}
	g.SetMembers(members(t, "one", "broken"))
	s := overLines(t, g, &told{})

	for tool, want := range map[string]string{
		"broken__x": "@acme/broken: it ended with exit code 3 (stderr: cannot open the database)",
		"one__die":  "@acme/one: it ended with exit code 4. The request may have taken effect",
	} {
		if got := call(t, s, tool, ""); !strings.Contains(got, want) {
			t.Errorf("%s: %s", tool, got)
		}
	}

	g = &gateway.Gateway{Version: "1", Patience: time.Millisecond, CallWait: 100 * time.Millisecond}
	g.SetMembers(members(t, "hang"))

	if got := call(t, overLines(t, g, &told{}), "hang__x", ""); !strings.Contains(got, "@acme/hang: the server has not started after 100ms") {
		t.Error(got)
	}
}

// TestQuestionsNameTheServer: the application only knows the gateway.
func TestQuestionsNameTheServer(t *testing.T) {
	t.Parallel()

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}}
	g.SetMembers(members(t, "one", "two"))

	n := &told{}
	s := overLines(t, g, n)

	if _, err := s.CallTool(within(t), &mcp.CallToolParams{Name: "two__ask", Arguments: map[string]any{"text": ""}}); err != nil {
		t.Fatal(err)
	}

	if got := n.question.Load(); got != "@acme/two asks: sure?" {
		t.Errorf("the user was asked %q", got)
	}
}
