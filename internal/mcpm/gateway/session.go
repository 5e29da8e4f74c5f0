package gateway

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// versions are the supported versions of MCP, newest first. Messages are forwarded unchanged, whatever differs between
// them.
var versions = []string{"2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"}

// agreed returns the version to use with a client: the one it asks for, or else the next older one.
func agreed(asked string) string {
	for _, v := range versions {
		if v <= asked {
			return v
		}
	}

	return versions[0]
}

// outgoing is a message for the client.
type outgoing struct {
	line    []byte
	related json.RawMessage // related is the ID of the client's request that it belongs to, or nil.
	last    bool            // last marks the response to that request.
}

// session is one client with its own servers.
type session struct {
	g      *Gateway
	ctx    context.Context
	cancel context.CancelFunc
	send   func(outgoing)
	starts chan struct{} // starts has a value for each server that is starting.

	mu             sync.Mutex
	initParams     json.RawMessage // initParams  has the params of the client's initialize.
	greeting       json.RawMessage // greeting is the ID of its initialize, until that is answered.
	held           []outgoing      // held holds the messages that wait for that answer.
	version        string
	level          json.RawMessage // level has the params of the client's logging/setLevel.
	order          []*backend
	backends       map[string]*backend       // backends is indexed by member name.
	clientRequests map[string]*clientRequest // clientRequests is indexed by request ID.
	batches        map[string]*batch         // batches is indexed by the IDs of their unanswered requests.
	writing        int                       // writing counts responses that are being written.
	serverRequests map[string]*serverRequest // serverRequests is indexed by the ID that the client gets.
	next           int
	names          [2]map[string]destination
	uris           map[string]destination
}

// clientRequest is a request of the client that was forwarded to a server.
type clientRequest struct {
	backend *backend
	run     *serverConn
	id      int64
	cancel  context.CancelFunc
}

// destination is the server, and the name that it uses, for an exposed name.
type destination struct {
	backend *backend
	name    string
}

// handle handles one message of the client. It does not wait for servers.
func (s *session) handle(m *jsonrpc.Message) {
	switch {
	case m.IsResponse():
		s.handleClientResponse(m)
	case m.IsNotification():
		s.handleClientNotification(m)
	default:
		key := string(m.ID)
		u := &clientRequest{}

		var ctx context.Context

		s.mu.Lock()

		_, again := s.clientRequests[key]
		if !again {
			ctx, u.cancel = context.WithCancel(s.ctx)
			s.clientRequests[key] = u
		}
		s.mu.Unlock()

		if again {
			s.write(outgoing{line: (&jsonrpc.Message{ID: m.ID, Error: jsonrpc.Encode(inProgress(key))}).Line()})
			return
		}

		if m.Method == "initialize" && s.holdUntil(m.ID) {
			go func() { s.request(ctx, m); s.release() }()
			return
		}

		go s.request(ctx, m)
	}
}

// request answers a request of the client.
func (s *session) request(ctx context.Context, m *jsonrpc.Message) {
	var (
		result any
		err    error
	)

	switch m.Method {
	case "initialize":
		result, err = s.initialize(ctx, m)
	case "ping":
		result = map[string]any{}
	case "tools/list", "prompts/list", "resources/list", "resources/templates/list":
		result, err = s.list(ctx, m)
	case "tools/call", "prompts/get", "resources/read", "completion/complete", "resources/subscribe", "resources/unsubscribe":
		if err = s.forward(ctx, m); err == nil {
			return // The server answers.
		}
	case "logging/setLevel":
		result, err = s.setLevel(m)
	default:
		err = failed(jsonrpc.MethodNotFound, "the gateway has no method %q", m.Method)
	}

	if err != nil {
		s.refuse(m, err)
		return
	}

	s.reply(m.ID, &jsonrpc.Message{Result: jsonrpc.Encode(result)})
}

// reply sends the response to a request of the client, unless it was canceled.
func (s *session) reply(id json.RawMessage, m *jsonrpc.Message) {
	s.mu.Lock()
	c, open := s.clientRequests[string(id)]
	delete(s.clientRequests, string(id))

	if open {
		s.writing++
	}
	s.mu.Unlock()

	if !open {
		return
	}

	c.cancel()

	m.ID = id
	s.write(outgoing{line: m.Line(), related: id, last: true})
	s.mu.Lock()
	s.writing--
	s.mu.Unlock()
}

func (s *session) refuse(m *jsonrpc.Message, err error) {
	e, ok := err.(*rpcError)
	if !ok {
		e = failed(jsonrpc.InternalError, "%v", err)
	}

	s.reply(m.ID, &jsonrpc.Message{Error: jsonrpc.Encode(e)})
}

