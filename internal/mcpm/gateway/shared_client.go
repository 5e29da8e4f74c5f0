package gateway

import (
	"bufio"
	"encoding/json"
	"io"
	"sync"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// sharedClient is a session of a shared server.
type sharedClient struct {
	server *sharedServer
	lines  chan []byte
	closed chan struct{}
	over   sync.Once
}

// readLoop handles the messages of the session until it ends.
func (g *sharedClient) readLoop(from *io.PipeReader) {
	br := bufio.NewReaderSize(from, 64<<10)
	for {
		line, err := readLine(br)
		if err != nil {
			break
		}

		if m, err := jsonrpc.Decode(line); err == nil {
			g.server.handleClient(g, m)
		}
	}

	_ = from.CloseWithError(errSessionEnded)

	g.server.leave(g)
}

// writeLoop sends messages to the session until it or the server ends.
func (g *sharedClient) writeLoop(to *io.PipeWriter) {
	defer to.Close()

	for {
		select {
		case line := <-g.lines:
			if _, err := to.Write(append(line, '\n')); err != nil {
				return
			}
		case <-g.closed:
			for {
				select {
				case line := <-g.lines:
					if _, err := to.Write(append(line, '\n')); err != nil {
						return
					}
				default:
					return
				}
			}
		}
	}
}

// queue queues a message for the session. If the session does not read, it is disconnected.
func (g *sharedClient) queue(m *jsonrpc.Message) {
	select {
	case g.lines <- m.Line():
	case <-g.closed:
	default:
		go g.server.leave(g)
	}
}

// handleClient handles a message of a session.
func (x *sharedServer) handleClient(g *sharedClient, m *jsonrpc.Message) {
	switch {
	case m.Method == "notifications/cancelled":
		x.cancel(g, m)
	case m.IsResponse():
		x.answer(g, m)
	case !m.IsRequest(): // Other notifications are dropped, since the server is already initialized.
	case m.Method == "initialize":
		g.queue(&jsonrpc.Message{ID: m.ID, Result: x.greeting.Result, Error: x.greeting.Error})
	case m.Method == "server/discover" && errorOf(x.greeting) == nil:
		g.queue(&jsonrpc.Message{ID: m.ID, Error: jsonrpc.Encode(rpcErrorf(jsonrpc.MethodNotFound, "the server is initialized"))})
	case !x.updateSubscription(g, m):
		g.queue(&jsonrpc.Message{ID: m.ID, Result: json.RawMessage("{}")})
	default:
		a := pendingRequest{client: g, id: m.ID, isCall: takesInput(m.Method), token: metaOf(m.Params)["progressToken"]}
		if err := x.sendRequest(a, m.Method, m.Params); err != nil {
			g.queue(&jsonrpc.Message{ID: m.ID, Error: jsonrpc.Encode(rpcErrorf(jsonrpc.InternalError, "%v", err))})
		}
	}
}

// updateSubscription updates the subscribers of a resource, and reports whether the server must get the request.
func (x *sharedServer) updateSubscription(g *sharedClient, m *jsonrpc.Message) bool {
	if m.Method != "resources/subscribe" && m.Method != "resources/unsubscribe" {
		return true
	}

	var p struct {
		URI string `json:"uri"`
	}
	if json.Unmarshal(m.Params, &p) != nil {
		return true // The server reports the error.
	}

	x.mu.Lock()
	defer x.mu.Unlock()

	by := x.subscribers[p.URI]
	if m.Method == "resources/unsubscribe" {
		delete(by, g)

		if len(by) > 0 {
			return false
		}

		delete(x.subscribers, p.URI)

		return true
	}

	if by == nil {
		by = map[*sharedClient]bool{}
		x.subscribers[p.URI] = by
	}

	by[g] = true

	return len(by) == 1
}

// cancel forwards the cancellation of a request, with the ID that the server knows.
func (x *sharedServer) cancel(g *sharedClient, m *jsonrpc.Message) {
	var p struct {
		ID json.RawMessage `json:"requestId"`
	}
	if json.Unmarshal(m.Params, &p) != nil {
		return
	}

	x.mu.Lock()
	found := int64(0)

	for id, a := range x.pending {
		if a.client == g && string(a.id) == string(p.ID) {
			found = id
			delete(x.pending, id)
		}
	}
	x.mu.Unlock()

	if found > 0 {
		_ = x.send(&jsonrpc.Message{Method: m.Method, Params: withField(m.Params, "requestId", found)})
	}
}
