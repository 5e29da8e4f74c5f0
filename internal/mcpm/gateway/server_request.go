package gateway

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// serverRequest is a request of a server that the client has not answered.
type serverRequest struct {
	backend *backend
	run     *serverConn
	id      json.RawMessage // id is the ID that the server used.
	token   json.RawMessage // token is the progress token.
}

// maxServerRequests says how many requests of servers may wait for the client at once.
const maxServerRequests = 1000

// handleServer handles a request or notification of a server. After an error, the server is stopped.
func (s *session) handleServer(b *backend, r *serverConn, m *jsonrpc.Message) error {
	switch {
	case m.Method == "ping":
		return r.send(&jsonrpc.Message{ID: m.ID, Result: json.RawMessage(`{}`)})
	case m.IsRequest():
		return s.forwardServerRequest(b, r, m)
	}

	var p struct {
		Token   json.RawMessage `json:"progressToken"`
		Request json.RawMessage `json:"requestId"`
		URI     string          `json:"uri"`
	}

	_ = json.Unmarshal(m.Params, &p) // Missing fields stay empty.
	related := r.latestRequest()

	switch m.Method {
	case "notifications/progress":
		if related = r.requestOfToken(p.Token); related == nil {
			return nil // The request was already answered.
		}
	case "notifications/cancelled":
		return s.cancelServerRequest(b, m, p.Request)
	case "notifications/tools/list_changed":
		related = nil

		b.clearLists("tools/list")
	case "notifications/prompts/list_changed":
		related = nil

		b.clearLists("prompts/list")
	case "notifications/resources/list_changed":
		related = nil

		b.clearLists("resources/list", "resources/templates/list")
	case "notifications/resources/updated":
		related = nil

		params, err := withField(m.Params, "uri", s.exposedURI(b, p.URI))
		if err != nil {
			return nil
		}

		m.Params = params
	}

	s.write(outgoing{line: (&jsonrpc.Message{Method: m.Method, Params: m.Params}).Line(), related: related})

	return nil
}

// exposedURI returns the URI of a server's resource in the merged list.
func (s *session) exposedURI(b *backend, uri string) string {
	s.mu.Lock()
	defer s.mu.Unlock()

	if t, ok := s.uris[uri]; ok && t.backend != b {
		return uriScheme + b.member.Prefix + ":" + uri
	}

	return uri
}

// clearLists removes cached lists.
func (b *backend) clearLists(methods ...string) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.changes++
	for _, m := range methods {
		delete(b.lists, m)
	}
}

// forwardServerRequest forwards a request of a server to the client.
func (s *session) forwardServerRequest(b *backend, r *serverConn, m *jsonrpc.Message) error {
	var p struct {
		Meta struct {
			Token json.RawMessage `json:"progressToken"`
		} `json:"_meta"`
	}

	_ = json.Unmarshal(m.Params, &p)

	s.mu.Lock()
	if len(s.serverRequests) >= maxServerRequests {
		s.mu.Unlock()
		return errors.New("it sent too many requests at once")
	}

	s.next++
	id := "s" + strconv.Itoa(s.next)
	s.serverRequests[string(quoted(id))] = &serverRequest{backend: b, run: r, id: m.ID, token: p.Meta.Token}
	s.mu.Unlock()
	s.write(outgoing{line: (&jsonrpc.Message{ID: quoted(id), Method: m.Method, Params: b.signed(r, m)}).Line(), related: r.latestRequest()})

	return nil
}

// signed returns the params of a server's request. A question to the user begins with the name of the server, since the
// application only knows the gateway, and so that a server cannot pose as another one or as mcpm.
func (b *backend) signed(r *serverConn, m *jsonrpc.Message) json.RawMessage {
	own := r.conn.OwnRequests != "" && strings.HasPrefix(string(m.ID), `"`+r.conn.OwnRequests)

	var params map[string]json.RawMessage
	if m.Method != "elicitation/create" || own || json.Unmarshal(m.Params, &params) != nil || params == nil {
		return m.Params
	}

	var question string

	_ = json.Unmarshal(params["message"], &question) // The name is shown even without one.
	params["message"] = jsonrpc.Encode(b.member.Name + " asks: " + question)

	return jsonrpc.Encode(params)
}

// cancelServerRequest tells the client that a server canceled its request.
func (s *session) cancelServerRequest(b *backend, m *jsonrpc.Message, id json.RawMessage) error {
	s.mu.Lock()
	ours := ""

	for key, q := range s.serverRequests {
		if q.backend == b && bytes.Equal(q.id, id) {
			ours = key
			delete(s.serverRequests, key)

			break
		}
	}
	s.mu.Unlock()

	if ours == "" {
		return nil
	}

	params, err := withField(m.Params, "requestId", json.RawMessage(ours))
	if err != nil {
		return nil
	}

	s.write(outgoing{line: (&jsonrpc.Message{Method: m.Method, Params: params}).Line()})

	return nil
}

// handleClientResponse forwards a response of the client to the server with the request.
func (s *session) handleClientResponse(m *jsonrpc.Message) {
	s.mu.Lock()
	q := s.serverRequests[string(m.ID)]
	delete(s.serverRequests, string(m.ID))
	s.mu.Unlock()

	if q != nil {
		_ = q.run.send(&jsonrpc.Message{ID: q.id, Result: m.Result, Error: m.Error})
	}
}

// handleClientNotification handles a notification of the client.
func (s *session) handleClientNotification(m *jsonrpc.Message) {
	var p struct {
		Token   json.RawMessage `json:"progressToken"`
		Request json.RawMessage `json:"requestId"`
		Reason  string          `json:"reason"`
	}

	_ = json.Unmarshal(m.Params, &p) // Missing fields stay empty.
	switch m.Method {
	case "notifications/cancelled":
		s.mu.Lock()
		u := s.clientRequests[string(p.Request)]
		delete(s.clientRequests, string(p.Request))

		if u != nil {
			u.cancel() // The cancellation must come before forward checks ctx.
		}
		s.mu.Unlock()

		if u == nil {
			return
		}

		s.write(outgoing{related: p.Request, last: true})

		if u.run != nil {
			s.cancelCall(u.run, u.id, p.Reason)
		}
	case "notifications/progress":
		s.mu.Lock()

		var run *serverConn

		for _, q := range s.serverRequests {
			if q.token != nil && bytes.Equal(q.token, p.Token) {
				run = q.run
			}
		}
		s.mu.Unlock()

		if run != nil {
			_ = run.send(&jsonrpc.Message{Method: m.Method, Params: m.Params})
		}
	case "notifications/roots/list_changed":
		s.eachRunning(func(_ *backend, r *serverConn) { _ = r.send(&jsonrpc.Message{Method: m.Method, Params: m.Params}) })
	}
}

// cancelRequestsOf cancels the requests of a server that has ended.
func (s *session) cancelRequestsOf(b *backend) {
	s.mu.Lock()

	var keys []string

	for key, q := range s.serverRequests {
		if q.backend == b {
			keys = append(keys, key)
			delete(s.serverRequests, key)
		}
	}
	s.mu.Unlock()

	for _, key := range keys {
		s.write(outgoing{line: (&jsonrpc.Message{Method: "notifications/cancelled", Params: jsonrpc.Encode(map[string]any{
			"requestId": json.RawMessage(key), "reason": b.member.Name + " ended",
		})}).Line()})
	}
}
