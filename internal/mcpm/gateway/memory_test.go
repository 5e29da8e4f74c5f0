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
}

// remembering returns the memory of a server that had one tool and no instructions.
func remembering(tool string) *memory {
	m := &memory{}
	m.Record(nil, "initialize", []json.RawMessage{})
	m.Record(nil, "tools/list", []json.RawMessage{json.RawMessage(`{"name":"` + tool + `","inputSchema":{"type":"object"}}`)})

	return m
}

func (m *memory) Recall(_ json.RawMessage, method string) []json.RawMessage {
	if items, ok := m.lists.Load(method); ok {
		return items.([]json.RawMessage)
	}

	if m.missed.Load() {
		return []json.RawMessage{}
	}

	return nil
}

func (m *memory) Record(_ json.RawMessage, method string, items []json.RawMessage) {
	m.lists.Store(method, items)
}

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

// TestCallWaitsForSecrets: no call is passed on before the other servers are opened, which is when their secrets become
// known.
func TestCallWaitsForSecrets(t *testing.T) {
	t.Parallel()

	list := members(t, "one", "two")
	list[0].Memory, list[1].Memory = remembering("echo"), remembering("echo")
	start := gated(&list[1])

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}, Patience: time.Hour}
	g.SetMembers(list)

	n := &told{}
	s := overLines(t, g, n)
	listed(t, s)
	eventually(t, "the first server runs", func() bool { return n.tools.Load() == 1 })

	var started atomic.Bool

	time.AfterFunc(200*time.Millisecond, func() { started.Store(true); start() })

	if got := call(t, s, "one__echo", "hi"); got != "one hi" || !started.Load() {
		t.Errorf("%s; the other server was opened: %v", got, started.Load())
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
