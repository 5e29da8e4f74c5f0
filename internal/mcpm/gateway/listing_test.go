package gateway_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

func listed(t *testing.T, s *mcp.ClientSession) string {
	t.Helper()

	tools, err := s.ListTools(within(t), nil)
	if err != nil {
		t.Fatal(err)
	}

	var names []string
	for _, tool := range tools.Tools {
		names = append(names, tool.Name)
	}

	return strings.Join(names, " ")
}

// TestSlowServer: the client gets the tools of the other servers immediately, and a notification when the slow one is ready.
func TestSlowServer(t *testing.T) {
	t.Parallel()

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}, Patience: 3 * time.Second}
	both := members(t, "one", "two")
	ready := make(chan struct{})
	open := both[1].Open
	both[1].Open = func(ctx context.Context) (*transport.Conn, error) {
		<-ready
		return open(ctx)
	}

	both = append(both, members(t, "hang")...)
	g.SetMembers(both)

	n := &told{}
	s := overLines(t, g, n)

	if got := listed(t, s); !strings.Contains(got, "one__echo") || strings.Contains(got, "two__") {
		t.Errorf("the tools are %s", got)
	}

	close(ready)
	eventually(t, "the client was told", func() bool { return n.tools.Load() == 1 })

	if got := listed(t, s); !strings.Contains(got, "one__echo") || !strings.Contains(got, "two__echo") {
		t.Errorf("the tools are %s", got)
	}
}

// TestServerAway: a server that is not ready yet has the tools of its last session, and one that failed is tried again.
func TestServerAway(t *testing.T) {
	t.Parallel()

	g := &gateway.Gateway{Version: "1", Log: testWriter{t}, Patience: 200 * time.Millisecond}
	list := members(t, "one", "two")

	var tries atomic.Int32

	open := list[0].Open
	list[0].Open = func(ctx context.Context) (*transport.Conn, error) {
		if tries.Add(1) < 2 {
			return nil, errors.New("the database is away")
		}

		return open(ctx)
	}
	list[1].Open = func(ctx context.Context) (*transport.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	list[1].Memory = remembering("before")

	g.SetMembers(list)

	n := &told{}
	s := overLines(t, g, n)

	if got := listed(t, s); got != "two__before" {
		t.Errorf("the tools are %s", got)
	}

	eventually(t, "the client was told", func() bool { return n.tools.Load() == 1 })

	if got := listed(t, s); !strings.Contains(got, "one__echo") || !strings.Contains(got, "two__before") {
		t.Errorf("the tools are %s", got)
	}
}
