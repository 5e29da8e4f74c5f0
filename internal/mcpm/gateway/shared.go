package gateway

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"strconv"
	"sync"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// Shared is a server that several sessions use. It starts with the first session and ends with the last. It gets
// requests with new IDs, as if from a single client. Notifications of the server go to all sessions. It can only ask a
// question while exactly one call is open, since it cannot say which client it means.
type Shared struct {
	Version string // Version is the version of the gateway.

	// Open starts or reaches the server.
	Open func() (*transport.Conn, error)

	mu     sync.Mutex // mu is held while the server starts.
	server *sharedServer
}

// sharedServer is a running server of several sessions.
type sharedServer struct {
	conn     *transport.Conn
	out      chan []byte
	greeting *jsonrpc.Message // greeting is the response to initialize. A server that rejects it may be stateless.

	over    sync.Once
	closed  chan struct{}
	stopped chan struct{} // stopped is closed when the server has exited.

	mu          sync.Mutex
	ended       bool
	cause       error // cause says why the connection ended. It is set before closed is closed.
	next        int64
	pending     map[int64]pendingRequest
	clients     map[*sharedClient]bool
	questions   map[string]*sharedClient          // questions has the session that was asked, by the ID of the server's request.
	subscribers map[string]map[*sharedClient]bool // subscribers is indexed by resource URI.
}

// pendingRequest is a request that the server has not answered.
type pendingRequest struct {
	client    *sharedClient // client is nil for requests of the gateway.
	id        json.RawMessage
	isCall    bool
	token     json.RawMessage // token is the progress token of the session.
	initReply chan *jsonrpc.Message
}

var errSessionEnded = errors.New("the session ended")

// Join returns a connection of a session to the server, and starts the server if necessary. ctx limits the start.
func (s *Shared) Join(ctx context.Context) (*transport.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.server != nil {
		if c := s.server.join(); c != nil {
			return c, nil
		}
	}

	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()

	run, err := s.start(ctx)
	if err != nil {
		return nil, err
	}

	c := run.join()
	if c == nil {
		return nil, run.cause
	}

	s.server = run

	return c, nil
}

func (s *Shared) start(ctx context.Context) (*sharedServer, error) {
	conn, err := s.Open()
	if err != nil {
		return nil, err
	}

	x := &sharedServer{
		conn:        conn,
		out:         make(chan []byte, maxQueued),
		closed:      make(chan struct{}),
		stopped:     make(chan struct{}),
		pending:     map[int64]pendingRequest{},
		clients:     map[*sharedClient]bool{},
		questions:   map[string]*sharedClient{},
		subscribers: map[string]map[*sharedClient]bool{},
	}
	go x.write()
	go x.read()

	params := jsonrpc.Encode(map[string]any{
		"protocolVersion": versions[0], "capabilities": questionsOfClient(ctx), "clientInfo": map[string]string{"name": "mcpm-gateway", "version": s.Version},
	})
	answered := make(chan *jsonrpc.Message, 1)

	err = x.sendRequest(pendingRequest{initReply: answered}, "initialize", params)
	if err == nil {
		select {
		case m := <-answered:
			x.greeting = m
			if m == nil {
				err = x.cause
			}
		case <-ctx.Done():
			err = conn.Explain(fmt.Sprintf("the server did not answer initialize within %s", startTime))
		}
	}

	if err == nil && errorOf(x.greeting) == nil {
		err = x.send(&jsonrpc.Message{Method: "notifications/initialized"})
	}

	if err != nil {
		x.end(errStopped)
		return nil, err
	}

	return x, nil
}

// join adds a session, or returns nil if the server has ended.
func (x *sharedServer) join() *transport.Conn {
	g := &sharedClient{server: x, lines: make(chan []byte, maxQueued), closed: make(chan struct{})}
	x.mu.Lock()
	if x.ended {
		x.mu.Unlock()
		return nil
	}

	x.clients[g] = true
	x.mu.Unlock()

	fromSession, in := io.Pipe()
	out, toSession := io.Pipe()

	go g.readLoop(fromSession)
	go g.writeLoop(toSession)

	return x.conn.Branch(in, out, func() {
		_ = in.Close()

		x.leave(g)

		_ = out.Close()

		select {
		case <-x.closed:
			<-x.stopped
		default: // Other sessions use the server.
		}
	})
}

// leave removes a session. It cancels the session's requests and subscriptions, and stops the server after the last
// session.
func (x *sharedServer) leave(g *sharedClient) {
	g.over.Do(func() { close(g.closed) })
	x.mu.Lock()
	there := x.clients[g]
	delete(x.clients, g)
	maps.DeleteFunc(x.questions, func(_ string, asked *sharedClient) bool { return asked == g })

	var ids []int64

	for id, a := range x.pending {
		if a.client == g {
			ids = append(ids, id)
			delete(x.pending, id)
		}
	}

	var unwatched []string

	for uri, by := range x.subscribers {
		delete(by, g)

		if len(by) == 0 {
			unwatched = append(unwatched, uri)
			delete(x.subscribers, uri)
		}
	}

	last := len(x.clients) == 0
	x.mu.Unlock()

	if !there {
		return
	}

	if last {
		x.end(errStopped)
		return
	}

	for _, id := range ids {
		_ = x.send(&jsonrpc.Message{Method: "notifications/cancelled", Params: jsonrpc.Encode(map[string]any{"requestId": id})})
	}

	for _, uri := range unwatched {
		_ = x.sendRequest(pendingRequest{}, "resources/unsubscribe", jsonrpc.Encode(map[string]string{"uri": uri}))
	}
}

