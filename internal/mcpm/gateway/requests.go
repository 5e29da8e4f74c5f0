package gateway

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// clientRequest is a request of the client without a response.
type clientRequest struct {
	shownID  json.RawMessage // shownID is the ID that the client chose.
	logLevel string
	cancel   context.CancelCauseFunc
}

// cancelReason is why the client canceled a request.
type cancelReason string

func (r cancelReason) Error() string { return string(r) }

// handle handles one message of the client. It does not wait for servers.
func (s *session) handle(m *jsonrpc.Message) {
	switch {
	case m.IsResponse():
		s.handleClientResponse(m)
	case m.IsNotification():
		s.handleClientNotification(m)
	default:
		s.begin(m, m.ID)
	}
}

// begin starts the work on a request. Its ID must be unique in the session, and the response has shownID.
func (s *session) begin(m *jsonrpc.Message, shownID json.RawMessage) {
	meta := metaOf(m.Params)
	key := string(m.ID)
	ctx, cancel := context.WithCancelCause(s.ctx)
	c := &clientRequest{shownID: shownID, logLevel: meta.text(jsonrpc.MetaLogLevel), cancel: cancel}

	s.mu.Lock()

	_, again := s.clientRequests[key]
	if !again {
		s.clientRequests[key] = c
	}
	s.mu.Unlock()

	if again {
		cancel(nil)
		s.write(outgoing{line: (&jsonrpc.Message{ID: m.ID, Error: jsonrpc.Encode(duplicateIDError(key))}).Line()})

		return
	}

	if e := s.admitStateless(m, meta); e != nil {
		s.reply(m, c, nil, e)
		return
	}

	holds := m.Method == "initialize" && s.holdUntil(m.ID)

	go func() {
		answer, err := s.answer(ctx, m, c)
		s.reply(m, c, answer, err)

		if holds {
			s.release()
		}
	}()
}

// answer returns the response to a request of the client.
func (s *session) answer(ctx context.Context, m *jsonrpc.Message, c *clientRequest) (_ *jsonrpc.Message, err error) {
	var result any = object{}

	switch m.Method {
	case "initialize":
		result, err = s.initialize(ctx, m)
	case "server/discover":
		result = s.addCapabilities(ctx, jsonrpc.StatelessVersion, map[string]any{"supportedVersions": allVersions()})
	case "ping":
	case "tools/list", "prompts/list", "resources/list", "resources/templates/list", skillsList:
		result, err = s.list(ctx, m)
	case skillsGet, directoryRead:
		return s.answerSkill(ctx, m)
	case "tasks/list":
		result, err = s.listTasks(ctx)
	case "resources/subscribe", "resources/unsubscribe":
		err = s.subscribe(ctx, m)
	case "subscriptions/listen":
		err = s.listen(ctx, m, c.shownID)
	case "logging/setLevel":
		s.setLevel(m.Params)
	default:
		return s.forward(ctx, m)
	}

	return &jsonrpc.Message{Result: jsonrpc.Encode(result)}, err
}

// reply sends the response to a request of the client, unless it was canceled.
func (s *session) reply(m *jsonrpc.Message, c *clientRequest, answer *jsonrpc.Message, err error) {
	s.mu.Lock()

	open := s.clientRequests[string(m.ID)] == c && s.ctx.Err() == nil
	if open {
		delete(s.clientRequests, string(m.ID))

		s.writing++
	}
	s.mu.Unlock()

	c.cancel(nil)

	if !open {
		return
	}

	if err != nil {
		e, ok := errors.AsType[*rpcError](err)
		if !ok {
			e = rpcErrorf(jsonrpc.InternalError, "%v", err)
		}

		answer = &jsonrpc.Message{Error: jsonrpc.Encode(e)}
	}

	if s.isStateless() || m.Method == "server/discover" {
		s.addStatelessFields(m.Method, answer)
	}

	answer.ID = c.shownID

	o := outgoing{line: answer.Line(), related: m.ID, last: true}
	if e := errorOf(answer); e != nil {
		o.code = e.Code
	}

	s.write(o)

	s.mu.Lock()
	defer s.mu.Unlock()

	s.writing--
}

// cancelRequest ends a request of the client without a response.
func (s *session) cancelRequest(id json.RawMessage, reason string) {
	s.mu.Lock()
	c := s.clientRequests[string(id)]
	delete(s.clientRequests, string(id))
	delete(s.listeners, string(id))
	s.mu.Unlock()

	if c != nil {
		c.cancel(cancelReason(reason))
		s.write(outgoing{related: id, last: true})
	}
}

// setLevel passes the params of logging/setLevel to the servers. Stateless ones get the level with each request.
func (s *session) setLevel(params json.RawMessage) {
	s.mu.Lock()
	s.level = params
	s.mu.Unlock()

	s.eachRunning(func(b *backend, r *serverConn) {
		if r.meta == nil && b.supports("logging") {
			// If it fails, the server logs more than necessary.
			_, _ = r.sendRequest("logging/setLevel", params, &pendingCall{answer: func(*jsonrpc.Message) {}})
		}
	})
}
