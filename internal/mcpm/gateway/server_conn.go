package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// serverConn is a connection to a running server.
type serverConn struct {
	conn   *transport.Conn
	meta   map[string]any // meta is sent with each request to servers without initialize.
	out    chan []byte
	closed chan struct{}

	mu       sync.Mutex
	next     int64
	pending  map[int64]*pendingCall
	ended    bool
	cause    error // cause says why the connection ended. It is set before closed is closed.
	lastUsed time.Time
}

// pendingCall is a request to a server without a response.
type pendingCall struct {
	id       int64
	clientID json.RawMessage // clientID is the request of the client that it belongs to, or nil.
	token    json.RawMessage // token is the progress token.
	answer   func(*jsonrpc.Message)
}

var errStopped = errors.New("the server was stopped")

// causeOf explains the error with which the output of a server ended.
func causeOf(c *transport.Conn, err error) error {
	if !errors.Is(err, io.EOF) {
		return c.Explain(err.Error())
	}

	if exit := c.Exit(); exit != "" {
		return c.Explain(exit)
	}

	return errStopped
}

// write sends messages to the server in order.
func (r *serverConn) write() {
	for {
		select {
		case line := <-r.out:
			if _, err := r.conn.In.Write(append(line, '\n')); err != nil {
				return // The reading side notices the end.
			}
		case <-r.closed:
			return
		}
	}
}

// send queues a message. It fails if the server does not read its input.
func (r *serverConn) send(m *jsonrpc.Message) error {
	r.touch()

	select {
	case <-r.closed:
		return r.cause
	default:
	}

	select {
	case r.out <- m.Line():
		return nil
	default:
		return errors.New("it does not read its input")
	}
}

// sendRequest sends a request. c.answer is called once, with nil if the server ends first.
func (r *serverConn) sendRequest(method string, params json.RawMessage, c *pendingCall) (int64, error) {
	r.mu.Lock()
	if r.ended {
		r.mu.Unlock()
		return 0, r.cause
	}

	r.next++
	c.id = r.next
	r.pending[c.id] = c
	r.mu.Unlock()

	if r.meta != nil {
		params = withMeta(params, r.meta)
	}

	err := r.send(&jsonrpc.Message{ID: json.RawMessage(strconv.FormatInt(c.id, 10)), Method: method, Params: params})
	if err != nil && r.takePending(c.id) == nil {
		return c.id, nil
	}

	return c.id, err
}

// call sends a request and waits for its response.
func (r *serverConn) call(ctx context.Context, method string, params json.RawMessage) (*jsonrpc.Message, error) {
	done, begun := make(chan *jsonrpc.Message, 1), time.Now()

	id, err := r.sendRequest(method, params, &pendingCall{answer: func(m *jsonrpc.Message) { done <- m }})
	if err != nil {
		return nil, err
	}

	select {
	case m := <-done:
		if m == nil {
			return nil, r.cause
		}

		return m, nil
	case <-ctx.Done():
		r.takePending(id)
		return nil, r.conn.Explain(fmt.Sprintf("the server did not answer %s within %s", method, time.Since(begun).Round(time.Second)))
	}
}

// handleResponse passes a response to the caller.
func (r *serverConn) handleResponse(m *jsonrpc.Message) {
	id, err := strconv.ParseInt(string(m.ID), 10, 64)
	if err != nil {
		return
	}

	if c := r.takePending(id); c != nil {
		c.answer(m)
	}
}

// takePending removes and returns a pending request, or nil.
func (r *serverConn) takePending(id int64) *pendingCall {
	r.mu.Lock()
	defer r.mu.Unlock()

	c := r.pending[id]
	delete(r.pending, id)

	return c
}

// end answers all pending requests with nil.
func (r *serverConn) end(cause error) {
	r.mu.Lock()
	if r.ended {
		r.mu.Unlock()
		return
	}

	r.ended, r.cause = true, cause
	waiting := r.pending
	r.pending = nil
	close(r.closed)
	r.mu.Unlock()

	for _, c := range waiting {
		c.answer(nil)
	}
}

func (r *serverConn) stop() { r.end(errStopped); r.conn.Stop() }

func (r *serverConn) isClosed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	return r.ended
}

func (r *serverConn) touch() {
	r.mu.Lock()
	r.lastUsed = time.Now()
	r.mu.Unlock()
}

// idle reports whether the server has had no messages for a time and has no pending requests.
func (r *serverConn) idle(d time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	return len(r.pending) == 0 && time.Since(r.lastUsed) > d
}

// latestRequest returns the newest request of the client that the server is working on, or nil. Messages of the server
// without a request probably belong to it.
func (r *serverConn) latestRequest() json.RawMessage {
	r.mu.Lock()
	defer r.mu.Unlock()

	var newest *pendingCall
	for _, c := range r.pending {
		if c.clientID != nil && (newest == nil || c.id > newest.id) {
			newest = c
		}
	}

	if newest == nil {
		return nil
	}

	return newest.clientID
}

// requestOfToken returns the request with a progress token.
func (r *serverConn) requestOfToken(token json.RawMessage) json.RawMessage {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, c := range r.pending {
		if c.token != nil && string(c.token) == string(token) {
			return c.clientID
		}
	}

	return nil
}