// sendRequest sends a request with a new ID, which is also its progress token.
func (x *sharedServer) sendRequest(a pendingRequest, method string, params json.RawMessage) error {
	x.mu.Lock()
	if x.ended {
		x.mu.Unlock()
		return x.cause
	}

	x.next++
	id := x.next
	x.pending[id] = a
	x.mu.Unlock()

	if a.token != nil {
		params = withMeta(params, func(meta object) { meta["progressToken"] = jsonrpc.Encode(id) })
	}

	err := x.send(&jsonrpc.Message{ID: json.RawMessage(strconv.FormatInt(id, 10)), Method: method, Params: params})
	if err != nil {
		x.mu.Lock()
		delete(x.pending, id)
		x.mu.Unlock()
	}

	return err
}

func (x *sharedServer) send(m *jsonrpc.Message) error {
	select {
	case <-x.closed:
		return x.cause
	default:
	}

	select {
	case x.out <- m.Line():
		return nil
	default:
		return errors.New("it does not read its input")
	}
}

func (x *sharedServer) write() {
	for {
		select {
		case line := <-x.out:
			if _, err := x.conn.In.Write(append(line, '\n')); err != nil {
				return // The server has ended, which read handles.
			}
		case <-x.closed:
			return
		}
	}
}

// read handles the messages of the server until it ends.
func (x *sharedServer) read() {
	br := bufio.NewReaderSize(x.conn.Out, 64<<10)
	for {
		line, err := readLine(br)
		if err != nil {
			x.end(causeOf(x.conn, err))
			return
		}

		for _, m := range serverMessages(line) {
			switch {
			case m.IsResponse():
				x.handleResponse(m)
			case m.IsNotification():
				x.handleNotification(m)
			case m.Method == "ping":
				_ = x.send(&jsonrpc.Message{ID: m.ID, Result: json.RawMessage("{}")})
			default:
				x.ask(m)
			}
		}
	}
}

func (x *sharedServer) handleResponse(m *jsonrpc.Message) {
	id, err := strconv.ParseInt(string(m.ID), 10, 64)
	if err != nil {
		return
	}

	x.mu.Lock()
	a, open := x.pending[id]
	delete(x.pending, id)
	x.mu.Unlock()

	switch {
	case !open:
	case a.initReply != nil:
		a.initReply <- m
	case a.client != nil:
		m.ID = a.id
		a.client.queue(m)
	}
}

// handleNotification forwards progress to the session with the request, resource updates to subscribers, and other
// notifications to all sessions.
func (x *sharedServer) handleNotification(m *jsonrpc.Message) {
	var p struct {
		Token json.RawMessage `json:"progressToken"`
		URI   string          `json:"uri"`
	}

	_ = json.Unmarshal(m.Params, &p)

	var to []*sharedClient

	x.mu.Lock()
	stream, _ := strconv.ParseInt(string(metaOf(m.Params)[jsonrpc.MetaSubscription]), 10, 64)

	a := x.pending[stream]
	switch {
	case stream != 0:
		if a.client != nil {
			m.Params = withMeta(m.Params, func(meta object) { meta[jsonrpc.MetaSubscription] = a.id })
			to = []*sharedClient{a.client}
		}
	case m.Method == "notifications/progress":
		id, _ := strconv.ParseInt(string(p.Token), 10, 64)
		if a := x.pending[id]; a.client != nil && a.token != nil {
			m.Params = withField(m.Params, "progressToken", a.token)
			to = []*sharedClient{a.client}
		}
	case m.Method == "notifications/resources/updated":
		for g := range x.subscribers[p.URI] {
			to = append(to, g)
		}
	default:
		for g := range x.clients {
			to = append(to, g)
		}
	}
	x.mu.Unlock()

	for _, g := range to {
		g.queue(m)
	}
}

// end stops the server and closes the connections of all sessions.
func (x *sharedServer) end(cause error) {
	x.over.Do(func() {
		x.mu.Lock()
		x.ended = true
		x.cause = cause
		guests := x.clients
		pending := x.pending
		x.clients = map[*sharedClient]bool{}
		x.pending = map[int64]pendingRequest{}
		close(x.closed)
		x.mu.Unlock()

		for _, a := range pending {
			if a.initReply != nil {
				a.initReply <- nil
			}
		}

		for g := range guests {
			g.over.Do(func() { close(g.closed) })
		}

		go func() { // Stop runs in a goroutine, because end may be called by the one that reads the server's output.
			x.conn.Stop()
			close(x.stopped)
		}()
	})
}
