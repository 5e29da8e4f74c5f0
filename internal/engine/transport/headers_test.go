package transport_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// newest is a server of the protocol of 2026-07-28, which compares headers with messages.
func newest(canceled chan<- struct{}) http.Handler {
	s := mcp.NewServer(&mcp.Implementation{Name: "s", Version: "1"}, nil)
	read := func(_ context.Context, r *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: string(r.Params.Arguments)}}}, nil
	}
	schema := map[string]any{"type": "object", "properties": map[string]any{
		"region": map[string]any{"type": "string", "x-mcp-header": "Region"},
		"where":  map[string]any{"type": "object", "properties": map[string]any{"n": map[string]any{"type": "integer", "x-mcp-header": "Number"}}},
	}}
	s.AddTool(&mcp.Tool{Name: "find", InputSchema: schema}, read)
	s.AddTool(&mcp.Tool{Name: "wait", InputSchema: map[string]any{"type": "object"}},
		func(ctx context.Context, _ *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			select {
			case <-ctx.Done():
				close(canceled)
			case <-time.After(10 * time.Second):
			}

			return &mcp.CallToolResult{}, nil
		})
	s.AddResource(&mcp.Resource{Name: "r", URI: "notes://Grüße"}, func(_ context.Context, r *mcp.ReadResourceRequest) (*mcp.ReadResourceResult, error) {
		return &mcp.ReadResourceResult{Contents: []*mcp.ResourceContents{{URI: r.Params.URI, Text: "hello"}}}, nil
	})

	return mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return s },
		&mcp.StreamableHTTPOptions{Stateless: true, PropagateRequestCancellation: true})
}

// TestNewestProtocol: arguments and names with all letters arrive, and closing a stream cancels a call.
func TestNewestProtocol(t *testing.T) {
	canceled := make(chan struct{})

	web := httptest.NewServer(newest(canceled))
	t.Cleanup(web.Close)

	session := connect(t, &transport.Server{URL: web.URL}, nil)

	if v := session.InitializeResult().ProtocolVersion; v < "2026-07-28" {
		t.Fatalf("the protocol is %s", v)
	}

	if _, err := session.ListTools(t.Context(), nil); err != nil {
		t.Fatal(err)
	}

	for _, region := range []string{"eu", "Österreich", " space ", "=?base64?eA==?=", "a\nb", ""} {
		res, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: "find", Arguments: map[string]any{"region": region, "where": map[string]any{"n": 7}}})
		if err != nil || len(res.Content) != 1 || !strings.Contains(fmt.Sprint(res.Content[0].(*mcp.TextContent).Text), `"n":7`) {
			t.Errorf("%q: %v, %v", region, res, err)
		}
	}

	if res, err := session.ReadResource(t.Context(), &mcp.ReadResourceParams{URI: "notes://Grüße"}); err != nil || res.Contents[0].Text != "hello" {
		t.Errorf("%v, %v", res, err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()

	if _, err := session.CallTool(ctx, &mcp.CallToolParams{Name: "wait"}); err == nil {
		t.Error("the canceled call has a result")
	}

	select {
	case <-canceled:
	case <-time.After(5 * time.Second):
		t.Error("the server did not notice that the call was canceled")
	}
}
