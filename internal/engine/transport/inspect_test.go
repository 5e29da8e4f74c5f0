package transport_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

func TestInspect(t *testing.T) {
	web := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return newServer() }, nil))
	defer web.Close()

	sse := httptest.NewServer(mcp.NewSSEHandler(func(*http.Request) *mcp.Server { return newServer() }, nil))
	defer sse.Close()

	for name, s := range map[string]*transport.Server{
		"local": self("mcp"), "prints beside the protocol": self("chatty"),
		"listens": listening(t), "streamable": {URL: web.URL}, "sse": {URL: sse.URL, Transport: "sse"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()

			r, err := transport.Inspect(ctx, s, nil, "test", "1")
			if err != nil {
				t.Fatal(err)
			}

			var got []string
			for _, c := range r.Capabilities {
				got = append(got, fmt.Sprintf("%s %s: %s", c.Type, c.Name, c.Description))
			}

			want := []string{"tool add: Add two numbers", "tool slow: Answer late, with progress", "resource pi: The number", "prompt ask: Ask for a sum"}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}

			if r.Name != "calc" || r.Version != "1.2.3" || r.Protocol == "" {
				t.Errorf("%+v", r)
			}
		})
	}
}

// listening is a local server on a port.
func listening(t *testing.T) *transport.Server {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	s := self("listen")
	s.URL, s.Env = "http://"+l.Addr().String(), append(s.Env, "TEST_ADDR="+l.Addr().String())

	return s
}

func TestInspectFails(t *testing.T) {
	_, err := transport.Inspect(t.Context(), self("mute"), nil, "test", "1")

	e, ok := err.(*core.Error)
	if !ok || e.Kind != core.Unavailable || len(e.Issues) != 1 || e.Issues[0].Message != "cannot open the database" {
		t.Errorf("%#v", err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()

	if _, err := transport.Inspect(ctx, self("wait"), nil, "test", "1"); err == nil || core.KindOf(err) != core.Unavailable {
		t.Errorf("%v", err)
	}
}

// TestInspectEndsIfTheServerStopsReading has a request whose answer does not fit into the pipe.
func TestInspectEndsIfTheServerStopsReading(t *testing.T) {
	t.Parallel()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var rescue *time.Timer

	s := self("asks and never reads")
	s.Opened = func(c *transport.Conn) {
		c.In = cancelAtLargeWrite{c.In, cancel}
		rescue = time.AfterFunc(time.Minute, c.Kill)
	}

	if _, err := transport.Inspect(ctx, s, nil, "test", "1"); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}

	if !rescue.Stop() {
		t.Error("Inspect waited for the server")
	}
}

type cancelAtLargeWrite struct {
	io.WriteCloser
	cancel func()
}

func (w cancelAtLargeWrite) Write(p []byte) (int, error) {
	if len(p) > 1<<20 {
		w.cancel()
	}

	return w.WriteCloser.Write(p)
}
