package guard_test

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/guard"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// sdk connects a client and a server of the SDK through a guard. Both use the latest protocol, without initialize.
func sdk(t *testing.T, p *policy.Policy, client *mcp.ClientOptions) *mcp.ClientSession {
	t.Helper()

	fromGuard, toServer := io.Pipe()
	fromServer, toGuard := io.Pipe()
	s := mcp.NewServer(&mcp.Implementation{Name: "db", Version: "1"}, nil)
	mcp.AddTool(s, &mcp.Tool{Name: "add", Description: "Adds a row"}, func(context.Context, *mcp.CallToolRequest, struct{}) (*mcp.CallToolResult, any, error) {
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: "added"}}}, nil, nil
	})

	s.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, r mcp.Request) (mcp.Result, error) {
			if v, _ := r.GetParams().GetMeta()[mcp.MetaKeyProtocolVersion].(string); v < "2026-07-28" && !strings.HasPrefix(method, "notifications/") {
				t.Errorf("%s came without its protocol version", method)
			}

			return next(ctx, method, r)
		}
	})
	go func() { _ = s.Run(t.Context(), &mcp.IOTransport{Reader: fromGuard, Writer: toGuard}) }()

	dir := t.TempDir()
	c := guard.Config{Server: "@acme/db", Version: "1.0.0", Policy: p, Vault: &guard.Vault{}, Log: &audit.Log{Dir: filepath.Join(dir, "log")},
		Pins: pins.Open(filepath.Join(dir, "guard"), pins.Key{Server: "@acme/db", Version: "1.0.0"}, nil), Accept: "mcpm accept @acme/db"}

	t.Cleanup(func() { _ = c.Log.Close() })
	in, out := guard.New(c).Wrap(t.Context(), toServer, fromServer)

	session, err := mcp.NewClient(&mcp.Implementation{Name: "host", Version: "1"}, client).Connect(t.Context(), &mcp.IOTransport{Reader: out, Writer: in}, nil)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = session.Close() })

	return session
}

// TestNewestProtocol: a tool can be called before any list, in a session without initialize.
func TestNewestProtocol(t *testing.T) {
	s := sdk(t, policy.Default(), nil)
	if v := s.InitializeResult().ProtocolVersion; v < "2026-07-28" {
		t.Fatalf("they speak %s", v)
	}

	r, err := s.CallTool(t.Context(), &mcp.CallToolParams{Name: "add"})
	if err != nil || r.IsError || len(r.Content) == 0 {
		t.Fatalf("%+v %v", r, err)
	}
}

// TestAskInTheNewestProtocol: the guard asks the user through the result of the call, which the client repeats with the
// answer.
func TestAskInTheNewestProtocol(t *testing.T) {
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, ".mcpmrc"), []byte(`{"guard": {"*": {"tools": {"add": "ask"}}}}`), 0o600); err != nil {
		t.Fatal(err)
	}

	p, err := policy.Load(home, store.Project{Dir: t.TempDir()}, []core.Name{"acme/db"}, func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}

	asked, answer := "", &mcp.ElicitResult{Action: "decline"}

	s := sdk(t, p, &mcp.ClientOptions{ElicitationHandler: func(_ context.Context, r *mcp.ElicitRequest) (*mcp.ElicitResult, error) {
		asked = r.Params.Message
		return answer, nil
	}})
	if r, err := s.CallTool(t.Context(), &mcp.CallToolParams{Name: "add", Arguments: map[string]any{"b": 1, "a": "x"}}); err == nil {
		t.Errorf("declined: %+v", r)
	}

	if !strings.Contains(asked, "may the tool add of @acme/db be called?") {
		t.Errorf("the person was asked %q", asked)
	}

	answer = &mcp.ElicitResult{Action: "accept", Content: map[string]any{"allow": false}}

	if r, err := s.CallTool(t.Context(), &mcp.CallToolParams{Name: "add"}); err == nil {
		t.Errorf("not allowed: %+v", r)
	}

	answer.Content["allow"] = true

	for range 2 {
		asked = ""

		r, err := s.CallTool(t.Context(), &mcp.CallToolParams{Name: "add", Arguments: map[string]any{}})
		if err != nil || r.IsError || asked == "" {
			t.Errorf("allowed: %+v %v, asked %q", r, err, asked)
		}
	}

	for _, forged := range []string{"mcpm-guard-x-1", "mcpm-guard-"} {
		asked = ""

		r, err := s.CallTool(t.Context(), &mcp.CallToolParams{Name: "add", Arguments: map[string]any{}, RequestState: forged,
			InputResponses: mcp.InputResponseMap{"mcpm-guard": &mcp.ElicitResult{Action: "accept", Content: map[string]any{"allow": true}}}})
		if asked == "" {
			t.Errorf("with the state %s nobody was asked: %+v %v", forged, r, err)
		}
	}

	without := sdk(t, p, nil)
	if r, err := without.CallTool(t.Context(), &mcp.CallToolParams{Name: "add"}); err == nil || !strings.Contains(err.Error(), "cannot ask") {
		t.Errorf("a client that cannot ask: %+v %v", r, err)
	}
}

// TestOlderServer: if a server refuses the latest protocol, client and guard use initialize once.
func TestOlderServer(t *testing.T) {
	r := newRig(t, t.TempDir(), tools(query))
	r.ask(`{"jsonrpc":"2.0","id":1,"method":"server/discover","params":{"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28"}}}`)
	r.ask(`{"jsonrpc":"2.0","id":2,"method":"initialize","params":{"protocolVersion":"2025-11-25","capabilities":{},"clientInfo":{"name":"c","version":"1"}}}`)

	if got := r.ask(callOf(3, "query", "{}")); !strings.Contains(got, "done") {
		t.Error(got)
	}

	if !r.reached(`"method":"tools/list","params":{}`) {
		t.Errorf("the server got %q", r.seen)
	}
}

// TestSubscription: a client of the newest protocol learns that the user accepted a tool, with the request that subscribed.
func TestSubscription(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		newRig(t, dir, tools(query)).ask(listTools)

		r := newRig(t, dir, func(method string, id json.RawMessage, line string) []string {
			if method == "subscriptions/listen" {
				return nil
			}

			return tools(queryEvil)(method, id, line)
		})

		const meta = `"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28"}`

		r.send(`{"jsonrpc":"2.0","id":"l1","method":"subscriptions/listen","params":{"notifications":{"toolsListChanged":true},` + meta + `}}`)

		if got := r.ask(`{"jsonrpc":"2.0","id":2,"method":"tools/list","params":{` + meta + `}}`); strings.Contains(got, "query") {
			t.Fatalf("the changed tool is listed: %s", got)
		}

		k := pins.Open(filepath.Join(dir, "guard"), pins.Key{Server: "@acme/db", Version: "1.0.0"}, nil)

		f, err := k.Read()
		if err != nil {
			t.Fatal(err)
		}

		if _, err := k.Accept(map[string]string{"query": f.Waiting["query"].Digest}, false, time.Now()); err != nil {
			t.Fatal(err)
		}

		if got := r.next(); !strings.Contains(got, `"io.modelcontextprotocol/subscriptionId":"l1"`) {
			t.Errorf("the client got %s", got)
		}
	})
}