func (s *session) initialize(ctx context.Context, m *jsonrpc.Message) (any, error) {
	var asked struct {
		Version string `json:"protocolVersion"`
	}
	if err := json.Unmarshal(m.Params, &asked); err != nil || asked.Version == "" {
		return nil, failed(jsonrpc.InvalidParams, "initialize needs a protocolVersion")
	}

	version := agreed(asked.Version)

	s.mu.Lock()
	s.initParams, s.version = m.Params, version
	s.mu.Unlock()

	changes := map[string]bool{"listChanged": true}

	result := map[string]any{
		"protocolVersion": version,
		"serverInfo":      map[string]string{"name": "mcpm-gateway", "title": "mcpm gateway", "version": s.g.Version},
		"capabilities": map[string]any{
			"tools": changes, "prompts": changes, "resources": map[string]bool{"listChanged": true, "subscribe": true},
			"logging": map[string]any{}, "completions": map[string]any{},
		},
	}

	if text := s.instructions(ctx); text != "" {
		result["instructions"] = text
	}

	return result, nil
}

// serverInitParams returns the params with which servers are initialized: those of the client, with the agreed version.
func (s *session) serverInitParams() json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()

	hello := s.initParams
	if hello == nil {
		hello = jsonrpc.Encode(map[string]any{"capabilities": map[string]any{}, "clientInfo": map[string]string{"name": "mcpm-gateway", "version": s.g.Version}})
	}

	version := s.version
	if version == "" {
		version = versions[0]
	}

	params, err := withField(hello, "protocolVersion", version)
	if err != nil {
		return hello
	}

	return params
}

func (s *session) logLevel() json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.level
}

func (s *session) setLevel(m *jsonrpc.Message) (any, error) {
	s.mu.Lock()
	s.level = m.Params
	s.mu.Unlock()
	s.eachRunning(func(b *backend, r *serverConn) {
		if b.supports("logging") {
			// If it fails, the server logs more than necessary.
			_, _ = r.sendRequest("logging/setLevel", m.Params, &pendingCall{answer: func(*jsonrpc.Message) {}})
		}
	})

	return map[string]any{}, nil
}

// eachRunning calls fn for every running server.
func (s *session) eachRunning(fn func(*backend, *serverConn)) {
	for _, b := range s.all() {
		b.mu.Lock()
		r := b.conn
		b.mu.Unlock()

		if r != nil && !r.isClosed() {
			fn(b, r)
		}
	}
}

func (s *session) all() []*backend {
	s.mu.Lock()
	defer s.mu.Unlock()

	return slices.Clone(s.order)
}

// supports reports whether the server declared a capability when it last started.
func (b *backend) supports(capability string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	return b.capabilities[capability] != nil
}

// reload replaces new and changed members, and stops removed ones.
func (s *session) reload(members []Member) {
	var gone []*backend

	changed := false

	s.mu.Lock()
	was := s.backends

	s.backends, s.order = make(map[string]*backend, len(members)), nil
	for _, m := range members {
		b := was[m.Name]
		if b == nil || b.member.Stamp != m.Stamp || b.member.Prefix != m.Prefix {
			b, changed = newBackend(s, m), true
		} else {
			delete(was, m.Name)
		}

		s.backends[m.Name] = b
		s.order = append(s.order, b)
	}

	for _, b := range was {
		gone, changed = append(gone, b), true
	}

	begun := s.initParams != nil
	s.mu.Unlock()

	for _, b := range gone {
		go b.stop()
	}

	if changed && begun {
		for _, kind := range []string{"tools", "prompts", "resources"} {
			s.write(outgoing{line: (&jsonrpc.Message{Method: "notifications/" + kind + "/list_changed"}).Line()})
		}
	}
}

// stop stops the server if it runs.
func (b *backend) stop() {
	b.starting.Lock()
	defer b.starting.Unlock()

	b.mu.Lock()
	r := b.conn
	b.conn = nil
	b.mu.Unlock()

	if r != nil {
		r.stop()
	}
}

// stopIdle stops unused servers. Their lists stay cached.
func (s *session) stopIdle(after time.Duration) {
	tick := time.NewTicker(max(after/4, time.Millisecond))
	defer tick.Stop()

	for {
		select {
		case <-s.ctx.Done():
			return
		case <-tick.C:
		}

		s.eachRunning(func(b *backend, r *serverConn) {
			b.mu.Lock()
			watched := len(b.subscribed) > 0
			b.mu.Unlock()

			if !watched && r.idle(after) {
				b.stop()
			}
		})
	}
}

// close ends the session and its servers, including those that are starting.
func (s *session) close() {
	s.g.forget(s)
	s.cancel()

	var wg sync.WaitGroup
	for _, b := range s.all() {
		wg.Go(b.stop)
	}

	wg.Wait()
}
